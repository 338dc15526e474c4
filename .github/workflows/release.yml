# Builds all packages for a tag, and attaches them to a draft release.
# If the variable PUBLISH is `true`, one job for each registry also uploads them. Each skips what is already published,
# so a failed job can run again. See "Releases" in packaging/README.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.100.1

jobs:
  program:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04, target: aarch64-unknown-linux-gnu }
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-musl }
          - { runner: ubuntu-24.04, target: aarch64-unknown-linux-musl }
          - { runner: ubuntu-24.04, target: x86_64-pc-windows-gnu }
          - { runner: macos-15, target: x86_64-apple-darwin }
          - { runner: macos-15, target: aarch64-apple-darwin }
    runs-on: ${{ matrix.runner }}
    env:
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target "$TARGET"
      - run: sudo apt-get update && sudo apt-get install --yes gcc-mingw-w64-x86-64-win32
        if: contains(matrix.target, 'windows')
      - run: packaging/build --target "$TARGET" --only program
      - uses: actions/upload-artifact@v4
        with:
          name: program-${{ matrix.target }}
          path: target/packages/*
          overwrite: true

  # Most programs are cross-compiled, so each starts on a machine of its own kind.
  start:
    needs: program
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu }
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-musl, image: "alpine:3" }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-musl, image: "alpine:3" }
          - { runner: macos-15-intel, target: x86_64-apple-darwin }
          - { runner: macos-15, target: aarch64-apple-darwin }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 10
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: program-${{ matrix.target }}
          path: target/programs
      - run: install -m 755 target/programs/* kr
      - name: Check that the program starts a cluster
        if: ${{ !matrix.image }}
        run: ./kr dev run -- ./kr broker list
      # The job itself cannot run in the container, because actions do not support Alpine on ARM.
      - name: Check that the program starts a cluster in a container
        if: matrix.image
        run: docker run --rm --init --volume "$PWD/kr:/usr/local/bin/kr:ro" "$IMAGE" kr dev run -- kr broker list
        env:
          IMAGE: ${{ matrix.image }}

  packages:
    needs: program
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/download-artifact@v4
        with:
          pattern: program-*
          path: target/programs
          merge-multiple: true
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: printf -- '--binary=%s\n' target/programs/* | xargs packaging/build --only tarball --only deb --only wheel --only npm --only jar
      - name: Check that the tag is the version, and that the wheel works
        run: |
          python3 -m venv target/venv
          target/venv/bin/pip install --no-index --find-links target/packages "kr-kafka==${GITHUB_REF_NAME#v}"
          target/venv/bin/kr dev run -- target/venv/bin/kr broker list
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: target/packages/*
          overwrite: true

  windows:
    needs: packages
    uses: ./.github/workflows/windows.yml

  # An image takes its tools from the package sources of the machine, and Ubuntu has other ones for ARM.
  image:
    needs: program
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu }
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - uses: actions/download-artifact@v4
        with:
          name: program-${{ matrix.target }}
          path: target/programs
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: packaging/build --binary target/programs/* --only image
      - uses: actions/upload-artifact@v4
        with:
          name: packages-image-${{ matrix.target }}
          path: target/packages/*
          overwrite: true

  release:
    needs: [start, packages, windows, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - uses: actions/download-artifact@v4
        with:
          pattern: packages*
          path: target/packages
          merge-multiple: true
      - run: sha256sum kr* > SHA256SUMS
        working-directory: target/packages
      - run: packaging/publish github "$GITHUB_REF_NAME" target/packages
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  publish-pypi:
    if: vars.PUBLISH == 'true'
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: target/packages
      - run: mkdir dist && mv target/packages/*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true

  publish-npm:
    if: vars.PUBLISH == 'true'
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: target/packages
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: packaging/publish npm "$GITHUB_REF_NAME" target/packages

  publish-maven:
    if: vars.PUBLISH == 'true' && vars.MAVEN_REPOSITORY != ''
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: target/packages
      # This also gives Maven the login for the server `github`.
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - run: packaging/publish maven "$GITHUB_REF_NAME" target/packages
        env:
          MAVEN_REPOSITORY: ${{ vars.MAVEN_REPOSITORY }}
          GITHUB_TOKEN: ${{ github.token }}

  publish-image:
    if: vars.PUBLISH == 'true' && vars.IMAGE != ''
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
      - uses: actions/download-artifact@v4
        with:
          pattern: packages-image-*
          path: target/packages
          merge-multiple: true
      - run: |
          podman login --username "$GITHUB_ACTOR" --password-stdin "${IMAGE%%/*}" <<<"$GITHUB_TOKEN"
          packaging/publish image "$GITHUB_REF_NAME" target/packages
        env:
          IMAGE: ${{ vars.IMAGE }}
          GITHUB_TOKEN: ${{ github.token }}
