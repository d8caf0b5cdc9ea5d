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
        run: apt-get update -q && apt-get install -y -q --no-install-recommends git ca-certificates curl bzip2
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade check builds the last release from the history
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - run: git config --global --add safe.directory "$PWD" && .ci/run
