name: python
description: >-
  Puts the Python of .python-version on the PATH, with micromamba. The builds of actions/setup-python are made for
  Ubuntu, and the tests run in Debian.

runs:
  using: composite
  steps:
    # The other programs of this environment, such as openssl, must not replace those of Debian.
    - shell: bash
      run: |
        micromamba create -qy -p "$RUNNER_TEMP/python" -c conda-forge "python=$(cat .python-version)"
        mkdir "$RUNNER_TEMP/python-bin"
        ln -s "$RUNNER_TEMP/python/bin/python3" "$RUNNER_TEMP/python-bin"
        echo "$RUNNER_TEMP/python-bin" >> "$GITHUB_PATH"
