package claimed

import (
	"os"
	"path/filepath"
	"testing"
)

// A directory is not taken for a dead process's before it has been locked.
func TestClaim(t *testing.T) {
	parent := t.TempDir()
	sweep := func() error { return Sweep(filepath.Join(parent, "*"), nil) }
	for range 50 {
		swept := make(chan error)
		go func() { swept <- sweep() }()
		dir, err := Make(filepath.Join(parent, "claimed"))
		must(t, err)
		must(t, <-swept)
		must(t, sweep())
		if _, err := os.Stat(dir.Path); err != nil {
			t.Fatal(err)
		}
		must(t, dir.lock.Close())
		must(t, sweep())
		if _, err := os.Stat(dir.Path); err == nil {
			t.Fatal("what nobody holds is still there")
		}
	}
}

// What a dead process has left goes with the next directory, and that leaves nothing.
func TestTemp(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	dead, err := Temp("", "look-")
	must(t, err)
	must(t, dead.lock.Close())
	next, err := Temp("", "look-")
	must(t, err)
	must(t, next.Remove())
	if left, err := os.ReadDir(os.TempDir()); err != nil || len(left) > 0 {
		t.Errorf("left %v, %v", left, err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
