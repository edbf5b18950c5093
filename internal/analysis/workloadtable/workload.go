// Package workloadtable has one row for each built-in workload. A row states what other code may assume about the workload.
// That code asks for such a property, and never for the workload's name. Package workloads has the implementations.
//
// Rows are found by name, so a workload file or a type that embeds a built-in workload shares its row.
package workloadtable

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Workload is one row.
type Workload struct {
	// Name is the one that --workload takes.
	Name string
	// Does and Detects describe it in lists.
	Does, Detects string
	// Model has its operations, its rules for losses, and the guarantees that it can test.
	Model *modeltable.Model
	// Load is what makes its operations.
	Load Load

	// Optional are the operations that it sends only if the system has them, and Removal is the one that deletes data.
	Optional []history.Kind
	Removal  history.Kind
	// AlwaysDeletes means that it chooses its own share of deletes, unless the trial has one.
	AlwaysDeletes bool
	// FinalRead is an operation that only its final reads send, so that its samples lack it.
	FinalRead history.Kind
	// Payloads means that a system only stores and returns its values, so that they can have any size.
	Payloads bool
	// OptIn means that a client program gets its requests only if the target file lists the workload. Programs that
	// are older than it do not know them.
	OptIn bool
	// Instead is a similar workload to suggest if a client lacks this one, and InsteadFor says what that one is for.
	Instead    *Workload
	InsteadFor string

	// Heartbeat is the data on which observers work.
	Heartbeat Heartbeat
	// Healthy says when the healthy phase can begin.
	Healthy Healthy
	// Hunt is its place in hunts.
	Hunt Hunt
}

// Load is a source of operations.
type Load int

// The sources of operations.
const (
	ByClients Load = iota
	ByDrivers
	Unloaded
)

// Heartbeat says on which data observers can read and update without disturbing a workload.
type Heartbeat int

// The kinds of data for observers.
const (
	// NoHeartbeat means that no operation is harmless, as with queues and locks.
	NoHeartbeat Heartbeat = iota
	// SharedData is read by the workload's own final reads.
	SharedData
	// OwnKeys means that the observers of each node have a key, which the final reads may not cover.
	OwnKeys
	// AnyKey is like OwnKeys, and any key of the workload can be read and written again.
	AnyKey
)

// Healthy is what must happen after the recovery before a workload's operations show a healthy system.
type Healthy int

// The conditions of the healthy phase.
const (
	// OnRequest means that there is such a phase only if the workload can be asked to retire its keys.
	OnRequest Healthy = iota
	// OnceAgreed means that it moves to fresh data by itself, and its reads show when the nodes agree.
	OnceAgreed
	// AfterWait means that it moves to fresh data by itself, but has no reads that could be compared.
	AfterWait
)

// Hunt is the place of a workload in hunts.
type Hunt struct {
	// Weight is its share of the seeds. It is larger for workloads whose checkers detect more.
	Weight int
	// Rank orders the workloads, from 1. A target's default is the first that it supports.
	Rank int
	// Duplicates is its weight in seeds that make a system apply an update twice. It is 0 if that would not show.
	Duplicates int
	// Deletes is its weight in seeds that delete.
	Deletes int
	// ManyClients means that its checker stays fast with many concurrent operations.
	ManyClients bool
	// Ages means that its client can age a cluster.
	Ages bool
	// ReadsEverything means that reads return all data, so that traffic grows with the square of the volume.
	ReadsEverything bool
	// KeepsLosses means that no later update can hide a lost one.
	KeepsLosses bool
}

// customWeight gives a user's workload about the share of the best built-in ones.
const customWeight = 20

// Of returns the row of the built-in workload with that name, or else the default row.
func Of(name string) *Workload {
	for _, rows := range [][]*Workload{All, {Drivers, None}} {
		if i := slices.IndexFunc(rows, func(w *Workload) bool { return w.Name == name }); i >= 0 {
			return rows[i]
		}
	}
	return &Workload{Name: name, Model: &modeltable.Model{Name: name}, Hunt: Hunt{Weight: customWeight}}
}

// Names returns the names of those of All that have a property.
func Names(has func(*Workload) bool) []string {
	return xslices.FilterMap(All, func(w *Workload) (string, bool) { return w.Name, has(w) })
}

// HasClients reports whether the workload's operations are requests of clients.
func (w *Workload) HasClients() bool { return w.Load == ByClients }

// HasRegisters reports whether its clients can read and write any key.
func (w *Workload) HasRegisters() bool { return w.Model.Has(history.Write) }
