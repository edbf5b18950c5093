package load_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/jepsen"
	"github.com/rashomon-io/rashomon/harness/history/load"
)

func TestModelOfStoreDirectory(t *testing.T) {
	const counter = "0\t:invoke\t:add\t2\n0\t:ok\t:add\t2\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t2\n"
	for _, test := range []struct{ dir, asked, want string }{
		{"store/g-counter/20260101", "", "g-counter"},
		{"store/pn-counter/20260101", "", "pn-counter"},
		{"store/g-counter/20260101", "counter", "counter"},
		{"store/g-set/20260101", "", "counter"},
		{"other/g-counter/20260101", "", "counter"},
	} {
		root := t.TempDir()
		dir, latest := filepath.Join(root, test.dir), filepath.Join(root, "latest")
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "history.txt"), []byte(counter), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(dir, latest); err != nil {
			t.Fatal(err)
		}
		got, err := load.Path(latest, load.Options{Jepsen: jepsen.Options{Model: test.asked}})
		if err != nil || got.Run.Manifest.Workload != test.want || got.Import.Model != test.want {
			t.Errorf("%+v: got %+v, %v", test, got.Import, err)
		}
	}
}

func TestModelAliases(t *testing.T) {
	const text = "{:process 0, :type :ok, :f :txn, :value [[:w 1 1]]}\n"
	for name, claim := range map[string][]string{"rw-register": nil, "long-fork": {history.SnapshotIsolation}} {
		got, err := load.Read(strings.NewReader(text), name, load.Options{Jepsen: jepsen.Options{Model: name}})
		if err != nil || got.Import.Model != "transactions" || !slices.Equal(got.Run.Manifest.Claim.Guarantees, claim) {
			t.Errorf("%s: got %+v, %v", name, got.Run, err)
		}
	}
}
