package scaffold

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

// stepInputs returns the inputs of the workflow's actions, by the action's name without its version.
func stepInputs(t *testing.T, s *scaffold, root string) map[string]map[string]string {
	t.Helper()
	if err := s.writeWorkflow(t.Context()); err != nil {
		t.Fatal(err)
	}
	var workflow struct {
		Jobs map[string]struct {
			Steps []struct {
				Uses string
				With map[string]string
			}
		}
	}
	if err := yaml.Unmarshal([]byte(contents(t, root)[".github/workflows/"+s.Workflow.Name+".yml"]), &workflow); err != nil {
		t.Fatal(err)
	}
	inputs := map[string]map[string]string{}
	for _, step := range workflow.Jobs["faults"].Steps {
		name, _, _ := strings.Cut(step.Uses, "@")
		inputs[name] = step.With
	}
	return inputs
}

func TestWorkflowGoVersion(t *testing.T) {
	type files = map[string]string
	for name, test := range map[string]struct {
		dir   string
		files files
		want  string // the file, or the version
	}{
		"no module":         {"test", files{}, "1.27"},
		"newer":             {"test", files{"go.mod": "module m\r\n\r\ngo 1.28.1 // why\r\n"}, "go.mod"},
		"the same":          {"test", files{"go.mod": "go 1.27.0", "test/go.mod": "go 1.27.0"}, "go.mod"},
		"no patch":          {"test", files{"go.mod": "go 1.27", "test/go.mod": "go 1.27.0"}, "go.mod"},
		"older":             {"test", files{"go.mod": "go 1.22", "test/go.mod": "go 1.27.0"}, "1.27"},
		"newer toolchain":   {"test", files{"go.mod": "go 1.22\ntoolchain go1.28.0"}, "go.mod"},
		"newer test module": {"test", files{"go.mod": "go 1.27.0", "test/go.mod": "go 1.28.0"}, "test/go.mod"},
		"around the test":   {"a/test", files{"a/go.mod": "go 1.27.1", "b/go.mod": "go 1.28"}, "a/go.mod"},
		"beside the test":   {"test", files{"a/go.mod": "go 1.27.1", "b/c/go.mod": "go 1.28", "vendor/x/go.mod": "go 1.29"}, "b/c/go.mod"},
		"own workspace":     {"test", files{"go.mod": "go 1.27.0", "go.work": "go 1.28.0"}, "go.mod"},
	} {
		t.Run(name, func(t *testing.T) {
			test.files[".git"] = ""
			root := tree(t, test.files)
			setup := stepInputs(t, &scaffold{Options: Options{Dir: filepath.Join(root, test.dir)}}, root)["actions/setup-go"]
			if got := setup["go-version-file"] + setup["go-version"]; got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestWorkflowFollowsACommittedWorkspace(t *testing.T) {
	root := tree(t, map[string]string{"go.mod": "go 1.27.0", "go.work": "go 1.28.0"})
	for _, args := range [][]string{{"init"}, {"add", "go.work"}} {
		if out, err := exec.CommandContext(t.Context(), "git", append([]string{"-C", root}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args[0], err, out)
		}
	}
	if got := stepInputs(t, &scaffold{Options: Options{Dir: filepath.Join(root, "test")}}, root)["actions/setup-go"]; got["go-version-file"] != "go.work" {
		t.Errorf("setup-go gets %q", got)
	}
}

func TestWorkflowCachesTheBuild(t *testing.T) {
	for rashomonVersion, options := range map[string]Options{"steps.rashomon.outputs.version": {}, "go.sum": {Go: true, Image: "store:1"}} {
		root := tree(t, map[string]string{".git": ""})
		options.Dir = filepath.Join(root, "test")
		inputs := stepInputs(t, &scaffold{Options: options}, root)
		restore, save := inputs["actions/cache/restore"], inputs["actions/cache/save"]
		if !strings.Contains(restore["path"], "go-build") || save["path"] != restore["path"] { // a cache is found only by the same paths
			t.Errorf("it restores %q and saves %q", restore["path"], save["path"])
		}
		rest, found := strings.CutPrefix(restore["key"], restore["restore-keys"])
		if !found || !strings.Contains(restore["restore-keys"], "go-version") || !strings.Contains(rest, rashomonVersion) {
			t.Errorf("the key is %q, and the fallback %q", restore["key"], restore["restore-keys"])
		}
	}
}
