name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The checks install Debian's packages, mount file systems and create network namespaces.
    container:
      image: debian:12
      options: --privileged --init
    steps:
      - name: Install what the checkout needs
        run: apt-get update -q && apt-get install -y -q --no-install-recommends git ca-certificates curl bzip2 libatomic1
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade check builds the last release from the history
      # Debian's toolchains are too old.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      # The builds of setup-python need a newer C library than this container has.
      - name: Install Python and GCC
        run: |
          micromamba create -y -p /usr/local/toolchain --override-channels -c conda-forge \
            "python=$(cat .python-version)" pip gcc=16 gxx=16
          echo /usr/local/toolchain/bin >> "$GITHUB_PATH"
      - run: git config --global --add safe.directory "$PWD" && .ci/run
