# The checks that every change must pass.
name: gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: run, command: .ci/run }
          - { name: tidy, command: .ci/long tidy }
    container:
      image: debian:12
      # The tests end processes and wait for them, which needs an init.
      options: --init --security-opt seccomp=unconfined
    env:
      CCACHE_DIR: /ccache
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
      - uses: ./.github/actions/toolchains
      # It also has the runs of clang-tidy that have passed.
      - uses: actions/cache@v5
        with:
          path: /ccache
          key: gate-${{ matrix.name }}-${{ github.sha }}
          restore-keys: gate-${{ matrix.name }}-
      - run: ${{ matrix.command }}
      - name: Keep the cache small enough to be saved
        run: ccache --evict-older-than 7d
