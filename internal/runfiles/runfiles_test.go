package runfiles

import (
	"strings"
	"testing"
)

func TestSafeName(t *testing.T) {
	for name, want := range map[string]string{
		"raft":                   "raft",
		"a/b\\c: d=e":            "a-b-c-d-e",
		"../../etc":              "etc",
		"raft-./hot.yaml":        "raft-hot.yaml",
		"-rf":                    "rf",
		".hidden":                "hidden",
		"":                       "run",
		"日本":                     "run",
		strings.Repeat("x", 999): strings.Repeat("x", 100),
	} {
		if got := safeName(name); got != want {
			t.Errorf("%q became %q, want %q", name, got, want)
		}
	}
}
