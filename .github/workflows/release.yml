# Runs the full test tier for a version tag, and attaches its files to a draft release: the site archive, the npm package,
# and the Linux binary archive and wheel.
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
      # The `install` and `packages` parts write the same files as `cargo xtask dist`, and check them.
      - run: .ci/run --full
      - run: gh release create "$GITHUB_REF_NAME" target/dist/*.{tar.gz,tgz,whl} --draft --verify-tag --generate-notes
        env:
          GH_TOKEN: ${{ github.token }}
