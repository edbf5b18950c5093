name: nightly
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # What ci.yml leaves out: see .ci/nightly. With empty caches it also builds servers and images.
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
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
      - run: sudo env "PATH=$PATH" GOFLAGS=-buildvcs=false RASHOMON_NO_PULL= .ci/nightly
