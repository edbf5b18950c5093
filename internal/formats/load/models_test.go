package load_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
	"github.com/rashomon-io/rashomon/internal/formats/load"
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

func TestStoreWithMissingPolls(t *testing.T) {
	const text = "0\t:invoke\t:poll\t[[:poll]]\n0\t:ok\t:poll\t[[:poll {1 [[0 7]]}]]\n"
	for result, wantText := range map[string]bool{"[:poll]": true, "[:poll {}]": false} {
		dir := t.TempDir()
		edn := "{:process 0, :type :invoke, :f :poll, :value [[:poll]]}\n{:process 0, :type :ok, :f :poll, :value [" + result + "]}\n"
		for name, content := range map[string]string{"history.edn": edn, "history.txt": text} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		got, err := load.Path(dir, load.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if output := got.Run.History.Operations[0].Output.String(); (output == "[[[1,0,7]]]") != wantText {
			t.Errorf("%s: the poll returned %s", result, output)
		}
	}
}
