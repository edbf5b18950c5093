package gobuild

import (
	"fmt"
	"strings"
	"testing"
)

func TestSplitCoverFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"-tags x":                "[-tags x]  true",
		"-cover -v":              "[-v]  true",
		"-cover=false":           "[]  false",
		"-coverpkg all -tags=x":  "[-tags=x] all true",
		"--coverpkg=a/...,b -v ": "[-v] a/...,b true",
	} {
		rest, patterns, enabled := splitCoverFlags(strings.Fields(flags))
		if got := fmt.Sprintf("%v %s %t", rest, patterns, enabled); got != want {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
}

func TestWithAntithesis(t *testing.T) {
	for goflags, want := range map[string]string{"-tags=x": "[-v -tags=enable_antithesis_sdk,x]", "-tags=no_antithesis_sdk": "[-v]"} {
		if got := fmt.Sprint(withAntithesis(goflags, []string{"-v"})); got != want {
			t.Errorf("%s: got %s, want %s", goflags, got, want)
		}
	}
}
