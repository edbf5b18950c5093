package agent

import (
	"errors"
	"os"
	"testing"
)

func TestSeed(t *testing.T) {
	root, dir := t.TempDir(), t.TempDir()
	err := errors.Join(
		os.Mkdir(dir+"/db", 0o700),
		os.WriteFile(dir+"/db/initial", []byte("image"), 0o400),
		os.WriteFile(dir+"/db/conf", []byte("image"), 0o600),
		os.Link(dir+"/db/initial", dir+"/hard"),
		os.Symlink("db/conf", dir+"/soft"),
		os.MkdirAll(root+dir+"/db", 0o755),
		os.WriteFile(root+dir+"/db/conf", []byte("given"), 0o600),
		seed(root, []string{dir, dir + "-missing"}),
	)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(root + dir)
	for name, want := range map[string]string{"db/initial": "image", "db/conf": "given", "soft": "given"} {
		if got, err := os.ReadFile(name); string(got) != want {
			t.Errorf("%s has %q, %v; want %q", name, got, err, want)
		}
	}
	stat := func(name string) os.FileInfo {
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		return info
	}
	if stat("db").Mode().Perm() != 0o700 || stat("db/initial").Mode() != 0o400 {
		t.Errorf("got the modes %v and %v, want the image's", stat("db").Mode(), stat("db/initial").Mode())
	}
	if !os.SameFile(stat("hard"), stat("db/initial")) {
		t.Error("a hard link has become a separate file")
	}
}
