package project

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLocate(t *testing.T) {
	const module = "module example.com/store\n"
	for _, test := range []struct {
		name              string
		files             map[string]string // the run was recorded in a, with the file a/faults/store.yaml
		work, run, remove string
		old               bool // from a release that recorded only the absolute path
		want              string
	}{
		{name: "copied checkout", files: map[string]string{"a/go.mod": module, "b/go.mod": module}, work: "b", run: "b/runs/1", want: "b"},
		{name: "run of the other checkout", files: map[string]string{"a/go.mod": module, "b/go.mod": module}, work: "b/faults", run: "a/runs/1", want: "b"},
		{name: "unrelated module", files: map[string]string{"a/go.mod": module, "b/go.mod": "module other\n"}, work: "b", run: "a/runs/1", want: "a"},
		{name: "unrelated module and artifact", files: map[string]string{"a/go.mod": module, "b/go.mod": "module other\n"}, work: "b", run: "downloads/1", want: "a"},
		{name: "artifact", files: map[string]string{"a/.git": "", "b/.git": ""}, work: "b", run: "downloads/1", remove: "a", want: "b"},
		{name: "copy without Go or Git", work: "b", run: "b/runs/1", want: "b"},
		{name: "unrelated project without Go", files: map[string]string{"a/.git": "", "b/.git": ""}, work: "b", run: "a/runs/1", want: "a"},
		{name: "old run in a copy", files: map[string]string{"a/go.mod": module, "b/go.mod": module}, work: "b", run: "b/runs/1", old: true, want: "b"},
		{name: "old artifact", files: map[string]string{"b/.git": ""}, work: "b", run: "downloads/1", remove: "a", old: true, want: "b"},
		{name: "old run without Go", work: "b", run: "b/runs/1", old: true, want: "a"},
	} {
		t.Run(test.name, func(t *testing.T) {
			top := t.TempDir()
			write := func(name, text string) {
				if err := os.MkdirAll(filepath.Dir(filepath.Join(top, name)), 0o777); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(filepath.Join(top, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			write("a/faults/store.yaml", "")
			write("b/faults/store.yaml", "")
			for name, text := range test.files {
				write(name, text)
			}
			t.Chdir(filepath.Join(top, "a"))
			recorded := filepath.Join(top, "a/faults/store.yaml")
			file := Describe(recorded)
			if file.Path != "faults/store.yaml" {
				t.Errorf("recorded %+v", file)
			}
			t.Chdir(filepath.Join(top, test.work))
			if test.remove != "" {
				if err := os.RemoveAll(filepath.Join(top, test.remove)); err != nil {
					t.Fatal(err)
				}
			}
			if test.old {
				file = File{}
			}
			got := file.Locate(recorded, filepath.Join(top, test.run))
			if want := test.want + "/faults/store.yaml"; strings.TrimPrefix(got, top+"/") != want {
				t.Errorf("got %s, want %s", got, want)
			}
			if again := (File{}).Locate(got, filepath.Join(top, "temporary")); again != got {
				t.Errorf("a copy of the run finds %s instead of %s", again, got)
			}
		})
	}
}
