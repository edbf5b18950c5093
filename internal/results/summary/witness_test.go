package summary

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAReadShowsAnElementAsOftenAsItHasIt(t *testing.T) {
	read := history.Operation{Kind: history.ReadAll, Key: "jobs", Output: history.Ints(7, 5, 8, 7), Outcome: history.OK}
	if got, want := Call(read, []int64{7, 8, 9}), "read-all(jobs) with 7, 7, 8 without 9"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
