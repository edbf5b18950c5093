package codecoverage

import (
	"strings"
	"testing"
)

func TestLineDirectivesAreLeftOut(t *testing.T) {
	profile := Profile{Packages: []Package{{Path: "example.com/sql", Functions: []Function{
		{Name: "Parse", File: "yaccpar", Blocks: []Block{{1, 0, 2, 0, 1, 1}}},
		{Name: "action", File: "lexer.go", Blocks: []Block{{9, 2, 3, 0, 1, 0}}},
		{Name: "main", File: "main.go", Blocks: []Block{{3, 13, 5, 2, 2, 1}}},
	}}}}
	var text strings.Builder
	if err := profile.WriteText(&text); err != nil || text.String() != "mode: set\nexample.com/sql/main.go:3.13,5.2 2 1\n" {
		t.Errorf("got %q, %v", &text, err)
	}
	if s := profile.Summarize(1); s.Statements != 2 || s.Unread != 1 {
		t.Errorf("got %+v", s)
	}
}
