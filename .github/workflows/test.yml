name: Test

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 1"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

env:
  # Warnings are errors, and each release of Rust has new ones.
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        # The weekly jobs and the jobs below are together `.ci/run --full`.
        parts: ${{ fromJSON(github.event_name == 'schedule' && '["--quick other-programs macos rust-clients random", "nights simulator mutants", "matrices", "interop"]' || '[""]') }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - uses: actions/setup-go@v5
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - run: >-
          rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt
          --target aarch64-apple-darwin,aarch64-unknown-linux-gnu
      # The part `other-programs` needs these.
      - run: sudo apt-get update && sudo apt-get install --yes gettext-base zsh
      - run: .ci/run ${{ matrix.parts }}
        env:
          KR_INTEROP_SUDO: 1

  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo install cargo-deny --version 0.19.0 --locked
      - run: .ci/run dependencies

  macos:
    runs-on: macos-15
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: cargo test --workspace --locked --no-fail-fast
      - run: cargo test --workspace --locked -- --ignored ::installed_zsh

  windows-packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target x86_64-pc-windows-gnu
      - run: sudo apt-get update && sudo apt-get install --yes gcc-mingw-w64-x86-64-win32
      - run: packaging/build --target x86_64-pc-windows-gnu
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: target/packages/*
          overwrite: true

  windows:
    needs: windows-packages
    uses: ./.github/workflows/windows.yml

  # The tests of other crates need a shell and a terminal of Unix.
  windows-crates:
    runs-on: windows-2022
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install $env:RUSTUP_TOOLCHAIN --profile minimal --component clippy
      - run: cargo clippy --locked -- -D warnings
      - run: cargo test --locked -p kr-os -p kr-log --lib
