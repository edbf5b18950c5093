package usercache

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestTrimRemovesTheOldestUnusedEntries(t *testing.T) {
	t.Setenv(Variable, "3")
	root := t.TempDir()
	files := []struct { // oldest first
		entry, file string
		stays       bool
	}{
		{"rashomon-linux-amd64-held", "", true},
		{"rashomon-linux-amd64-1.lock", "", true},
		{"notes", "", true},
		{"rashomon-linux-amd64-1", "", false},
		{"images/a-1", "0", false},
		{"go1.26.0-a", "proc.go", false},
		{"programs/bin/a", "store", false},
		{"etcd-3.5.0-linux-amd64", "", true},
		{"programs/bin/b", "store", true},
	}
	for i, f := range files {
		entry, used := filepath.Join(root, f.entry), time.Unix(int64(1000+i), 0)
		file := filepath.Join(entry, f.file)
		err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, make([]byte, 1e6), 0o644))
		if i == 0 {
			err = errors.Join(err, Hold(entry))
		}
		if err := errors.Join(err, os.Chtimes(entry, used, used)); err != nil {
			t.Fatal(err)
		}
	}
	Trim(root)
	for _, f := range files {
		if _, err := os.Stat(filepath.Join(root, f.entry)); (err == nil) != f.stays {
			t.Errorf("%s: %v; want it to stay: %v", f.entry, err, f.stays)
		}
	}
}

func TestInvalidLimitIsRefused(t *testing.T) {
	for _, text := range []string{"2GB", "-1", "1e99"} {
		t.Setenv(Variable, text)
		if limit, err := Limit(); err == nil {
			t.Errorf("%q gave the limit %d", text, limit)
		}
	}
}
