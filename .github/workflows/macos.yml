# Builds the engine, the command line and the bindings on a Mac, and runs the engine's tests.
name: macos

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: macos-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: macos-26  # Older ones have an Xcode without std::stop_token.
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: '3.15'
      - name: Run the commands of docs/systems.md
        run: |
          commands=$(tests/docs/block.sh systems.md macos)
          eval "$commands"
