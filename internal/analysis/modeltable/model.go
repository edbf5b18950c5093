// Package modeltable has one row for each built-in model of package checker. A row states what other code may assume about
// the model's histories and results. That code asks for such a property, and never for the model's name.
package modeltable

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A Model is one row. A user's model has only a Name, so each other field's zero value must assume nothing.
type Model struct {
	// Name is the one in results.
	Name string
	// Operations are those that the model understands. Nil means any.
	Operations []history.Kind
	// Data is what the operations work on, which decides the guarantees that a history can test.
	Data guarantee.Data
	// Losses says how lost updates are found.
	Losses Losses
	// Fresh says which part of a history no update before a certain time can have affected.
	Fresh Fresh
	// Counts are the figures that the model's results have. The others are zero without having been measured.
	Counts Counts
	// AnomaliesOf names another model, whose anomalies this one can show too.
	AnomaliesOf string

	// Linearizable means that a valid history is reported as keeping all guarantees about single operations.
	Linearizable bool
	// Versioned means that a read returns a version before its value.
	Versioned bool
	// Traceable means that each value that an operation returns was the input of an update.
	Traceable bool
	// Unordered means that elements may come out in any order.
	Unordered bool
	// ReadCycles means that operations may be transactions that see each other's updates.
	ReadCycles bool
	// OnlyDrivers means that the operations are runs of drivers, and show nothing of the data.
	OnlyDrivers bool
}

// Losses is a way to find lost updates.
type Losses int

// The ways to find lost updates. Package account can follow the reads of the last three.
const (
	// Opaque reads do not show which updates they contain. The model may still find losses itself.
	Opaque Losses = iota
	// Expiring data is meant to vanish, so the final reads say nothing about losses.
	Expiring
	// InVerdict means that the model's own verdict covers the final reads.
	InVerdict
	// Compared means that the final reads are compared with the acknowledged updates.
	Compared
	// ComparedWithBalances is like Compared, but needs the balances with which a bank started.
	ComparedWithBalances
)

// Fresh is the unit of data that a workload leaves behind as it goes on.
type Fresh int

// The units of fresh data.
const (
	NeverFresh      Fresh = iota
	FreshOperations       // no operation depends on an earlier one
	FreshKeys
	FreshElements
	FreshObjects // those that transactions name
	FreshRanges
)

// Counts is a set of figures.
type Counts uint

// The figures that only some models count.
const (
	StaleReads Counts = 1 << iota
	LostCommits
	// BySide means that both are also counted for each side of a partition.
	BySide
)

// Of returns the row of the built-in model with that name, or else the default row.
func Of(name string) *Model {
	for _, m := range All {
		if m.Name == name {
			return m
		}
	}
	return &Model{Name: name}
}

// Has reports whether the kind is one of the model's own operations.
func (m *Model) Has(kind history.Kind) bool { return slices.Contains(m.Operations, kind) }

// WorksOn reports whether the model's data is of one of the given sorts.
func (m *Model) WorksOn(data guarantee.Data) bool { return m.Data&data != 0 }

// Counted reports whether the model's results have a figure.
func (m *Model) Counted(figure Counts) bool { return m.Counts&figure != 0 }

// ShowsUpdates reports whether a history alone says which updates each read contains.
func (m *Model) ShowsUpdates() bool { return m.Losses == Compared || m.Losses == InVerdict }

// Refusal returns why the model's histories cannot test a guarantee, or "" if they can.
func (m *Model) Refusal(g guarantee.Rules) string {
	data := m.Data
	if m.Losses == Compared || m.Losses == ComparedWithBalances {
		data |= guarantee.Accounted
	}
	return g.Refusal(m.Name, data)
}
