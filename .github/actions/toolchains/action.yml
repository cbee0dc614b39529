name: toolchains
description: Installs micromamba, GCC, CMake, Python, Node.js, the JDK and Maven. Those of Debian 12 are too old.
runs:
  using: composite
  steps:
    - run: apt-get install -y --no-install-recommends bzip2 curl
      shell: bash
    - uses: mamba-org/setup-micromamba@v3
    - run: .ci/install-toolchains /
      shell: bash
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    - uses: stCarolas/setup-maven@v5
      with:
        maven-version: 3.10.3
