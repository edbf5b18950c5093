package fromfile

import (
	"errors"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/workloads"
)

// requirePromise returns an error if the file says only that the system is AP. It would be checked for
// linearizability, which an AP system gives up.
func (f *file) requirePromise() error {
	c := f.Claims
	if !strings.EqualFold(c.CAP, "AP") || len(c.Expect)+len(c.Guarantees)+len(c.Allow)+len(c.Forbid) > 0 || c.Available != "" {
		return nil
	}
	if workload := f.Trial.defaults(filepath.Dir(f.path)).Workload; Names(workload) {
		if _, claim, err := workloads.Weighed(workload); err != nil || claim != nil {
			return nil // The workload's claim replaces the file's, and a trial reports the error.
		}
	}
	return errors.New(`claims: cap: AP does not say what to check. What does the system promise? Beside cap, add its guarantees, ` +
		`such as "guarantees: [converges]", or the anomalies that it may show, such as "expect: [stale read, lost commit]" ` +
		`(see "rashomon list anomalies"); to check for linearizability, add "guarantees: [linearizable]"`)
}
