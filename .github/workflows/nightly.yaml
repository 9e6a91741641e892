name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: The seed of a run to repeat. Without it, the run draws a new one.

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    # build.yaml says why the tests run in this container.
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /dev:/dev --volume /tmp
      env: {LANG: C.UTF-8}
    steps:
      # A test installs the charts of earlier releases from the history.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: 25}
      - uses: ./.github/actions/maven
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: {init-shell: none}
      - uses: ./.github/actions/python
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with: {go-version: "^1.27", cache: false}
      # The checkout belongs to the runner's user, and the tests run git as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run nightly "$SEED"
        env:
          SEED: ${{ inputs.seed }}
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: failure()
        with:
          name: reports
          path: |
            target/surefire-reports
            target/fuzz
