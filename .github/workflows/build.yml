# The README's test command on each platform that it supports, and the linters. The gate, .ci/run, needs root on Debian.
name: build

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  verify:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - name: Get Maven 3.10, which the runner may lack
        shell: bash
        run: |
          (cd "$RUNNER_TEMP" && mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack \
            -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=. -DmarkersDirectory=.)
          echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      - run: mvn -B verify

  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - name: Get Maven 3.10, which the runner may lack
        shell: bash
        run: |
          (cd "$RUNNER_TEMP" && mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack \
            -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin -DoutputDirectory=. -DmarkersDirectory=.)
          echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >>"$GITHUB_PATH"
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v3
      - run: sudo apt-get -q update && sudo apt-get -q -y install shellcheck cppcheck libssl-dev
      - run: .ci/lint
