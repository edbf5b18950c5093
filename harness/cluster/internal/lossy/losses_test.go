package lossy

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestLosses(t *testing.T) {
	keepAll, keepNone := func() bool { return true }, func() bool { return false }
	sectors := 0
	keepEveryOther := func() bool { sectors++; return sectors%2 == 0 }
	for _, c := range []struct {
		name string
		keep func() bool
		want []string
	}{
		{"nothing kept", keepNone, []string{"f: 24 bytes written by header, never synced, lost", "f: 1,024 bytes written by body, never synced, lost"}},
		{"torn", keepEveryOther, []string{"f: 24 bytes written by header, never synced, lost", "f: 1,024 bytes written by body, never synced, torn (512 lost)"}},
		{"all kept", keepAll, nil},
	} {
		store, err := os.Create(filepath.Join(t.TempDir(), "f"))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = store.Close() })
		var caller string
		content := NewContent(store, 0, &Meter{Caller: func() string { return caller }})
		write := func(by string, at, size int64) {
			caller = by
			if _, err := content.WriteAt(slices.Repeat([]byte{1}, int(size)), at); err != nil {
				t.Fatal(err)
			}
		}
		write("synced", 0, 4*sector)
		flush := content.BeginFlush(0, End)
		write("header", 8, 24) // during the sync, which therefore does not cover it
		flush.Finish()
		write("body", sector, sector)
		write("body", 2*sector, sector)
		if err := content.Lose(c.keep, 0); err != nil {
			t.Fatal(err)
		}
		if got := content.Losses("f"); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
