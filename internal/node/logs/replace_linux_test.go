package logs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestProcessesThatOpenTogetherGetTheirOwnFiles(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	held := takeLease(path)
	var info unix.Stat_t
	if held == nil {
		t.Skip("the file system has no leases")
	}
	defer func() { held.release() }()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `for text in a b c; do printf $text >"$0" & done; wait`, path)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	want := []string{"a", "b", "c"}
	for i := range want {
		for began := time.Now(); unix.Stat(path, &info) != nil || len(waiters(info.Ino)) < len(want)-i; time.Sleep(time.Millisecond) {
			if time.Since(began) > 30*time.Second {
				t.Fatalf("only %v wait for file %d", waiters(info.Ino), i)
			}
		}
		next := held.replace(path, fmt.Sprint(path, i))
		held.release()
		held = next
	}
	err := cmd.Wait()
	var got []string
	for i := range want {
		text, _ := os.ReadFile(fmt.Sprint(path, i))
		got = append(got, string(text))
	}
	slices.Sort(got)
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and the error %v", got, err)
	}
}
