// Package assertions finds always and sometimes assertions in the nodes' logs. Package
// harness/assert documents the format. It also reads the assertions of the Antithesis SDKs.
package assertions

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/harness/assert"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

const (
	// maxNames bounds the assertions of a run. One failed always is recorded beyond it.
	maxNames  = 1000
	maxLine   = 64 << 10 // bytes of a line that are searched at a time
	maxText   = 500      // bytes of a name or of details that are kept
	maxErrors = 3
)

var (
	marker = []byte(assert.Marker + " ")
	format = regexp.MustCompile(assert.Marker + ` +(always|sometimes) +(?i:(true|false)) +\[([^\]]+)\](.*)`)
)

type key struct {
	kind history.AssertionKind
	name string
}

// A Tally sums up the assertions in the logs that it has scanned.
type Tally struct {
	patterns map[string]*regexp.Regexp // of the sometimes assertions that have not matched yet
	found    map[key]*history.Assertion
	failed   bool // whether found has a failed always
	errors   []string
	secrets  *secrets.Set
	scanning sync.Mutex // held by a Stream
}

// NewTally returns a Tally with the declared sometimes assertions. Each holds once a line
// matches its pattern, which may be nil.
func NewTally(sometimes map[string]*regexp.Regexp, masked *secrets.Set) *Tally {
	t := &Tally{patterns: map[string]*regexp.Regexp{}, found: map[key]*history.Assertion{}, secrets: masked}
	for name, pattern := range sometimes {
		t.found[key{history.Sometimes, name}] = &history.Assertion{Kind: history.Sometimes, Name: name}
		if pattern != nil {
			t.patterns[name] = pattern
		}
	}
	return t
}

// Scan reads one log of a node.
func (t *Tally) Scan(node string, log io.Reader) error {
	stream := Stream{Tally: t, Node: node}
	_, err := io.Copy(&stream, log)
	stream.Flush()
	return err
}

func (t *Tally) scanLine(node string, line []byte, complete bool) {
	t.scanning.Lock()
	defer t.scanning.Unlock()
	for name, pattern := range t.patterns {
		if pattern.Match(line) {
			t.found[key{history.Sometimes, name}].Held++
			delete(t.patterns, name)
		}
	}
	if !bytes.Contains(line, marker) {
		return
	}
	match := format.FindStringSubmatch(string(line))
	if match == nil {
		// A node may be killed while it writes a line, which the world's own mark then completes.
		if _, mark := logs.CutMark(string(line), node); complete && mark == "" {
			t.AddError(fmt.Sprintf("%s logged %.200q (want %s always|sometimes true|false [NAME] DETAILS)", node, t.secrets.Mask(string(line)), assert.Marker))
		}
		return
	}
	name, details := t.secrets.Mask(match[3]), t.secrets.Mask(match[4])
	t.add(node, key{history.AssertionKind(match[1]), clip(name)}, strings.EqualFold(match[2], "true"), clip(details))
}

// add counts one evaluation, and returns the assertion unless there are too many.
func (t *Tally) add(node string, k key, holds bool, details string) *history.Assertion {
	violation := k.kind == history.Always && !holds
	a := t.found[k]
	if a == nil {
		if len(t.found) >= maxNames && (t.failed || !violation) {
			t.AddError(fmt.Sprintf("there are more than %d names; put variable text after the brackets", maxNames))
			return nil
		}
		a = &history.Assertion{Kind: k.kind, Name: k.name}
		t.found[k] = a
	}
	if holds {
		a.Held++
	} else {
		a.Failed++
		if violation && a.Failed == 1 {
			a.Node, a.Details, t.failed = node, details, true
		}
		if violation && node != a.Node && !slices.Contains(a.OtherNodes, node) {
			a.OtherNodes = append(a.OtherNodes, node)
		}
	}
	return a
}

// AddError records a reason why assertions may have been missed.
func (t *Tally) AddError(reason string) {
	if len(t.errors) < maxErrors && !slices.Contains(t.errors, reason) {
		t.errors = append(t.errors, reason)
	}
}

// Failed reports whether an always assertion has failed so far. Streams may be written meanwhile.
func (t *Tally) Failed() bool {
	t.scanning.Lock()
	defer t.scanning.Unlock()
	return t.failed
}

// Result returns the assertions, ordered by kind and name, and the reasons why some may be missing.
func (t *Tally) Result() (all []history.Assertion, reasons []string) {
	for _, a := range t.found {
		all = append(all, *a)
	}
	slices.SortFunc(all, func(a, b history.Assertion) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return all, t.errors
}

func clip(text string) string {
	text = strings.TrimSpace(text)
	return strings.ToValidUTF8(text[:min(len(text), maxText)], "")
}
