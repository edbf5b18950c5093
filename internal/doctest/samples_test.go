package doctest

import (
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A sample is an sh block and the text block that shows its output.
type sample struct {
	page            string
	command, output block
}

// samples returns those of the README and the guide, except for the tutorial's, which depend on its earlier steps.
func samples(t *testing.T) (found []sample) {
	for _, p := range allPages(t) {
		inGuide := p.path == "README.md" || path.Dir(p.path) == "docs"
		if !inGuide || p.path == tutorial {
			continue
		}
		for i, b := range p.blocks {
			if b.language != "text" {
				continue
			}
			if i == 0 || b.intro != "" || p.blocks[i-1].language != "sh" {
				t.Fatalf("%s:%d: sample output must directly follow its command", p.path, b.line)
			}
			found = append(found, sample{p.path, p.blocks[i-1], b})
		}
	}
	return found
}

func TestSamplesHaveCommands(t *testing.T) {
	if len(samples(t)) == 0 {
		t.Error("found no sample output")
	}
}

// TestSamples runs each sample's command, and compares the output as TestTutorial does.
func TestSamples(t *testing.T) {
	testtier.Nightly(t, "runs the guide's commands")
	examples, err := filepath.Abs(filepath.Join(root, "examples"))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range samples(t) {
		t.Run(path.Base(s.page), func(t *testing.T) {
			script := strings.ReplaceAll(s.command.code, " examples/", " '"+examples+"'/")
			expectOutput(t, s.page, s.output, runBlock(simulatingShell(t), script))
		})
	}
}
