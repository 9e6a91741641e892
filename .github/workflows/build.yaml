name: build

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  tests:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 90
    # .ci/run installs packages of Debian 12, whose own Node.js is too old for the clients of the tests.
    # The tests create namespaces and loop devices, and their data directories in /tmp belong on a real file system.
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /dev:/dev --volume /tmp
      env: {LANG: C.UTF-8}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: 25}
      - uses: ./.github/actions/maven
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: {init-shell: none}
      - uses: ./.github/actions/python
      - run: .ci/run

  demo:
    runs-on: macos-15
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: 25}
      - uses: ./.github/actions/maven
      - run: ./openwit demo

  # The packages and images become artifacts of the run. This job publishes no release and pushes to no registry.
  packages:
    if: github.ref_type == 'tag'
    needs: [tests, demo]
    strategy:
      matrix:
        include:
          - {runner: ubuntu-24.04, platform: linux-amd64}
          - {runner: ubuntu-24.04-arm, platform: linux-arm64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with: {distribution: temurin, java-version: 25}
      - uses: ./.github/actions/maven
      - name: Build the package and the image, whose version must be that of the tag
        env:
          PLATFORM: ${{ matrix.platform }}
        run: |
          version=${GITHUB_REF_NAME#v}
          mvn -B -Dlight -Dmaven.test.skip=true package
          mv "target/light/openwit-$version.tar.gz" "openwit-$version-$PLATFORM.tar.gz"
          docker build -f packaging/docker/Dockerfile -t "openwit:$version" .
          docker save --output "openwit-$version-$PLATFORM-image.tar" "openwit:$version"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: openwit-${{ matrix.platform }}
          path: openwit-*.tar*
          if-no-files-found: error
