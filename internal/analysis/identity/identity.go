// Package identity names a finding in a way that survives unrelated edits of the system, so that a team can accept it.
//
// A crash, a forbidden log line or an assertion is named by its function and message, as in "node crashed after restart
// in main.load: unexpected EOF". Any other violation is named by the kinds of events that it needs, as in "stale read
// after clock and partition", or else is a "stale read of unknown cause".
package identity

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

// An ID identifies a finding.
type ID struct {
	Anomaly string
	// Needs are the kinds of events that precede the finding. If the ID has a signature, they only guide hunts.
	Needs []Kind
	// Unexplained means that events preceded the finding, but nothing shows which it needs.
	Unexplained bool
	// Function and Message are the signature. Either may be empty.
	Function, Message string
}

// Broken and a guarantee are the anomaly of a violation of that guarantee.
const Broken = "broken: "

const withoutFaults, ofUnknownCause = " without faults", " of unknown cause"

// HasSignature reports whether the ID has a function or a message.
func (id ID) HasSignature() bool { return id.Function+id.Message != "" }

func (id ID) String() string {
	text := id.Anomaly
	if len(id.Needs) > 0 {
		text += " after " + Join(id.Needs, " and ")
	} else if id.Unexplained {
		text += ofUnknownCause
	} else if !id.HasSignature() {
		text += withoutFaults
	}
	if id.Function != "" {
		text += " in " + id.Function
	}
	if id.Message != "" {
		text += ": " + id.Message
	}
	return text
}

var kindName = regexp.MustCompile(`^[a-z][a-z0-9-]*$`)

// Parse is the inverse of [ID.String].
func Parse(text string) (id ID, err error) {
	text = strings.Join(strings.Fields(text), " ")
	text, ofGuarantee := strings.CutPrefix(text, Broken)
	text, id.Message, _ = strings.Cut(text, ": ")
	text, id.Function, _ = strings.Cut(text, " in ")
	text, needs, hasNeeds := strings.Cut(text, " after ")
	text, needsNone := strings.CutSuffix(text, withoutFaults)
	text, id.Unexplained = strings.CutSuffix(text, ofUnknownCause)
	id.Anomaly = text
	if ofGuarantee {
		id.Anomaly = Broken + text
	}
	if !hasNeeds && !needsNone && !id.Unexplained && !id.HasSignature() {
		return id, errors.New(`copy the whole "finding" row of a failure; to accept every violation of one class, allow that anomaly instead`)
	}
	if !hasNeeds {
		return id, nil
	}
	for name := range strings.SplitSeq(needs, " and ") {
		if !kindName.MatchString(string(Kind(name).General())) {
			return id, fmt.Errorf(`%q is no kind of event; want names such as "restart" or "clock and partition"`, name)
		}
		id.Needs = append(id.Needs, KindOf(name))
	}
	return id, nil
}

// Signature returns the text of an ID without its needs. Two findings are the same if their signatures are.
func Signature(text string) string {
	id, err := Parse(text)
	if err != nil {
		return text
	}
	id.Needs, id.Unexplained = nil, false
	return id.String()
}

// Covers reports whether a found ID has the anomaly and the signature of this one. A star in this one stands for any
// text, and so does a missing function or message.
func (id ID) Covers(found ID) bool {
	return id.Anomaly == found.Anomaly && matches(id.Function, found.Function) && matches(id.Message, found.Message)
}

func matches(pattern, text string) bool {
	matched, _ := regexp.MatchString("^"+strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*")+"$", text) // Invalid UTF-8 matches nothing.
	return matched || pattern == ""
}

// A Known is a finding that a claim accepts.
type Known struct {
	ID
	Text, Reason string // as the user wrote them
}

// KnownOf returns the valid entries of claim.Known, in a fixed order, and an error for the others.
func KnownOf(claim history.Claim) (known []Known, err error) {
	for _, text := range slices.Sorted(maps.Keys(claim.Known)) {
		id, invalid := Parse(text)
		if invalid == nil && strings.TrimSpace(claim.Known[text]) == "" {
			invalid = errors.New("it needs a reason, such as a link to the bug")
		}
		if invalid != nil {
			err = errors.Join(err, fmt.Errorf("invalid known finding %q: %w", text, invalid))
			continue
		}
		known = append(known, Known{id, text, claim.Known[text]})
	}
	return known, err
}
