package rashomontest_test

import (
	"io"
	"maps"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// A datastore holds one immutable table in memory. Each call is atomic, and takes no time.
type datastore struct {
	mu    sync.Mutex
	table map[string]string
}

func (d *datastore) load() map[string]string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.table
}

func (d *datastore) save(table map[string]string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.table = table
}

// tables returns a store whose updates load the table and save a copy, with a lock held throughout. The planted races
// are "shared-lock", in which writers take that lock for reading, and "other-lock", in which compaction takes another.
func tables(race string) rashomontest.System {
	return rashomontest.System{
		Dial: store.Dial, NoFailover: true, Nodes: 1, Faults: "pause", // the data is in memory
		Main: func(n rashomontest.Node) error {
			data, updates := &datastore{table: map[string]string{}}, new(sync.RWMutex)
			var writer, compactor sync.Locker = updates, updates
			switch race {
			case "shared-lock":
				writer = updates.RLocker()
			case "other-lock":
				compactor = new(sync.Mutex)
			}
			go func() {
				for range time.Tick(100 * time.Millisecond) {
					compactor.Lock()
					data.save(maps.Clone(data.load()))
					compactor.Unlock()
				}
			}()
			return http.ListenAndServe(n.Listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodGet {
					value, found := data.load()[r.URL.Path]
					if !found {
						w.WriteHeader(http.StatusNotFound)
					}
					_, _ = io.WriteString(w, value)
					return
				}
				value, err := io.ReadAll(r.Body)
				if err != nil {
					w.WriteHeader(http.StatusBadRequest)
					return
				}
				writer.Lock()
				defer writer.Unlock()
				table := maps.Clone(data.load())
				table[r.URL.Path] = string(value)
				data.save(table)
			}))
		},
	}
}

// The benchmarks page runs this test with several values of -rashomon.seed.
func TestHuntFindsRacesOfLockHolders(t *testing.T) {
	testtier.Nightly(t, "runs three hunts")
	for race, want := range map[string]checker.Conformance{
		"shared-lock": checker.NotAsClaimed, "other-lock": checker.NotAsClaimed, "none": checker.AsClaimed,
	} {
		t.Run(race, func(t *testing.T) {
			trial, err := tables(race).Trial()
			if err != nil {
				t.Fatal(err)
			}
			trial.Seed = 1
			r := record(t)
			result := rashomontest.Hunt(r, trial, rashomontest.HuntOptions{Seeds: 40, Shrink: -1})
			t.Log(&r.logs, &r.failures)
			if got := result.Conformance; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}
