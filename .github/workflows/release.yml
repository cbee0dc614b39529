# Builds and checks the wheels, the sdist and the jar of a release. It publishes nothing: a
# maintainer downloads the artifacts "dist" and "maven" of the run.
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
    timeout-minutes: 240
    container:
      image: debian:12
      options: --init
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
      - uses: ./.github/actions/toolchains
      - run: ./dev install build bindings wheels
      - run: cmake/cross/wheels.sh build/long/cross
      - name: Compare the version with the tag
        if: github.ref_type == 'tag'
        run: ls "build/long/cross/dist/lissom-${GITHUB_REF_NAME#v}.tar.gz"
      - run: tests/packaging/dist.sh build/long/cross
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: build/long/cross/dist
          if-no-files-found: error
      - run: .ci/long jar
        env:
          LISSOM_URL: ${{ github.server_url }}/${{ github.repository }}
      - uses: actions/upload-artifact@v6
        with:
          name: maven
          path: build/long/cross/maven
          if-no-files-found: error
