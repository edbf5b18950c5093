package collect

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestCopy(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data", "n1")
	c, err := Into(dir, "/data", 10)
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{"a": "1234", "wal/b": "5678", "wal/c": "too long by half"} {
		if err := c.Add(name, 0o644, int64(len(content)), strings.NewReader(content)); err != nil {
			t.Error(err)
		}
	}
	if c.Add("../escaped", 0o644, 0, strings.NewReader("")) == nil || c.Add("/tmp/escaped", 0o644, 0, strings.NewReader("")) == nil {
		t.Error("a file was written elsewhere")
	}
	c.Omit("socket")
	err = c.Close()
	for _, want := range []string{"incomplete: skipped 1 files", "within 0 MiB", "1 entries", `"socket"`} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error %v does not say %q", err, want)
		}
	}
	for name, want := range map[string]string{"a": "1234", "wal/b": "5678"} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); string(got) != want {
			t.Errorf("%s holds %q, %v", name, got, err)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "wal", "c")); err == nil {
		t.Error("a file was copied in part")
	}
}

func TestUnpack(t *testing.T) {
	var packed bytes.Buffer
	writer := tar.NewWriter(&packed)
	for _, header := range []tar.Header{
		{Name: "data/", Typeflag: tar.TypeDir, Mode: 0o700},
		{Name: "data/empty/", Typeflag: tar.TypeDir, Mode: 0o500},
		{Name: "data/key", Mode: 0o400},
		{Name: "data/copy", Typeflag: tar.TypeLink, Linkname: "data/key"},
		{Name: "data/db/", Typeflag: tar.TypeDir, Mode: 0o700},
		{Name: "data/db/absolute", Typeflag: tar.TypeSymlink, Linkname: "/data/empty"},
		{Name: "data/db/relative", Typeflag: tar.TypeSymlink, Linkname: "../key"},
		{Name: "data/db/outside", Typeflag: tar.TypeSymlink, Linkname: "../../database"},
	} {
		if err := writer.WriteHeader(&header); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		patterns []string
		omitted  string
		want     map[string]string
	}{
		{nil, "db/outside", map[string]string{
			".": "drwx------", "empty": "drwx------", "key": "-rw-------", "copy": "-rw-------", "db": "drwx------",
			"db/absolute": "../empty", "db/relative": "../key",
		}},
		{[]string{"k*", "e*", "db/rel*"}, "db/relative", map[string]string{".": "drwx------", "key": "-rw-------"}},
	} {
		dir := filepath.Join(t.TempDir(), "n1")
		if test.patterns != nil { // They leave the mode of the directory as it is.
			if err := os.Mkdir(dir, 0o700); err != nil {
				t.Fatal(err)
			}
		}
		c, err := Into(dir, "/data", 10, test.patterns...)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.Unpack(bytes.NewReader(packed.Bytes())); err != nil {
			t.Fatal(err)
		}
		if err := c.Close(); err == nil || !strings.Contains(err.Error(), `1 entries that are not regular files, such as "`+test.omitted) {
			t.Errorf("patterns %q: got %v, want %s to be left out", test.patterns, err, test.omitted)
		}
		if diff := cmp.Diff(test.want, describe(t, dir)); diff != "" {
			t.Errorf("patterns %q (-want +got):\n%s", test.patterns, diff)
		}
	}
}

// describe returns the target of each link in dir, and the mode of everything else.
func describe(t *testing.T, dir string) map[string]string {
	entries := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, _ fs.DirEntry, _ error) error {
		info, err := os.Lstat(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		entries[name] = info.Mode().String()
		if info.Mode().Type() == fs.ModeSymlink {
			entries[name], err = os.Readlink(filepath.Join(dir, name))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return entries
}

func TestPreallocatedSpaceDoesNotCount(t *testing.T) {
	dir := t.TempDir()
	c, err := Into(dir, "/data", 8<<10)
	if err != nil {
		t.Fatal(err)
	}
	content := "header" + strings.Repeat("\x00", 1<<20)
	if err := errors.Join(c.Add("wal", 0o644, int64(len(content)), strings.NewReader(content)), c.Close()); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "wal")); string(got) != content {
		t.Errorf("the copy has %d bytes, %v", len(got), err)
	}
}
