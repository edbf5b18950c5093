package nemesis_test

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/nemesis"
)

func TestSiteTriggerSyntax(t *testing.T) {
	for text, problem := range map[string]string{
		"kill:writer@before:wal.go:12":                               "",
		"powerloss:all@n2:after:wal/wal.go:12#3,partition":           "",
		"pause:goroutine:for=1s@after:a.go:1,eio:call@before:a.go:1": "",
		"kill:writer@n1:before:change#2,powerloss:all@after:sync":    "",
		"kill@before:write":                         "sync or change",
		"kill@before:wal.go":                        "FILE:LINE",
		"kill@before:wal.go:0":                      "FILE:LINE",
		"kill@after:wal.go:12#0":                    "FILE:LINE",
		"kill@leader:after:wal.go:12":               "not a node name",
		"pause:goroutine":                           "trigger",
		`pause:goroutine@log:"elected"`:             "needs a site trigger",
		"pause:goroutine:after=1s@before:wal.go:12": "after=",
		"eio:call@after:wal.go:12":                  "use @before:",
	} {
		faults, err := nemesis.Parse(text, 0)
		if problem == "" && (err != nil || faults.Name() != text) || problem != "" && (err == nil || !strings.Contains(err.Error(), problem)) {
			t.Errorf("%s: got %v, want the problem %q", text, err, problem)
		}
	}
}
