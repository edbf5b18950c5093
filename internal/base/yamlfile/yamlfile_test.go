package yamlfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml/parser"
)

// lines formats n lines. The arguments of the format are the line's number and the next one.
func lines(n int, format string) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, format+"\n", i, i+1)
	}
	return text.String()
}

func indented(depth int) (text string) {
	for i := range depth {
		text += strings.Repeat(" ", i) + "a:\n"
	}
	return text
}

func TestLimits(t *testing.T) {
	long := strings.Repeat("x", 1500)
	for name, c := range map[string]struct{ content, want string }{
		"aliases":            {"a: &a {b: 1}\nc: {<<: *a}\nd: [*a, *a]\n", ""},
		"many keys":          {lines(300, "k%d:\n- a: %d\n  b: [1, {c: 2}]"), ""},
		"wide flow mapping":  {"{" + strings.ReplaceAll(lines(300, "k%d: %d,"), "\n", " ") + "}", ""},
		"brackets in text":   {"a: '" + strings.Repeat("[", 500) + "'\nb: |\n  " + strings.Repeat("{", 500), ""},
		"deepest mapping":    {strings.Repeat("{a: ", maxDepth) + "1" + strings.Repeat("}", maxDepth), ""},
		"syntax error":       {"a: [", ""},
		"empty":              {"", ""},
		"size":               {strings.Repeat("#", maxBytes+1), "larger than 256 KiB"},
		"keys":               {lines(maxKeys+1, "k%d:\n- a: %d"), "more than 1000 keys"},
		"documents":          {strings.Repeat("---\na\n", maxDocuments+1), "more than 100 document"},
		"tokens":             {strings.Repeat("- 1\n", maxTokens), "more than 20000 keys"},
		"brackets":           {"a: " + strings.Repeat("[", 1000), ":1:131: lists and mappings are nested"},
		"list entries":       {strings.Repeat("- ", 1000), "nested more than 64"},
		"explicit keys":      {strings.Repeat("? ", 1000), "nested more than 64"},
		"indentation":        {indented(maxDepth + 1), "nested more than 64"},
		"long keys":          {long + ":\n- " + long + ": 1", "use shorter keys"},
		"depth from aliases": {"a0: &a0 1\n" + lines(70, "a%[2]d: &a%[2]d [*a%[1]d]"), "nested more than 64"},
		"lists of aliases":   {"a0: &a0 1\n" + lines(30, "a%[2]d: &a%[2]d [*a%[1]d, *a%[1]d]"), "aliases expand"},
		"merges":             {"a0: &a0 {a: 1}\n" + lines(25, "a%[2]d: &a%[2]d {<<: [*a%[1]d, *a%[1]d]}"), "aliases expand"},
		"redefined anchors":  {lines(30, "b%[1]d: &a%[1]d 1") + lines(30, "a%[1]d: &a%[1]d [*a%[2]d, *a%[2]d]"), "aliases expand"},
		"repeated text":      {"a: &a " + long + "\nb: [" + strings.Repeat("*a,", 3000) + "]", "aliases expand"},
		"cycle":              {"a: &a {<<: *a}", `:1:12: the anchor "a" contains an alias of itself`},
	} {
		path := filepath.Join(t.TempDir(), "f.yaml")
		if err := os.WriteFile(path, []byte(c.content), 0o666); err != nil {
			t.Fatal(err)
		}
		if _, err := Read(path); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func FuzzCheck(f *testing.F) {
	for _, seed := range []string{"a: &a {b: 1}\nc: {<<: [*a]}\n", "- ? &k a\n  : !!str b\n- *k : |\n   x\n", "%YAML 1.2\n---\na: !t\n...\n---\n", ": ]"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		if check(content) != nil {
			return
		}
		if file, err := parser.ParseBytes(content, 0); err == nil {
			for _, document := range file.Docs {
				_, _ = Resolve(document.Body) // It must end without a panic.
			}
		}
	})
}
