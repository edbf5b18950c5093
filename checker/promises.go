package checker

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/internal/guarantees/weaker"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Promise is something that the user wrote, or a default that they did not switch off, and what a run showed of it.
type Promise struct {
	// Name is a guarantee as the claim spells it, "no" and a forbidden anomaly, or a clause such as
	// "acknowledged updates are kept".
	Name   string        `json:"name"`
	Status PromiseStatus `json:"status"`
	// Named means that the claim names it, as a guarantee or as a forbidden anomaly.
	Named bool `json:"named,omitempty"`
	// Family is set if the promise is that faults of this family happen.
	Family string `json:"family,omitempty"`
	// Required means that the command passes only if it held. The others are facts: a default that the run could not
	// test, a bound that the run's timing ruled out, or a known finding.
	Required bool `json:"required"`
	// Unexercised means that it was not checked because nothing in this run could have broken it. Another trial of the
	// command can make up for that.
	Unexercised bool `json:"unexercised,omitempty"`
	// FixedTiming means that it is not required only because the trial was given a timing that is too short for it.
	FixedTiming bool `json:"fixed_timing,omitempty"`
	// Evidence counts what could have broken a promise that held. Unit is a noun for that, such as "update".
	Evidence int    `json:"evidence,omitempty"`
	Unit     string `json:"unit,omitempty"`
	// Detail says what broke it, why it was not checked, or by what margin it held.
	Detail string `json:"detail,omitempty"`
	// BrokenBy has the titles of the Result's Violations that broke it. A guarantee has its own witness instead.
	BrokenBy []string `json:"broken_by,omitempty"`
}

// A PromiseStatus is what a run showed of a promise.
type PromiseStatus string

// The statuses of a promise.
const (
	Held       PromiseStatus = "held"
	Broken     PromiseStatus = "broken"
	NotChecked PromiseStatus = "not checked"
)

// Promises are all the promises of a run, or their totals over the trials of a command.
type Promises []Promise

// Conformance is the verdict of every command. It is NotAsClaimed if a required promise is broken, and AsClaimed if
// there are promises and all the required ones held. Otherwise it is Undecided.
func (promises Promises) Conformance() Conformance {
	verdict := AsClaimed
	if len(promises) == 0 {
		verdict = Undecided
	}
	for _, p := range promises {
		switch {
		case !p.Required || p.Status == Held:
		case p.Status == Broken:
			return NotAsClaimed
		default:
			verdict = Undecided
		}
	}
	return verdict
}

// find returns the promise with the name, or nil.
func (promises Promises) find(name string) *Promise {
	if i := slices.IndexFunc(promises, func(p Promise) bool { return p.Name == name }); i >= 0 {
		return &promises[i]
	}
	return nil
}

// required returns the required promises that have the status.
func (promises Promises) required(status PromiseStatus) Promises {
	return slices.DeleteFunc(slices.Clone(promises), func(p Promise) bool { return !p.Required || p.Status != status })
}

// pending returns a default promise that is not checked yet. The first call of doubt or lacks that has a reason
// decides it, and otherwise hold does.
func pending(name string) Promise { return Promise{Name: name, Status: NotChecked, Required: true} }

// pendingNamed is like pending for a promise that the claim names.
func pendingNamed(name string) Promise {
	p := pending(name)
	p.Named = true
	return p
}

// counted returns a default promise that holds if there is evidence for it, and no reason to doubt it.
func counted(name string, evidence int, unit, doubt string) Promise {
	p := pending(name)
	p.doubt(doubt)
	p.hold(evidence, unit)
	return p
}

func (p *Promise) isPending() bool { return p.Status == NotChecked && p.Detail == "" }

// hold marks a pending promise as held, if something could have broken it.
func (p *Promise) hold(evidence int, unit string) {
	if evidence == 0 {
		p.lacks(weaker.NoOccasion)
	} else if p.isPending() {
		p.Status, p.Evidence, p.Unit = Held, evidence, unit
	}
}

// doubt says why the run may have broken a promise that is pending or held, unless the reason is empty.
func (p *Promise) doubt(reason string) {
	if reason != "" && (p.isPending() || p.Status == Held) {
		p.Status, p.Detail, p.Evidence, p.Unit = NotChecked, reason, 0, ""
	}
}

// lacks is like doubt, for a reason why nothing in the run could have broken the promise. What the user wrote stays
// required, and a default becomes a fact.
func (p *Promise) lacks(reason string) {
	if reason != "" && (p.isPending() || p.Status == Held) {
		p.doubt(reason)
		p.Unexercised = true
		p.Required = p.Named
	}
}

// refute marks the promise as broken by violations with these titles, in addition to any earlier ones.
func (p *Promise) refute(titles ...string) {
	titles = xslices.Distinct(slices.Concat(p.BrokenBy, titles))
	*p = Promise{Name: p.Name, Status: Broken, Named: p.Named, Required: true, Detail: strings.Join(titles, ", "), BrokenBy: titles}
}
