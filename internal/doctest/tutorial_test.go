package doctest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

const tutorial = "docs/tutorial.md"

var (
	fileInIntro = regexp.MustCompile("`([^`]+)`:$")
	number      = regexp.MustCompile(`[0-9]([0-9,.T]*[0-9])?`)
)

// TestTutorial follows docs/tutorial.md:
//   - A go or yaml block is saved under the name that ends the line before it.
//   - A diff block is applied to the file that is named in the same way.
//   - An sh block is run. It must succeed, unless it has the comment "exits with status 1".
//   - A text block shows output of the last sh block. Numbers may differ, and "…" stands for anything.
//   - The rashomon commands of the workflow in docs/hunting.md must then pass the fixed store.
func TestTutorial(t *testing.T) {
	testtier.Nightly(t, "builds a store for the simulation")
	shell := simulatingShell(t)
	var output string
	for _, b := range readPage(t, tutorial).blocks {
		switch b.language {
		case "go", "yaml":
			save(t, fileOf(t, shell.dir, b), b.code)
		case "diff":
			applyDiff(t, fileOf(t, shell.dir, b), b.code)
		case "sh":
			output = runBlock(shell, b.code)
		case "text":
			expectOutput(t, tutorial, b, output)
		default:
			t.Fatalf("tutorial.md:%d: cannot test a %q block", b.line, b.language)
		}
	}
	for _, b := range readPage(t, "docs/hunting.md").blocks {
		for _, script := range workflowCommands(t, b) {
			expectStatus(shell, script, 0)
		}
	}
	if _, err := os.Stat(filepath.Join(shell.dir, "runs/ci/report.html")); err != nil {
		t.Errorf("the workflow wrote no report: %v", err)
	}
}

// simulatingShell returns a shell whose rashomon can simulate.
func simulatingShell(t *testing.T) shell {
	if !worldrules.Host.SimulatesPackages() {
		t.Skip("this platform cannot simulate packages")
	}
	shell := shell{t: t, bin: t.TempDir(), dir: t.TempDir()}
	binary, err := overlay.Binary(t.Context(), rebuild.Command, nil) // A test binary cannot build itself again for the simulation.
	if err == nil {
		err = os.Symlink(binary, filepath.Join(shell.bin, "rashomon"))
	}
	if err != nil {
		t.Fatal(err)
	}
	return shell
}

// runBlock runs the code of an sh block, and returns its standard output.
func runBlock(s shell, code string) string {
	s.t.Helper()
	if strings.Contains(code, "# exits with status 1") {
		return expectStatus(s, code, 1)
	}
	return expectStatus(s, code, 0)
}

func expectOutput(t *testing.T, pagePath string, want block, output string) {
	t.Helper()
	for line := range strings.Lines(want.code) {
		if !outputPattern(line).MatchString(output) {
			t.Errorf("%s:%d: the output has no line like %q:\n%s", pagePath, want.line, line, output)
		}
	}
}

func expectStatus(s shell, script string, want int) string {
	s.t.Helper()
	stdout, stderr, status := s.run(script)
	if status != want {
		s.t.Fatalf("%s\nexit status %d, want %d\n%s%s", script, status, want, stderr, stdout)
	}
	return stdout
}

func fileOf(t *testing.T, dir string, b block) string {
	name := fileInIntro.FindStringSubmatch(b.intro)
	if name == nil {
		t.Fatalf("tutorial.md:%d: the line before the block does not end with a file name", b.line)
	}
	return filepath.Join(dir, name[1])
}

func save(t *testing.T, path, text string) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// applyDiff applies one hunk, given without a header.
func applyDiff(t *testing.T, path, hunk string) {
	var before, after string
	for line := range strings.Lines(hunk) {
		if line[0] != '+' {
			before += line[1:]
		}
		if line[0] != '-' {
			after += line[1:]
		}
	}
	text, err := os.ReadFile(path)
	if err != nil || strings.Count(string(text), before) != 1 {
		t.Fatalf("the diff does not apply to %s (%v):\n%s", path, err, hunk)
	}
	save(t, path, strings.Replace(string(text), before, after, 1))
}

// workflowCommands returns the steps that run rashomon, if the block is a GitHub Actions workflow.
func workflowCommands(t *testing.T, b block) []string {
	if b.language != "yaml" {
		return nil
	}
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	if err := yaml.Unmarshal([]byte(b.code), &workflow); err != nil {
		t.Fatalf("hunting.md:%d: %v", b.line, err)
	}
	var scripts []string
	for _, job := range workflow.Jobs {
		for _, step := range job.Steps {
			if strings.HasPrefix(step.Run, "rashomon ") {
				scripts = append(scripts, step.Run)
			}
		}
	}
	return scripts
}

// outputPattern matches a line of sample output, with other numbers, plurals and spacing.
func outputPattern(sample string) *regexp.Regexp {
	words := strings.Fields(sample)
	for i, word := range words {
		parts := number.Split(word, -1)
		for j, part := range parts {
			parts[j] = strings.ReplaceAll(regexp.QuoteMeta(part), "…", ".*")
		}
		words[i] = strings.Join(parts, number.String())
	}
	pattern := regexp.MustCompile(`s\b`).ReplaceAllString(strings.Join(words, " +"), "s?")
	pattern = strings.ReplaceAll(pattern, "fault,", "faults?,")              // how far shrinking gets in its time depends on the machine
	pattern = strings.ReplaceAll(pattern, "needed", "(needed|likely cause)") // and so does the search for the cause
	return regexp.MustCompile("(?m)^ *" + pattern + " *$")
}
