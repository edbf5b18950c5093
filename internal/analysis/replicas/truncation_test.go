package replicas

import (
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
)

func TestCommitTruncated(t *testing.T) {
	const both = "append 1 1 a, append 1 2 b"
	for name, test := range map[string]struct {
		logs []string
		want bool
	}{
		"committed on the same node":      {[]string{both + ", commit 1 2, truncate 1 2, append 1 2 b"}, true},
		"committed on a later-read node":  {[]string{both + ", truncate 1 2, append 1 2 b", both + ", commit 1 2"}, true},
		"earliest term counts":            {[]string{both + ", commit 5 2", both + ", commit 1 2", both + ", truncate 2 1"}, true},
		"overwritten":                     {[]string{both + ", commit 1 2", both + ", append 2 2 c"}, true},
		"uncommitted":                     {[]string{both + ", commit 1 1", both + ", truncate 2 2"}, false},
		"committed afterwards (figure 8)": {[]string{both + ", append 3 3 d, commit 3 3", both + ", truncate 2 2, append 2 2 c, truncate 3 2, append 1 2 b"}, false},
		"compacted":                       {[]string{both + ", commit 1 2, snapshot 1 2, truncate 1 1"}, false},
		"replaced by a snapshot":          {[]string{both + ", commit 1 2", both + ", snapshot 2 9, truncate 2 1"}, false},
		"lost with the power":             {[]string{both + ", commit 1 2, start 1 0, append 1 1 a"}, false},
		"without a term":                  {[]string{both + ", commit 1 2, truncate 0 2"}, false},
	} {
		_, violations := Judge(runOf(t, test.logs...))
		if got := slices.ContainsFunc(violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.CommitTruncated }); got != test.want {
			t.Errorf("%s: got %v, want a violation: %t", name, violations, test.want)
		}
	}
}
