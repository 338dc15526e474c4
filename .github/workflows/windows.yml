# Tests the packages in the artifact `packages` on Windows. The workflows for tests and releases both call this.
name: Windows

on: workflow_call

permissions:
  contents: read

jobs:
  pack:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: target/packages
      - run: tests/interop/windows/pack target/packages
      - uses: actions/upload-artifact@v4
        with:
          name: windows-tests
          path: target/packages/*
          overwrite: true

  check:
    needs: pack
    # This version still takes `aux.events-0` for a device, as Windows 10 does.
    runs-on: windows-2022
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with:
          python-version: "3.14"
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/download-artifact@v4
        with:
          name: windows-tests
          path: target/packages
      - run: python tests/interop/windows/check target/packages
