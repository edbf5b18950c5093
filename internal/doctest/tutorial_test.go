package doctest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/world/choice"
)

var (
	fileInIntro = regexp.MustCompile("`([^`]+)`:$")
	number      = regexp.MustCompile(`[0-9]([0-9,.T]*[0-9])?`)
)

// TestTutorial follows docs/tutorial.md:
//   - A go or yaml block is saved under the name that ends the line before it.
//   - A diff block is applied to the file that is named in the same way.
//   - An sh block is run. It must succeed, unless it has the comment "exits with status 1".
//   - A text block shows output of the last sh block. Numbers may differ, and "…" stands for anything.
//   - The workflow's rashomon commands are run and must succeed.
func TestTutorial(t *testing.T) {
	testtier.Full(t, "builds a store for the simulation")
	if !choice.Host.SimulatesPackages() {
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
	var output string
	for _, b := range readPage(t, "docs/tutorial.md").blocks {
		switch b.language {
		case "go", "yaml":
			save(t, fileOf(t, shell.dir, b), b.code)
			for _, script := range workflowCommands(t, b) {
				expectStatus(shell, script, 0)
			}
		case "diff":
			applyDiff(t, fileOf(t, shell.dir, b), b.code)
		case "sh":
			status := 0
			if strings.Contains(b.code, "# exits with status 1") {
				status = 1
			}
			output = expectStatus(shell, b.code, status)
		case "text":
			for line := range strings.Lines(b.code) {
				if !outputPattern(line).MatchString(output) {
					t.Errorf("tutorial.md:%d: the output has no line like %q:\n%s", b.line, line, output)
				}
			}
		default:
			t.Fatalf("tutorial.md:%d: cannot test a %q block", b.line, b.language)
		}
	}
	if _, err := os.Stat(filepath.Join(shell.dir, "runs/ci/report.html")); err != nil {
		t.Errorf("the workflow wrote no report: %v", err)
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
		t.Fatalf("tutorial.md:%d: %v", b.line, err)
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
	pattern = strings.ReplaceAll(pattern, "fault,", "faults?,") // how far shrinking gets in its time depends on the machine
	return regexp.MustCompile("(?m)^ *" + pattern + " *$")
}
