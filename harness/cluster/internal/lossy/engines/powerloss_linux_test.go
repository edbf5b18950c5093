package engines

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/fusedisk"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/lossytest"
)

var seeds = flag.Int("seeds", 1, "number of seeds for each engine")

func TestMain(m *testing.M) { lossytest.Main(m, map[string]lossytest.Program{"serve": serve}) }

// Commit n sets key n and deletes key n-window.
const window = 10

func value(n int) []byte {
	return bytes.Repeat([]byte(strconv.Itoa(n)+","), 1+rand.New(rand.NewPCG(uint64(n), 0)).IntN(1500))
}

// serve runs commit in the working directory, prints each number, and waits to be killed.
// The arguments are the engine, whether it syncs, and how many commits to make.
func serve(args []string) error {
	commits, err := strconv.Atoi(args[2])
	if err != nil {
		return err
	}
	s, err := engines[args[0]].open(".", args[1] == "true")
	if err != nil {
		return err
	}
	if err := commit(s, commits, func(n int) { fmt.Println(n) }); err != nil {
		return err
	}
	for {
		syscall.Pause()
	}
}

// commit checks that the content of a store is the result of some number of commits, and reports that
// number. It then makes more commits and reports the number of each.
func commit(s store, commits int, report func(n int)) error {
	pairs, err := s.load()
	if err != nil {
		return err
	}
	last := 0
	for key := range pairs {
		n, _ := strconv.Atoi(key)
		last = max(last, n)
	}
	want := map[string][]byte{}
	for n := max(1, last-window+1); n <= last; n++ {
		want[strconv.Itoa(n)] = value(n)
	}
	if !maps.EqualFunc(pairs, want, bytes.Equal) {
		return fmt.Errorf("the keys %v or their values are not those after commit %d", slices.Sorted(maps.Keys(pairs)), last)
	}
	report(last)
	for n := last + 1; n <= last+commits; n++ {
		if err := s.commit(strconv.Itoa(n), value(n), strconv.Itoa(n-window)); err != nil {
			return err
		}
		report(n)
	}
	return nil
}

// powerLosses runs an engine through a series of power losses, some while it is idle and some
// during a commit. It returns an error if the engine loses a commit or is corrupt.
func powerLosses(t *testing.T, name string, sync bool, seed uint64) error {
	dir := t.TempDir()
	disk := fusedisk.New(dir)
	defer disk.Close()
	disk.Seed(seed)
	random := rand.New(rand.NewPCG(seed, 1))
	durable := 0
	// The last life only checks what the previous power loss left.
	for life, harm := range []cluster.Harm{cluster.Torn, cluster.Torn, cluster.Unsynced, cluster.Torn, cluster.Torn, cluster.Unsynced} {
		awaited, further := 1+random.IntN(30), 1000*random.IntN(2)
		child := lossytest.Start(t, disk, dir, "serve", name, strconv.FormatBool(sync), strconv.Itoa(awaited+further))
		var lines []string
		for len(lines) <= awaited && child.Output.Scan() {
			lines = append(lines, child.Output.Text())
		}
		time.Sleep(time.Duration(random.IntN(3000)) * time.Microsecond)
		child.Kill()
		rest, ended := child.Wait()
		lines = append(lines, rest...)
		if err := disk.Harm(harm); err != nil {
			t.Fatal(err)
		}
		if len(lines) <= awaited {
			return fmt.Errorf("after %d power losses: %v: %s", life, ended, strings.Join(lines, " "))
		}
		if found, _ := strconv.Atoi(lines[0]); found < durable {
			return fmt.Errorf("after %d power losses: %d commits are left of %d", life, found, durable)
		}
		acknowledged, err := strconv.Atoi(lines[len(lines)-1])
		if err != nil {
			return fmt.Errorf("after %d power losses: %s", life, lines[len(lines)-1])
		}
		durable = acknowledged - engines[name].mayLose
	}
	return nil
}

func TestEnginesSurvivePowerLoss(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(engines)) {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(*seeds) {
				if err := powerLosses(t, name, true, seed); err != nil {
					t.Errorf("seed %d: %v", seed, err)
				}
			}
		})
	}
}

func TestEnginesFailWithoutSyncing(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(engines)) {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(*seeds) {
				if err := powerLosses(t, name, false, seed); err == nil {
					t.Errorf("seed %d: nothing was lost", seed)
				} else {
					t.Logf("seed %d: %v", seed, err)
				}
			}
		})
	}
}
