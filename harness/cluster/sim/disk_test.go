package sim

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const sector = worlds.Sector

func contents(t rapid.TB, d cluster.Disk, name string) []byte {
	file, err := d.Open(name, os.O_RDONLY)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(file)
	if err != nil {
		t.Fatal(err)
	}
	return append([]byte{}, text...)
}

// resized is a copy, cut off or with zeros at its end.
func resized(data []byte, size int) []byte {
	to := make([]byte, size)
	copy(to, data)
	return to
}

// A power loss leaves what was synced when it was synced last, and a torn one a mix of that
// and what was there, sector by sector. A kill leaves everything.
func TestPowerLoss(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := newDisk()
		m := d.mount()
		file, err := m.Open("f", os.O_RDWR|os.O_CREATE)
		if err := errors.Join(err, m.Sync()); err != nil {
			t.Fatal(err)
		}
		now, synced := []byte{}, []byte{}
		truncated := synced // if only the truncations since the last sync are kept
		for range rapid.IntRange(0, 20).Draw(t, "steps") {
			at := rapid.IntRange(0, 3*sector).Draw(t, "at")
			switch rapid.SampledFrom([]string{"write", "truncate", "sync", "kill"}).Draw(t, "step") {
			case "write":
				text := bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, rapid.IntRange(1, 2*sector).Draw(t, "length"))
				file.Seek(int64(at), io.SeekStart)
				if _, err := file.Write(text); err != nil {
					t.Fatal(err)
				}
				now = resized(now, max(len(now), at+len(text)))
				copy(now[at:], text)
			case "truncate":
				file.Truncate(int64(at))
				now, truncated = resized(now, at), truncated[:min(at, len(truncated))]
			case "sync":
				file.Sync()
				synced = resized(now, len(now))
				truncated = synced
			case "kill":
				m = d.mount()
				file, _ = m.Open("f", os.O_RDWR)
			}
			if got := contents(t, m, "f"); !bytes.Equal(got, now) {
				t.Fatalf("%d bytes, want %d", len(got), len(now))
			}
		}
		torn := rapid.Bool().Draw(t, "torn")
		if !torn {
			d.suffer(cluster.Unsynced)
			if got := contents(t, d.mount(), "f"); !bytes.Equal(got, synced) {
				t.Fatalf("%d bytes are left, want the %d that were synced", len(got), len(synced))
			}
			return
		}
		d.suffer(cluster.Torn)
		got := contents(t, d.mount(), "f")
		part := func(of []byte, from int) []byte { return resized(of[min(from, len(of)):], sector) }
		for from := 0; from < len(got); from += sector {
			if sector := part(got, from); !bytes.Equal(sector, part(now[:min(len(now), len(got))], from)) && !bytes.Equal(sector, part(synced, from)) && !bytes.Equal(sector, part(truncated, from)) {
				t.Fatalf("the sector at %d is neither the old one nor the new one", from)
			}
		}
	})
}

// Names are lost as well until the directory is synced.
func TestPowerLossOfNames(t *testing.T) {
	d := newDisk()
	m := d.mount()
	put := func(name, text string) {
		file, err := m.Open(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
		must(t, err)
		io.WriteString(file, text)
		must(t, file.Sync())
	}
	put("f", "old")
	must(t, m.Sync())
	put("f.new", "new")
	must(t, m.Rename("f.new", "f"))
	put("other", "text")
	d.suffer(cluster.Unsynced)
	m = d.mount()
	if f, other := contents(t, m, "f"), contents(t, m, "other"); string(f) != "old" || other != nil {
		t.Errorf("%q, %q", f, other)
	}
}

// Errors are the kernel's. What a failed sync has dropped, the next one does not make durable.
func TestFailingDisk(t *testing.T) {
	d := newDisk()
	m := d.mount()
	file, err := m.Open("f", os.O_RDWR|os.O_CREATE)
	must(t, errors.Join(err, m.Sync()))
	io.WriteString(file, "text")
	for _, test := range []struct {
		harm cluster.Harm
		want error
		try  func() error
	}{
		{cluster.ReadErrors, syscall.EIO, func() error { _, err := file.Read(make([]byte, 1)); return err }},
		{cluster.WriteErrors, syscall.EIO, func() error { _, err := file.Write([]byte{1}); return err }},
		{cluster.Full, syscall.ENOSPC, func() error { _, err := file.Write(make([]byte, 4096)); return err }},
		{cluster.SyncErrors, syscall.EIO, file.Sync},
	} {
		d.suffer(test.harm)
		if err := test.try(); !errors.Is(err, test.want) {
			t.Errorf("%s: %v", test.harm, err)
		}
		d.suffer(cluster.Unharmed)
	}
	must(t, file.Sync())
	d.suffer(cluster.Unsynced)
	if left := contents(t, d.mount(), "f"); bytes.Contains(left, []byte("text")) {
		t.Errorf("%q has survived", left)
	}
}

// What a disk forgets at rest stays so, and is told by no power loss.
func TestForgetfulDisk(t *testing.T) {
	d := newDisk()
	put := func(name, text string) {
		file, err := d.mount().Open(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC)
		must(t, err)
		io.WriteString(file, text)
	}
	left := func(harm cluster.Harm) string {
		must(t, d.suffer(harm))
		d.suffer(cluster.Unsynced)
		return string(contents(t, d.mount(), "f"))
	}
	const text = "what was written"
	put("f", text+"\x00\x00")
	put("empty", "\x00")
	d.suffer(cluster.Saved)
	if got := left(cluster.Flipped); len(got) != len(text)+2 || got == text+"\x00\x00" || got[len(text):] != "\x00\x00" {
		t.Errorf("with a flipped bit: %q", got)
	}
	put("f", text+"\x00")
	if got := left(cluster.Truncated); len(got) >= len(text) || !strings.HasPrefix(text, got) {
		t.Errorf("without its tail: %q", got)
	}
	put("f", text)
	put("elsewhere", text)
	if got := left(cluster.Flipped.In("els")); got != text {
		t.Errorf("with a flipped bit elsewhere: %q", got)
	}
	must(t, d.mount().Remove("elsewhere"))
	for _, part := range []string{"els", "empty"} {
		if err := d.suffer(cluster.Flipped.In(part)); err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("no file was spoiled: %v", err)
		}
	}
	put("f", text+"\x00\x00")
	must(t, d.mount().Remove("f"))
	put("later", text)
	for range 2 {
		if got := left(cluster.RolledBack); got != text+"\x00\x00" || len(d.files) != 2 {
			t.Errorf("of %d files, the one that was there before: %q", len(d.files), got)
		}
		put("f", text)
	}
}
