# Builds and checks the wheels and the sdist of a release. It publishes nothing: a maintainer
# downloads the artifact "dist" of the run.
name: release

on:
  push:
    tags: ['v*']
  workflow_dispatch:

permissions:
  contents: read

jobs:
  dist:
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: debian:12
      options: --init
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
      - uses: mamba-org/setup-micromamba@v3
      - run: ./dev install build bindings wheels
      - run: cmake/cross/wheels.sh build/cross
      - name: Compare the version with the tag
        if: github.ref_type == 'tag'
        run: ls "build/cross/dist/lissom-${GITHUB_REF_NAME#v}.tar.gz"
      - run: tests/packaging/dist.sh build/cross
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: build/cross/dist
          if-no-files-found: error
