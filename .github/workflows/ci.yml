name: ci
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  # The fast and full tiers, containers and lint included: see .ci/run. It should take at most 40 minutes with empty caches.
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 50
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # .ci/lint compares with a release
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
      # mmdebstrap builds Debian images, and Ubuntu lacks the keys to verify their packages.
      - run: sudo apt-get update -qq && sudo apt-get install -y -qq debian-archive-keyring
      # As root: it installs packages, and makes network namespaces. Git does not
      # tell root about a clone that is another user's.
      # The netns world needs user namespaces, which Ubuntu restricts.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - run: sudo env "PATH=$PATH" GOFLAGS=-buildvcs=false RASHOMON_NO_PULL= .ci/run

  macos:
    runs-on: macos-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version: 1.27.x
          check-latest: true
      - run: go build ./...
      - run: go vet ./...
