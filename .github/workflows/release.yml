name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  linux:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v4
      - run: packaging/build
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.runner }}
          path: target/packages/*

  macos:
    strategy:
      matrix:
        machine: [aarch64, x86_64]
    runs-on: macos-15
    env:
      MACHINE: ${{ matrix.machine }}
    steps:
      - uses: actions/checkout@v4
      - run: rustup target add "$MACHINE-apple-darwin"
      - run: cargo build --release --locked -p kr --target "$MACHINE-apple-darwin"
      - name: Create the archive
        run: |
          name=kr-${GITHUB_REF_NAME#v}-$MACHINE-macos
          mkdir -p "$name"/{bin,share/man/man1,share/doc/kr,share/bash-completion/completions}
          mkdir -p "$name"/share/{zsh/site-functions,fish/vendor_completions.d}
          cp "target/$MACHINE-apple-darwin/release/kr" "$name/bin"
          cp man/*.1 "$name/share/man/man1"
          cp README.md LICENSE-* "$name/share/doc/kr"
          cp completions/kr.bash "$name/share/bash-completion/completions/kr"
          cp completions/_kr "$name/share/zsh/site-functions"
          cp completions/kr.fish "$name/share/fish/vendor_completions.d"
          tar -czf "$name.tar.gz" "$name"
      - uses: actions/upload-artifact@v4
        with:
          name: macos-${{ matrix.machine }}
          path: kr-*.tar.gz

  publish:
    needs: [linux, macos]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          merge-multiple: true
      - run: sha256sum kr* > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --repo "$GITHUB_REPOSITORY" kr* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
