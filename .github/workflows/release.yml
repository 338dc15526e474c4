# Builds all packages for a tag, and attaches them to a draft release.
# If the variable PUBLISH is `true`, it also uploads them. PyPI and npm must trust this workflow.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.95.0

jobs:
  program:
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04, target: aarch64-unknown-linux-gnu }
          - { runner: macos-15, target: x86_64-apple-darwin }
          - { runner: macos-15, target: aarch64-apple-darwin }
    runs-on: ${{ matrix.runner }}
    env:
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target "$TARGET"
      - run: packaging/build --target "$TARGET" --only program
      - name: Check that the program starts a cluster
        if: matrix.target == 'aarch64-apple-darwin' || matrix.target == 'x86_64-unknown-linux-gnu'
        run: |
          program=$(find target/packages -type f)
          "$program" dev run -- "$program" broker list
      - uses: actions/upload-artifact@v4
        with:
          name: program-${{ matrix.target }}
          path: target/packages/*

  packages:
    needs: program
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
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
          target/venv/bin/kr dev run -- target/venv/bin/kr cluster nodes
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: target/packages/*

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

  release:
    needs: [packages, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: packages*
          merge-multiple: true
      - run: sha256sum kr* > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --repo "$GITHUB_REPOSITORY" kr* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}

  publish:
    if: vars.PUBLISH == 'true'
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
      packages: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: packages*
          merge-multiple: true
      - run: mkdir dist && mv ./*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm publish ./kr-kafka-*.tgz
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 17
      - name: Upload the jar to the repository in the variable MAVEN_REPOSITORY
        if: vars.MAVEN_REPOSITORY != ''
        run: |
          name=kr-kafka-${GITHUB_REF_NAME#v}
          mvn --batch-mode deploy:deploy-file -Dfile="$name.jar" -DpomFile="$name.pom" -DrepositoryId=github -Durl="$REPOSITORY"
        env:
          REPOSITORY: ${{ vars.MAVEN_REPOSITORY }}
          GITHUB_TOKEN: ${{ github.token }}
      - name: Upload the images under the name in the variable IMAGE
        if: vars.IMAGE != ''
        run: |
          podman login --username "$GITHUB_ACTOR" --password-stdin "${IMAGE%%/*}" <<<"$GITHUB_TOKEN"
          podman manifest create images
          for archive in kr-kafka-image-*.tar; do podman manifest add images "docker-archive:$archive"; done
          # Testcontainers reads the tag as a version of Confluent Platform.
          for tag in "${GITHUB_REF_NAME#v}" 8.0.0; do podman manifest push --all images "docker://$IMAGE:$tag"; done
        env:
          IMAGE: ${{ vars.IMAGE }}
          GITHUB_TOKEN: ${{ github.token }}
