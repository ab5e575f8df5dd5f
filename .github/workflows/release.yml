# Runs the full test tier for a version tag, and attaches the site archive and the Linux binary archive to a draft release.
# This workflow has been checked with actionlint, but it has not been run.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup default 1.95
      # The `install` part writes the same archives as `cargo xtask dist`, and checks them.
      - run: .ci/run --full
      - run: gh release create "$GITHUB_REF_NAME" target/dist/*.tar.gz --draft --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
