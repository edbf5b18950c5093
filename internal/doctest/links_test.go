package doctest

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// published is the prefix of links into this repository that must work without a clone.
const published = "https://github.com/rashomon-io/rashomon/blob/main/"

var (
	linkPattern    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	codeSpan       = regexp.MustCompile("`[^`]*`")
	headingPattern = regexp.MustCompile(`^#+ +(.*)`)
	notInAnchor    = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	pageInSource   = regexp.MustCompile(`\bdocs/[a-z/-]+\.md(#[a-z0-9-]+)?`)
)

// anchors returns the anchors that GitHub gives the page's headings.
func (p page) anchors() []string {
	var anchors []string
	seen := map[string]int{}
	for _, line := range p.prose {
		heading := headingPattern.FindStringSubmatch(line.text)
		if heading == nil {
			continue
		}
		text := strings.ToLower(linkPattern.ReplaceAllString(heading[1], ""))
		anchor := strings.ReplaceAll(notInAnchor.ReplaceAllString(text, ""), " ", "-")
		seen[anchor]++
		if seen[anchor] > 1 {
			anchor = fmt.Sprintf("%s-%d", anchor, seen[anchor]-1)
		}
		anchors = append(anchors, anchor)
	}
	return anchors
}

// checkLink returns an error if a link in the file from leads to no file or heading.
// It does not follow links to other sites.
func checkLink(t *testing.T, from, link string) error {
	file, anchor, _ := strings.Cut(link, "#")
	switch {
	case strings.HasPrefix(file, published):
		file = strings.TrimPrefix(file, published)
	case strings.Contains(file, "://"):
		return nil
	case file == "":
		file = from
	default:
		file = path.Join(path.Dir(from), file)
	}
	if _, err := fs.Stat(os.DirFS(root), file); err != nil {
		return err
	}
	if anchor != "" && path.Ext(file) == ".md" && !slices.Contains(readPage(t, file).anchors(), anchor) {
		return fmt.Errorf("%s has no heading #%s", file, anchor)
	}
	return nil
}

func TestLinks(t *testing.T) {
	for _, p := range allPages(t) {
		for _, line := range p.prose {
			for _, link := range linkPattern.FindAllStringSubmatch(codeSpan.ReplaceAllString(line.text, ""), -1) {
				if err := checkLink(t, p.path, link[1]); err != nil {
					t.Errorf("%s:%d: %v", p.path, line.number, err)
				}
			}
		}
	}
}

// Messages, templates and comments also name pages of the manual.
func TestPagesNamedInSource(t *testing.T) {
	files := os.DirFS(root)
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case slices.Contains([]string{".git", "testdata", "runs"}, entry.Name()) && entry.IsDir():
			return fs.SkipDir
		case strings.HasSuffix(name, "_test.go"), !slices.Contains([]string{".go", ".tmpl", ".yaml", ".html"}, path.Ext(name)):
			return nil
		}
		text, err := fs.ReadFile(files, name)
		for _, link := range pageInSource.FindAllString(string(text), -1) {
			if err := checkLink(t, "README.md", link); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestReadmeListsEveryPage(t *testing.T) {
	for _, p := range allPages(t) {
		index, link := "README.md", p.path
		if report, ok := strings.CutPrefix(p.path, "docs/results/reports/"); ok { // These have an index of their own.
			index, link = "docs/results/published-bugs.md", "reports/"+report
		}
		listed := slices.ContainsFunc(readPage(t, index).prose, func(l line) bool { return strings.Contains(l.text, "]("+link+")") })
		if strings.HasPrefix(p.path, "docs/") && !listed {
			t.Errorf("%s does not link to %s", index, p.path)
		}
	}
}

func TestCheckLink(t *testing.T) {
	for link, broken := range map[string]bool{
		"tutorial.md":               false,
		"../README.md#rashomon":     false,
		"../examples/redis":         false,
		"https://example.com/a#b":   false,
		published + "README.md":     false,
		"missing.md":                true,
		"#missing":                  true,
		"../README.md#missing":      true,
		published + "docs/ghost.md": true,
	} {
		if err := checkLink(t, "docs/tutorial.md", link); (err != nil) != broken {
			t.Errorf("%s: got %v, want broken = %t", link, err, broken)
		}
	}
}
