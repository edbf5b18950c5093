package lossy

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// Flushes may overlap each other and changes, and finish in any order. A power loss leaves the file as it
// was at the start of the latest one that has finished.
func TestOverlappingFlushes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	rapid.Check(t, func(t *rapid.T) {
		store, err := os.Create(path)
		must(t, err)
		defer store.Close()
		c := NewContent(store, 0, new(Meter))
		type snapshot struct {
			flush *Flush
			step  int
			data  []byte
		}
		var running []snapshot
		var durable snapshot
		place := rapid.IntRange(0, 4*sector)
		for step := range 40 {
			switch rapid.SampledFrom([]string{"write", "write", "resize", "zero", "begin", "finish"}).Draw(t, "action") {
			case "write":
				_, err := c.WriteAt(bytes.Repeat([]byte{byte(step)}, 1+place.Draw(t, "length")/2), int64(place.Draw(t, "at")))
				must(t, err)
			case "resize":
				must(t, c.Resize(int64(place.Draw(t, "length"))))
			case "zero":
				must(t, c.zero(int64(place.Draw(t, "from")), int64(place.Draw(t, "to"))))
			case "begin":
				data, err := os.ReadFile(path)
				must(t, err)
				running = append(running, snapshot{c.BeginFlush(0, End), step, data})
			case "finish":
				if len(running) == 0 {
					continue
				}
				i := rapid.IntRange(0, len(running)-1).Draw(t, "flush")
				running[i].flush.Finish()
				if running[i].step > durable.step {
					durable = running[i]
				}
				running = slices.Delete(running, i, i+1)
			}
		}
		must(t, c.Lose(func() bool { return false }, 0))
		left, err := os.ReadFile(path)
		must(t, err)
		if !bytes.Equal(left, durable.data) {
			t.Fatalf("%d bytes are left, which are not the %d of step %d", len(left), len(durable.data), durable.step)
		}
	})
}

func TestTornFileCanEndAfterAnyAppend(t *testing.T) {
	store, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	seen, random := map[string]bool{}, rand.New(rand.NewPCG(1, 0))
	for range 200 {
		store.Truncate(0)
		c := NewContent(store, 0, new(Meter))
		c.WriteAt([]byte("a"), 0)
		c.Sync()
		c.WriteAt([]byte("bb"), 1)
		c.WriteAt([]byte("c"), 3)
		c.Lose(func() bool { return random.IntN(2) == 0 }, 0)
		left, _ := os.ReadFile(store.Name())
		seen[string(left)] = true
	}
	want := []string{"a", "abb", "abbc", "a\x00\x00", "a\x00\x00\x00"}
	if len(seen) != len(want) || slices.ContainsFunc(want, func(text string) bool { return !seen[text] }) {
		t.Errorf("got %#v, want %q", seen, want)
	}
}

func TestBlockSet(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var set blockSet
		var want [20]bool
		for range 20 {
			x, adds := span{rapid.Int64Range(0, 20).Draw(t, "start"), rapid.Int64Range(0, 20).Draw(t, "end")}, rapid.Bool().Draw(t, "adds")
			missing := set.gaps(span{x.start, max(x.start, x.end)}).count()
			if adds {
				set.add(x)
			} else {
				set.remove(x)
			}
			for i := x.start; i < x.end; i++ {
				if !want[i] {
					missing--
				}
				want[i] = adds
			}
			for i := range want {
				if set.has(int64(i)) != want[i] || missing != 0 {
					t.Fatalf("got %v, want %v; the gaps were off by %d", set, want, missing)
				}
			}
		}
	})
}
