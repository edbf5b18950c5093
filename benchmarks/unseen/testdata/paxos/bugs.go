package main

import "fmt"

// A bug selects one planted mistake. BUGS.md describes them.
type bug int

const (
	noBug bug = iota
	bugTornTail
	bugDroppedSuffix
	bugLazySync
	bugReusedCall
	bugRoundOnly
	bugEarlyRead
	bugAdmissionDedup
	bugOldPromise
	bugFirstValue
	bugTruncatedPromise
	bugRepeatedVote
	bugWallLease
	bugLimit
)

func (b bug) String() string {
	if b == noBug {
		return "none"
	}
	return fmt.Sprintf("b%d", int(b))
}

func parseBug(name string) (bug, error) {
	for b := range bugLimit {
		if b.String() == name {
			return b, nil
		}
	}
	return noBug, fmt.Errorf("unknown bug %q", name)
}
