# golangci-lint v2. Few linters, and all of them green: a finding is to be mended.
version: "2"
linters:
  default: none
  enable:
    - govet
    - ineffassign
    - staticcheck
    - unconvert
    - unused
    - wastedassign
  settings:
    staticcheck:
      # Not style (ST, QF): package comments, error texts and names are read by people.
      checks: ["all", "-ST*", "-QF*"]
  exclusions:
    rules:
      - path: vdso/hook_linux_.*\.go # functions in assembly, which are data
        linters: [unused]
        text: func hook
formatters:
  enable:
    - gofmt
issues:
  max-issues-per-linter: 0
  max-same-issues: 0
