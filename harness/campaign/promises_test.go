package campaign

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/claims"
)

func runWith(promises ...checker.Promise) Run {
	result := checker.Result{Verdict: checker.Valid, Promises: checker.Promises{{Name: claims.Consistent, Status: checker.Held, Required: true}}}
	for _, p := range promises {
		result.Promises = append(result.Promises, p)
		if p.Named && p.Status == checker.NotChecked {
			result.NotTested = append(result.NotTested, counts.Untested{Text: "unchecked", Feature: p.Name})
		}
	}
	result.AsClaimed = result.Promises.Conformance()
	return NewRun(result, history.Manifest{})
}

func TestACellAddsUpEvidence(t *testing.T) {
	converges := checker.Promise{Name: "converges", Status: checker.Held, Named: true, Required: true}
	held := runWith(converges)
	vacuous := runWith(converges, checker.Promise{Name: claims.TestedEnough, Status: checker.NotChecked, Required: true})
	oneNode := runWith(checker.Promise{Name: "converges", Status: checker.NotChecked, Named: true, Required: true, Unexercised: true})
	outOfTime := runWith(checker.Promise{Name: "converges", Status: checker.NotChecked, Named: true, Required: true})
	waived := runWith(checker.Promise{Name: "add wins", Status: checker.NotChecked, Named: true, Unexercised: true})
	elsewhere := held
	elsewhere.Cell.Target = "other"
	for name, c := range map[string]struct {
		runs      []Run
		undecided int
		caveats   string
	}{
		"another trial makes up for it": {[]Run{oneNode, held, oneNode}, 0, ""},
		"another cell does not":         {[]Run{oneNode, elsewhere}, 1, "unchecked (converges)"},
		"a vacuous trial does not":      {[]Run{oneNode, vacuous}, 2, "unchecked (converges)"},
		"a violation may be hidden":     {[]Run{held, outOfTime}, 1, ""},
		"claimed for one workload":      {[]Run{held, waived}, 0, "unchecked (add wins)"},
	} {
		got := Sum(c.runs, nil)[0]
		if got.Undecided != c.undecided || got.NotTested.String() != c.caveats || (got.Worst.AsClaimed == checker.AsClaimed) != (c.undecided == 0) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestEarlierDatabasesGainPromises(t *testing.T) {
	for version := 1; version < form; version++ {
		d, err := open(t.TempDir(), "rwc", "synchronous(0)", func(d *Database) error {
			_, err := d.db.Exec(schema + `INSERT INTO cell VALUES (1, '', '', '', '', '');
				INSERT INTO run VALUES ('old', 1, 1, 1, 1, 'valid', 'as claimed', '', 0, '', '', '', '', '');` +
				strings.Join(migrations[1:version], "") + fmt.Sprintf("PRAGMA user_version = %d", version))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		old, err := d.Runs(Filter{})
		if err != nil || len(old) != 1 {
			t.Fatalf("version %d: got %v, %v", version, old, err)
		}
		added := runWith()
		added.Started = old[0].Started.Add(1)
		recordErr := d.Record(added)
		got, err := d.Runs(Filter{})
		err = errors.Join(recordErr, err, d.Close())
		if diff := cmp.Diff(got, []Run{added, old[0]}); err != nil || diff != "" {
			t.Errorf("version %d: %v\n%s", version, err, diff)
		}
	}
}
