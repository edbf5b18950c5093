module github.com/rashomon-io/rashomon/ci/apicheck

go 1.26.0

require (
	golang.org/x/exp v0.0.0-20261009195045-ca0d7ba23607
	golang.org/x/tools v0.51.0
)
