package doctest

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const root = "../.."

// A page is a Markdown file, split into prose and fenced code blocks.
type page struct {
	path   string // relative to root
	prose  []line
	blocks []block
}

type line struct {
	number int
	text   string
}

type block struct {
	language string
	intro    string // the last line of prose before the block
	line     int    // where the code starts
	code     string
}

func parsePage(path, text string) page {
	p := page{path: path}
	var open *block
	var intro, indent string
	for i, text := range strings.Split(text, "\n") {
		language, fence := strings.CutPrefix(strings.TrimSpace(text), "```")
		switch {
		case fence && open == nil:
			open = &block{language: language, intro: intro, line: i + 2}
			indent, _, _ = strings.Cut(text, "```")
		case fence:
			p.blocks, open, intro = append(p.blocks, *open), nil, ""
		case open != nil:
			open.code += strings.TrimPrefix(text, indent) + "\n"
		case strings.TrimSpace(text) != "":
			p.prose, intro = append(p.prose, line{i + 1, text}), text
		}
	}
	return p
}

func readPage(t *testing.T, path string) page {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return parsePage(path, string(text))
}

// allPages returns the Markdown files at the top level and under docs and examples.
func allPages(t *testing.T) []page {
	t.Helper()
	var pages []page
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "docs/results/reports/*.md", "examples/*/*.md"} {
		paths, err := fs.Glob(os.DirFS(root), pattern)
		if err != nil || len(paths) == 0 {
			t.Fatalf("%s: %d pages, %v", pattern, len(paths), err)
		}
		for _, path := range paths {
			pages = append(pages, readPage(t, path))
		}
	}
	return pages
}

func TestParsePage(t *testing.T) {
	got := parsePage("a.md", "# Title\n\n1. Run:\n\n   ```sh\n   # a comment\n   ls\n   ```\nDone.\n")
	want := page{
		path:   "a.md",
		prose:  []line{{1, "# Title"}, {3, "1. Run:"}, {9, "Done."}},
		blocks: []block{{language: "sh", intro: "1. Run:", line: 6, code: "# a comment\nls\n"}},
	}
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(page{}, line{}, block{})); diff != "" {
		t.Error(diff)
	}
}
