package yamlfile

import (
	"strings"
	"testing"
)

// In these files, an underscore stands for a non-breaking space.
func TestNonBreakingSpaces(t *testing.T) {
	for text, position := range map[string]string{
		"name:_nightly\ntarget: [lww]\n":  "1:6",
		"name: nightly\ntarget:_[lww]\n":  "2:8",
		"name:_nightly\n":                 "1:6",
		"trial:\n  nodes:_3\n":            "2:9",
		"trial:\n__nodes: 3\n":            "2:1",
		"trial: {nodes:_3}\n":             "1:15",
		"args: [a,_b]\n":                  "1:10",
		"args:\n  -_a\n":                  "2:4",
		"name: a_b # c:_d\n":              "",
		"about: _a\n":                     "",
		"name: note:_b\n":                 "",
		"args: ['_a', \"b:_c\"]\n":        "",
		"text: | # a comment\n  _a:_b\n":  "",
		"text: >-\n  a:_b\nname: store\n": "",
	} {
		err := check([]byte(strings.ReplaceAll(text, "_", noBreakSpace)))
		if position == "" && err != nil {
			t.Errorf("%q: %v", text, err)
		}
		if want := position + ": replace the non-breaking space"; position != "" && (err == nil || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
