package scaffold

import (
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// tree creates a temporary directory with the files, and returns its real path.
func tree(t *testing.T, files map[string]string) string {
	dir := realPath(t.TempDir())
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// contents returns the files below dir, and "" for each directory.
func contents(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		var text []byte
		if err == nil && entry.Type().IsRegular() {
			text, err = os.ReadFile(filepath.Join(dir, name))
		}
		files[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// workflowSteps returns the working directory of a workflow, its commands, and what it uploads.
func workflowSteps(t *testing.T, text string) (dir, commands, upload string) {
	var workflow struct {
		Jobs map[string]struct {
			Defaults struct{ Run map[string]string }
			Steps    []struct {
				Run  string
				With struct{ Path string }
			}
		}
	}
	if err := yaml.Unmarshal([]byte(text), &workflow); err != nil {
		t.Fatal(err)
	}
	job := workflow.Jobs["faults"]
	for _, step := range job.Steps {
		commands, upload = commands+step.Run+"\n", step.With.Path // the last step uploads
	}
	return job.Defaults.Run["working-directory"], commands, upload
}

func TestWorkflowIsAtTheRepositoryRoot(t *testing.T) {
	root := tree(t, map[string]string{".git": "gitdir: elsewhere"})
	const dir = "my: service/#faults"
	result, err := Write(t.Context(), Options{Dir: filepath.Join(root, dir), Rashomon: Source{Version: "v1.2.3"}})
	if err != nil || len(result.Files) != 3 {
		t.Fatalf("Write returned %v, %v", result, err)
	}
	in, commands, upload := workflowSteps(t, contents(t, root)[".github/workflows/rashomon-my-service-faults.yml"])
	if in != dir || upload != dir+"/runs\n!"+dir+"/runs/**/latest\n!"+dir+"/runs/**/data" || !strings.Contains(commands, "/rashomon@v1.2.3 ") || !strings.Contains(commands, "kernel.apparmor_restrict_unprivileged_userns=0\n") {
		t.Errorf("the workflow runs in %q, uploads %q, and has the commands\n%s", in, upload, commands)
	}
}

func TestFailureChangesNothing(t *testing.T) {
	testtier.Full(t, "inspects several modules")
	for want, test := range map[string]struct {
		files   map[string]string
		options Options
	}{
		"is not empty":        {files: map[string]string{"a/test/store.yaml": "mine"}},
		"not a directory":     {files: map[string]string{"a/test": "mine"}},
		"already exists":      {files: map[string]string{".github/workflows/rashomon-a-test.yml": "mine"}},
		"pass --rashomon":     {files: map[string]string{}, options: Options{Go: true}},
		"unknown directive":   {files: map[string]string{"go.mod": "nonsense here"}, options: Options{Go: true, Rashomon: Source{Version: "v1.2.3"}}},
		"cannot get Rashomon": {files: map[string]string{"go.mod": "module m\ngo 1.22"}, options: Options{Go: true, Rashomon: Source{Version: "v1.2.3"}}},
		"cannot determine the dependencies": {
			files:   map[string]string{"go.mod": "module m\ngo 1.22", "m.go": "package m\nimport _ \"example.com/absent\""},
			options: Options{Go: true, Rashomon: Source{Version: "v1.2.3"}},
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Setenv("GOPROXY", "off")
			test.files[".git"] = ""
			root := tree(t, test.files)
			before := contents(t, root)
			test.options.Dir, test.options.Progress = filepath.Join(root, "a", "test"), io.Discard
			if _, err := Write(t.Context(), test.options); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Write returned %v", err)
			}
			if after := contents(t, root); !maps.Equal(before, after) {
				t.Errorf("files before: %q\nafter: %q", before, after)
			}
		})
	}
}

func TestSourceOfABuild(t *testing.T) {
	const pseudo = "v0.0.0-20261225000000-c37197a00000"
	for _, test := range []struct {
		name, version, sum, dir string
		want                    Source
	}{
		{"go install", "v1.2.3", "h1:x", "/cache", Source{Version: "v1.2.3"}},
		{"release archive", "v1.2.3", "", "", Source{Version: "v1.2.3"}},
		{"go run in a checkout", "(devel)", "", "/checkout", Source{Dir: "/checkout"}},
		{"commit that may not be pushed", pseudo, "", "/checkout", Source{Dir: "/checkout"}},
		{"modified, without sources", pseudo + "+dirty", "", "", Source{}},
	} {
		own := debug.Module{Path: rebuild.Module, Version: test.version, Sum: test.sum}
		for _, build := range []*debug.BuildInfo{{Main: own}, {Deps: []*debug.Module{&own}}} {
			if got := sourceOf(build, test.dir); got != test.want {
				t.Errorf("%s: got %+v, want %+v", test.name, got, test.want)
			}
		}
	}
}

func TestZeroVersion(t *testing.T) {
	for path, want := range map[string]string{"m": "v0.0.0", "example.com/m/v12": "v12.0.0", "example.com/v2/m": "v0.0.0", "gopkg.in/m.v1": "v1.0.0"} {
		if got := zeroVersion(path); got != want {
			t.Errorf("zeroVersion(%q) = %s, want %s", path, got, want)
		}
	}
}
