package reported

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// TestTable checks that bugs.tsv lists exactly the proven bugs, and that their names decide their halves.
func TestTable(t *testing.T) {
	table, err := os.ReadFile("bugs.tsv")
	if err != nil {
		t.Fatal(err)
	}
	services := map[string][]string{}
	for _, p := range proofs {
		service := strings.TrimPrefix(p.system.Package, "./")
		services[service] = append(services[service], p.bug)
	}
	rows := strings.Split(strings.TrimSpace(string(table)), "\n")[1:]
	if len(rows) != len(proofs) {
		t.Errorf("bugs.tsv has %d rows for %d proofs", len(rows), len(proofs))
	}
	for _, row := range rows {
		columns := strings.Split(row, "\t")
		if len(columns) != 6 {
			t.Fatalf("the row %q does not have six columns", row)
		}
		name, service, target, half := columns[0], columns[1], columns[2], columns[4]
		position, proven := slices.BinarySearch(slices.Sorted(slices.Values(services[service])), name)
		if !proven {
			t.Errorf("%s has no proof", name)
		}
		if want := []string{"develop", "held-out"}[position%2]; half != want {
			t.Errorf("%s is in the half %s, want %s", name, half, want)
		}
		if want := service + "/target.yaml:bug=" + name; target != want {
			t.Errorf("%s has the target %s, want %s", name, target, want)
		}
		if file, err := os.ReadFile(service + "/target.yaml"); err != nil || !strings.Contains(string(file), "- "+name+"\n") {
			t.Errorf("the target file of %s lacks the option %s (%v)", service, name, err)
		}
	}
}
