# The stages of .ci/long, each on a machine of its own.
name: long

on:
  schedule:
    - cron: '0 2 * * 0'  # All stages.
    - cron: '0 2 * * 1-6'  # Only the sanitizers.
  workflow_dispatch:

permissions:
  contents: read

jobs:
  stages:
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v5
      - id: list
        run: echo "names=$(.ci/long --list | grep -xE "$STAGES" | jq -R . | jq -s -c .)" >>"$GITHUB_OUTPUT"
        env:
          STAGES: ${{ github.event.schedule == '0 2 * * 1-6' && 'asan|tsan' || '.*' }}

  stage:
    needs: stages
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.stages.outputs.names) }}
    container:
      image: debian:12
      # Some stages mount file systems and make network namespaces.
      options: --init --privileged
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0  # The stage "releases" builds earlier commits.
      - uses: ./.github/actions/toolchains
      - if: matrix.stage == 'languages'
        uses: actions/setup-go@v6
        with:
          go-version-file: examples/go/go.mod
      - if: matrix.stage == 'languages'
        uses: actions-rust-lang/setup-rust-toolchain@v1
        with:
          components: clippy, rustfmt
      - run: .ci/long "$STAGE"
        env:
          STAGE: ${{ matrix.stage }}
