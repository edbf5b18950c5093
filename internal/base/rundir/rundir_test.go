package rundir

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestMake(t *testing.T) {
	root := t.TempDir()
	existing := fstest.MapFS{"empty": {Mode: fs.ModeDir}, "used/file": {}}
	if err := os.CopyFS(root, existing); err != nil {
		t.Fatal(err)
	}
	for name, private := range map[string]bool{"new/run/": true, "empty": true, "used": false} {
		dir := root + "/" + name
		if name == "empty" || name == "used" {
			if err := os.Chmod(dir, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		if err := Make(dir); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(dir); err != nil || (info.Mode().Perm() == Private) != private {
			t.Errorf("%s: got %v, %v", name, info, err)
		}
	}
}

func TestEscapeNames(t *testing.T) {
	want := map[string]string{"n1/10.0.0.1%3A80/a%2A%3F.pid": "1", "n1/x%3Ay": "2", "n1/x%3Ay_": "3", "n1/plain.log": "4"}
	root := filepath.Join(t.TempDir(), "own:name")
	err := os.CopyFS(root, fstest.MapFS{
		"n1/10.0.0.1:80/a*?.pid": {Data: []byte("1")}, "n1/x%3Ay": {Data: []byte("2")}, "n1/x:y": {Data: []byte("3")}, "n1/plain.log": {Data: []byte("4")},
	})
	if err == nil {
		err = EscapeNames(root)
	}
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(filepath.Join(root, name))
		got[name] = string(content)
		return err
	})
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
}
