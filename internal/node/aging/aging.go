// Package aging lets simulated trials start from the disks of a cluster that has already stored many writes.
//
// Servers take snapshots, rotate logs and compact only after thresholds that a short trial never reaches. An aging
// trial writes until its code coverage stops growing, notes where it grew, and saves the disks. It is deterministic, so a
// number of writes identifies the disks, and no run directory needs to contain them. It must have a process of its
// own, because a trial repeats only in a process that has run no other.
package aging

import (
	"errors"
	"time"
)

// KeyPrefix begins the keys of the aging trial, so that later trials do not use them.
const KeyPrefix = "old."

// ErrDone is the error with which an aging trial ends. Its history is not checked.
var ErrDone = errors.New("the cluster has been aged")

// ErrUnsupported is the error of a cluster that is not a [Cluster].
var ErrUnsupported = errors.New("aging needs nodes that are a Go package in simulation")

// A Cluster can save and load its nodes' disks.
type Cluster interface {
	// SaveDisks writes the data directories to a new directory, as the nodes would find them if all were killed now.
	SaveDisks(dir string) error
	// LoadDisks gives the nodes, which have not started, the saved directories. It returns when the clocks have
	// passed the time at which they were saved.
	LoadDisks(dir string) error
	// CodeReached returns a number that grows with the nodes' code coverage.
	CodeReached() int
}

// A Plan is the part that a trial has in aging. In the zero Plan it has none.
type Plan struct {
	// Disks is the directory of the saved disks from which the trial starts. The aging trial creates StartsFile there
	// instead, and a subdirectory that it names after its number of writes.
	Disks string `json:"disks,omitempty"`
	// Ages makes it the aging trial. If Until is positive, that ends after exactly that many writes.
	Ages  bool `json:"ages,omitempty"`
	Until int  `json:"until,omitempty"`
}

// Pause is the idle time after each step, in which servers run their periodic tasks.
const Pause = 15 * time.Second

// StartsFile has a list of [Start] in JSON. It lasts only as long as the process that has asked for the aging.
const StartsFile = "starts.json"
