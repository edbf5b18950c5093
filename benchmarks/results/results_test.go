package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func sectionText(name, kind, commands, result string) string {
	return startMarker + " " + name + " " + kind + " -->\n\n```sh\n" + commands + "\n```\n\n" + result + "\n\n" + endMarker + "\n"
}

func writePage(t *testing.T, text string) (page string) {
	t.Helper()
	page = filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(page, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return page
}

func TestFailedSectionKeepsItsResult(t *testing.T) {
	failing := sectionText("failing", "table", "echo '| partial |'\nfalse\ntrue", "| kept |")
	empty := sectionText("empty", "table", "echo PASS", "| also kept |")
	page := writePage(t, "before\n"+failing+empty+sectionText("good", "table", `printf 'noise\n| a |\n| 1 |\nok\n| b |'`, "| old |")+"after\n")
	sections, err := findSections(filepath.Dir(page), nil)
	if err != nil {
		t.Fatal(err)
	}
	err = regenerator{commit: "0123abcd", log: io.Discard}.regenerateAll(t.Context(), sections)
	if err == nil || strings.Count(err.Error(), "is unchanged") != 2 {
		t.Errorf("got the error %v, want one for each of two sections", err)
	}
	data, _ := os.ReadFile(page)
	text := string(data)
	for _, want := range []string{"before\n" + failing + empty, "```\n\n| a |\n| 1 |\n\n| b |\n\nMeasured at commit 0123abcd on ", endMarker + "\nafter\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page lacks %q:\n%s", want, text)
		}
	}
	if strings.Contains(text, "| old |") {
		t.Errorf("the old result is still there:\n%s", text)
	}
}

func TestBadSectionsAreRefused(t *testing.T) {
	good := sectionText("a", "table", "true", "")
	for name, c := range map[string]struct{ page, requested, want string }{
		"unknown name": {good, "b", `no section is named "b"; there are a`},
		"unknown kind": {sectionText("a", "chart", "true", ""), "a", "a known kind"},
		"no end":       {strings.Replace(good, endMarker, "", 1) + good, "a", endMarker},
		"same name":    {good + good, "a", "two sections"},
		"no sections":  {"text", "a", "root of the checkout"},
	} {
		if _, err := findSections(filepath.Dir(writePage(t, c.page)), []string{c.requested}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestTablesWithOneHeaderAreJoined(t *testing.T) {
	got, err := markdownTables("| a |\n|---|\n| 1 |\nPASS\n| a |\n|---|\n| 2 |\n\n| b |\n|---|\n| 3 |")
	if want := "| a |\n|---|\n| 1 |\n| 2 |\n\n| b |\n|---|\n| 3 |\n\n"; got != want || err != nil {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func TestComparisonTable(t *testing.T) {
	got, err := comparisonTable("    PASS: a\n\n          majority side\n    leader cut off\n      a   yes\n    \n    other table\n")
	if want := "```text\n      majority side\nleader cut off\n  a   yes\n```\n\n"; got != want || err != nil {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
	if _, err := comparisonTable("INCONCLUSIVE"); err == nil {
		t.Error("output without a table is accepted")
	}
}

// These pages have only tables of figures, which must be in sections so that they are regenerated.
func TestAllTablesAreInSections(t *testing.T) {
	dir := filepath.Join("..", "..", pagesDir)
	if _, err := findSections(dir, nil); err != nil {
		t.Fatal(err)
	}
	for _, page := range []string{"benchmarks.md", "diagnosis.md"} {
		data, err := os.ReadFile(filepath.Join(dir, page))
		if err != nil {
			t.Fatal(err)
		}
		inSection := false
		for line := range strings.Lines(string(data)) {
			inSection = strings.HasPrefix(line, startMarker) || inSection && !strings.HasPrefix(line, endMarker)
			if !inSection && strings.HasPrefix(line, "|") {
				t.Errorf("%s: this row is in no section: %s", page, line)
			}
		}
	}
}
