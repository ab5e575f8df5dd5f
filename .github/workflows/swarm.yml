# Searches for engine bugs every night, with seeds that are new each time. The log has the seeds and each failure's script.
# This workflow has not been run.
name: Swarm

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  swarm:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup default 1.100
      - run: cargo xtask swarm --seeds 5000
