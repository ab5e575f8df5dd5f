# Builds and tests the release files on each platform. For a version tag, it attaches them to a draft release.
# This workflow has been checked with actionlint, but it has not been run. Start it manually to try it without a tag.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: rustup default 1.100
      # The `install` and `packages` parts write the same files as `cargo xtask dist`, and check them.
      - run: .ci/run --full
      - uses: actions/upload-artifact@v4
        with:
          name: ubuntu-24.04
          path: target/dist/*
          if-no-files-found: error

  other-platforms:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04-arm, macos-15, macos-15-intel, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-python@v6
        with:
          python-version-file: .python-version
      - run: rustup default 1.100
      - run: cargo xtask dist
      - run: cargo xtask packages --quick
      # The site and the npm package work everywhere, so they come from the `linux` job.
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.os }}
          path: |
            target/dist/*.whl
            target/dist/*.tar.gz
            !target/dist/*-site.tar.gz
          if-no-files-found: error

  draft:
    if: github.ref_type == 'tag'
    needs: [linux, other-platforms]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          path: files
          merge-multiple: true
      - run: gh release create "$GITHUB_REF_NAME" files/* --draft --verify-tag --notes "See the [changelog]($CHANGELOG)."
        env:
          CHANGELOG: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/docs/changelog.md
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
