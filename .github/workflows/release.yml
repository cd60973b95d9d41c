name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-latest
    container: debian:12
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates gh git python3
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD" && tools/release
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "$GITHUB_REF_NAME" --notes "" build/dist/*
        env:
          GH_TOKEN: ${{ github.token }}
