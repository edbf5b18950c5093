package reported

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
)

var (
	halves   = []string{"develop", "held-out"}
	services = []string{"hashikv", "etcdkv", "gossipkv"}
)

// A row is a bug of bugs.tsv.
type row struct {
	name, service, target, half string
	symptoms, causes            []string
	// release says whether 23094fd4 finds it.
	release string
}

func readTable(tb testing.TB) (rows []row) {
	tb.Helper()
	table, err := os.ReadFile("bugs.tsv")
	if err != nil {
		tb.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(table)), "\n")
	header := strings.Split(lines[0], "\t")
	for _, line := range lines[1:] {
		cells := strings.Split(line, "\t")
		if len(cells) != len(header) {
			tb.Fatalf("the row %q does not have %d columns", line, len(header))
		}
		cell := func(column string) string { return cells[slices.Index(header, column)] }
		rows = append(rows, row{
			name: cell("name"), service: cell("service"), target: cell("target"), half: cell("half"),
			symptoms: strings.Split(cell("symptom"), "|"), causes: strings.Split(cell("cause"), "|"),
			release: cell("23094fd4"),
		})
	}
	return rows
}

// wrongData is the symptom that stands for all anomalies in the answers to clients. Which of those a bug causes
// depends on the workload and on what was read next.
const wrongData = "wrong data"

// ofNodes are the other anomalies that these servers can show.
var ofNodes = []anomaly.Name{
	anomaly.NoRecovery, anomaly.NoProgress, anomaly.NodeCrashed, anomaly.NoRestart,
	anomaly.LogPattern, anomaly.MessageStorm, anomaly.ElectionSafety, anomaly.TermWentBack,
}

// hasSymptom reports whether a hunt's finding is one that this bug causes.
func (r row) hasSymptom(title, sentence string) bool {
	isOfNodes := slices.ContainsFunc(ofNodes, func(name anomaly.Name) bool { return strings.HasPrefix(title, string(name)) })
	if !isOfNodes {
		return slices.Contains(r.symptoms, wrongData)
	}
	return slices.ContainsFunc(r.symptoms, func(text string) bool { return strings.Contains(title+": "+sentence, text) })
}

func TestAnotherFailureIsNoSymptom(t *testing.T) {
	crashes, loses := row{symptoms: []string{"log not found"}}, row{symptoms: []string{wrongData}}
	for _, test := range []struct {
		bug             row
		title, sentence string
		want            bool
	}{
		{crashes, "no restart", "its log ends with: panic: log not found", true},
		{crashes, "no restart", "its log ends with: panic: index out of range", false},
		{crashes, "stale read", "n1 read 1", false},
		{loses, "stale read", "n1 read 1", true},
		{loses, "node crashed", "n1 crashed", false},
	} {
		if got := test.bug.hasSymptom(test.title, test.sentence); got != test.want {
			t.Errorf("%s: %s fits %q: %v, want %v", test.title, test.sentence, test.bug.symptoms, got, test.want)
		}
	}
}

// TestTable checks that bugs.tsv lists exactly the proven bugs.
func TestTable(t *testing.T) {
	rows := readTable(t)
	if len(rows) != len(proofs) {
		t.Errorf("bugs.tsv has %d rows for %d proofs", len(rows), len(proofs))
	}
	for _, r := range rows {
		if !slices.ContainsFunc(proofs, func(p proof) bool { return p.bug == r.name && p.system.Package == "./"+r.service }) {
			t.Errorf("%s has no proof", r.name)
		}
		if slices.ContainsFunc(r.causes, func(name string) bool { return causePatterns[name] == "" }) {
			t.Errorf("%s has an unknown cause among %q", r.name, r.causes)
		}
		if !slices.Contains(halves, r.half) {
			t.Errorf("%s is in the unknown half %q", r.name, r.half)
		}
		if want := r.service + "/target.yaml:bug=" + r.name; r.target != want {
			t.Errorf("%s has the target %s, want %s", r.name, r.target, want)
		}
		if file, err := os.ReadFile(r.service + "/target.yaml"); err != nil || !strings.Contains(string(file), "- "+r.name+"\n") {
			t.Errorf("the target file of %s lacks the option %s (%v)", r.service, r.name, err)
		}
	}
}

func TestHalvesAreEven(t *testing.T) {
	const want = 6
	counts := map[[2]string]int{}
	for _, r := range readTable(t) {
		counts[[2]string{r.half, r.release}]++
	}
	for _, half := range halves {
		for _, outcome := range []string{"found", "missed"} {
			if got := counts[[2]string{half, outcome}]; got != want {
				t.Errorf("%s has %d bugs that 23094fd4 has %s, want %d", half, got, outcome, want)
			}
		}
	}
}
