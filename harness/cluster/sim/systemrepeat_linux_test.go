package sim

import (
	"bytes"
	cryptorand "crypto/rand"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

var largeBuffer []byte

// The runtime may preempt a goroutine while it clears a large allocation. No other one may run then,
// because that depends on real time.
func TestMainLargeAllocationDoesNotYield(t *testing.T) {
	simulateMain(t, 1, func(cluster.Place) error { select {} }, func(t *testing.T, _ *mainCluster) {
		const size = 256 << 20
		largeBuffer = bytes.Repeat([]byte{1}, size)
		for range 4 {
			largeBuffer = nil
			runtime.GC() // the next buffer reuses the memory, which must be cleared
			yielded := false
			go func() { yielded = true }()
			largeBuffer = make([]byte, size)
			if yielded {
				t.Fatal("another goroutine ran during an allocation")
			}
		}
		largeBuffer = nil
	})
}

// Packages seed their generators from these, which must therefore not vary between runs.
var initTime, initRandom = time.Now(), fmt.Sprint(cryptorand.Text(), os.Getpid())

func TestMainInitialization(t *testing.T) {
	var uptime time.Duration
	simulateMain(t, 1, func(cluster.Place) error { uptime = time.Since(initTime); select {} }, func(t *testing.T, _ *mainCluster) {
		if initTime.UTC().Format(time.RFC3339Nano) != "2000-01-01T00:00:00Z" || uptime != 0 {
			t.Errorf("initialized at %v, %v before the node started", initTime, uptime)
		}
	})
	const variable = "SIM_TEST_INIT_RANDOM"
	if want := os.Getenv(variable); want == "" {
		again := exec.Command(os.Args[0], "-test.run=^TestMainInitialization$")
		again.Env = append(os.Environ(), variable+"="+initRandom)
		if output, err := again.CombinedOutput(); err != nil {
			t.Errorf("%v: %s", err, output)
		}
	} else if initRandom != want {
		t.Errorf("crypto/rand and the PID gave %s, and %s in another process", initRandom, want)
	}
}

// The order of a map with pointer keys depends on neither their addresses nor garbage collection.
func TestMainMapOrder(t *testing.T) {
	type key struct {
		name  string
		value any
	}
	var order string
	padding, _ := strconv.Atoi(os.Getenv("SIM_TEST_PADDING"))
	simulateMain(t, 1, func(cluster.Place) error { select {} }, func(t *testing.T, _ *mainCluster) {
		direct, nested, shared := map[*int]int{}, map[key]int{}, new(sync.Map)
		var kept []*int // moves the keys
		for i := range 10_000 {
			for range padding {
				kept = append(kept, new(i))
			}
			pointer := new(i)
			direct[pointer], nested[key{"a", pointer}] = i, i
			shared.Store(pointer, i)
			if i%2 == 0 {
				delete(direct, pointer)
				delete(nested, key{"a", pointer})
				shared.Delete(pointer)
			}
			if i%3000 == 0 {
				runtime.GC()
				time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(time.Second))) // how long that took varies
			}
		}
		runtime.KeepAlive(kept)
		hash := sha256.New()
		for pointer, i := range direct {
			if got, _ := shared.Load(pointer); *pointer != i || direct[pointer] != i || nested[key{"a", pointer}] != i || got != i {
				t.Fatalf("entry %d was lost", i)
			}
			fmt.Fprintln(hash, i)
		}
		fmt.Fprintln(hash, slices.Collect(maps.Values(nested)))
		shared.Range(func(_, i any) bool { fmt.Fprintln(hash, i); return true })
		order = fmt.Sprintf("order %d %d %x\n", len(direct), len(nested), hash.Sum(nil))
	})
	if padding > 0 {
		fmt.Print(order)
		return
	}
	var outputs []string
	for _, padding := range []string{"1", "8"} {
		again := exec.Command(os.Args[0], "-test.run=^TestMainMapOrder$")
		again.Env = append(os.Environ(), "SIM_TEST_PADDING="+padding)
		output, err := again.CombinedOutput()
		must(t, err)
		outputs = append(outputs, string(output))
	}
	if outputs[0] != outputs[1] || !strings.HasPrefix(outputs[0], "order 5000 5000 ") {
		t.Errorf("with different heap layouts: %q", outputs)
	}
}
