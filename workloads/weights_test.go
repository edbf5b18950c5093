package workloads

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
)

func TestWeighed(t *testing.T) {
	for text, want := range map[string]struct {
		workload harness.Workload
		err      string
	}{
		"workload: register\nweights: {read: 9, write: 1}\nkeys: 20":                   {workload: Register{Keys: 20, ReadPercent: 90, CompareAndSetPercent: -1}},
		"workload: register\nweights: {read: 2, write: 1, cas: 1}":                     {workload: Register{ReadPercent: 50, CompareAndSetPercent: 25}},
		"workload: register\nweights: {read: 990, write: 5, cas: 5}":                   {workload: Register{ReadPercent: 98, CompareAndSetPercent: 1}},
		"workload: register\nweights: {read: 1, write: 1000, cas: 1}":                  {workload: Register{ReadPercent: 1, CompareAndSetPercent: 1}},
		"# alone\n---\nworkload: queue\nweights: {enqueue: 60, dequeue: 40}\n...\n":    {workload: Queue{EnqueuePercent: 60}},
		"workload: set\nweights: {add: 1000, read-all: 1}":                             {workload: Set{ReadPercent: 1}},
		"workload: register\nweights: {read: 1}":                                       {err: "write needs a weight"},
		"workload: counter\nweights: {read: 1, increment: 1, cas: 1}":                  {err: "want 0 to 1000000, for increment, read"},
		"workload: lock\nweights: {acquire: 1, release: 1}":                            {err: "does not support weights; only register"},
		"workload: set\nweights: {add: 1, read-all: 1}\nkeys: 3":                       {err: "only register, queue and the transactional workloads support this setting"},
		"workload: write-skew\nkeys: 2\nweights: {txn: 1}":                             {err: "does not support weights; set keys instead"},
		"workload: set\nweights: {add: 1, read-all: 1}\nclaims: {guarantees: [speed]}": {err: `unknown guarantee "speed"`},
		"": {err: "is empty; it should name a workload"},
		"# twice\n---\nworkload: write-skew\n---\nworkload: set": {err: "want a single YAML document"},
		"workload: bonk": {err: `unknown workload "bonk"`},
		"workload: register\nweights: {read: much}": {err: ".yaml:2:17: want a whole number"},
		"workload: register\nweights: [read]":       {err: ".yaml:2:"},
		"workload: [register]":                      {err: "want a string"},
		"workload: register\ncolour: [read]\n":      {err: ".yaml:2:1: unknown field"},
	} {
		path := filepath.Join(t.TempDir(), "mix.yaml")
		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
		got, _, err := Weighed(path)
		if got != want.workload || want.err == "" && err != nil || want.err != "" && (err == nil || !strings.Contains(err.Error(), want.err)) {
			t.Errorf("%q: %+v, %v; want %+v %s", text, got, err, want.workload, want.err)
		}
	}
}

// Of transactions, a file says how much contention there is.
func TestContention(t *testing.T) {
	for name, least := range map[string]int{"list-append": 1, "write-skew": 2, "txn-bank": 5} {
		path := filepath.Join(t.TempDir(), "hot.yaml")
		if err := os.WriteFile(path, []byte("workload: "+name+"\nkeys: 1\n"), 0o666); err != nil {
			t.Fatal(err)
		}
		workload, _, err := Weighed(path)
		if err != nil {
			t.Fatal(err)
		}
		if got := workload.Name(); got != name || workload.(*Transactions).keys() != least {
			t.Errorf("%s has %d keys, want %s with %d", got, workload.(*Transactions).keys(), name, least)
		}
	}
}
