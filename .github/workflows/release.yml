name: release
on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  # Uploads the archives to a draft release, which a maintainer then publishes.
  archives:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
      - run: go run ./internal/release -version "$GITHUB_REF_NAME" -out "$RUNNER_TEMP/dist"
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes "$RUNNER_TEMP"/dist/*
        env:
          GH_TOKEN: ${{ github.token }}
