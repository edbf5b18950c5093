package campaign

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
)

func runWith(promises ...checker.Promise) Run {
	result := checker.Result{Verdict: checker.Valid, Promises: checker.Promises{{Name: claims.Consistent, Status: checker.Held, Required: true}}}
	result.Promises = append(result.Promises, promises...)
	result.AsClaimed = result.Promises.Conformance()
	return NewRun(result, history.Manifest{})
}

func TestACellAddsUpEvidence(t *testing.T) {
	converges := checker.Promise{Name: "converges", Status: checker.Held, Named: true, Required: true}
	held := runWith(converges)
	vacuous := runWith(converges, checker.Promise{Name: claims.TestedEnough, Status: checker.NotChecked, Required: true})
	oneNode := runWith(checker.Promise{Name: "converges", Status: checker.NotChecked, Named: true, Required: true, Unexercised: true})
	outOfTime := runWith(checker.Promise{Name: "converges", Status: checker.NotChecked, Named: true, Required: true})
	ruledOut := runWith(checker.Promise{Name: "add wins", Status: checker.NotChecked, Named: true, Unexercised: true})
	elsewhere := held
	elsewhere.Cell.Target = "other"
	otherWorkload := held
	otherWorkload.Cell.Workload = "set"
	for name, c := range map[string]struct {
		runs      []Run
		undecided int
	}{
		"another trial makes up for it": {[]Run{oneNode, held, oneNode}, 0},
		"so does another cell":          {[]Run{oneNode, otherWorkload}, 0},
		"another target does not":       {[]Run{oneNode, elsewhere}, 1},
		"a vacuous trial does not":      {[]Run{oneNode, vacuous}, 2},
		"a violation may be hidden":     {[]Run{held, outOfTime}, 1},
		"ruled out by the timing":       {[]Run{held, ruledOut}, 0},
	} {
		got := Sum(c.runs, nil)[0]
		if got.Undecided != c.undecided || (got.Worst.AsClaimed == checker.AsClaimed) != (c.undecided == 0) {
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
