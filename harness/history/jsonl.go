package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// Version is of the run directory's layout and of every file in it.
const Version = fileversion.Run

// ReadHistory reads the form described in the package comment. An operation
// without a completion becomes Info, with Complete the last time in the file.
// A file that was cut off is accepted, see History.Torn; anything else that is
// not as described is an error that names the line.
func ReadHistory(r io.Reader) (History, error) { return ReadOptions{}.ReadHistory(r) }

// readHistory keeps the operations in packed, unless that is nil.
func (o ReadOptions) readHistory(r io.Reader, packed *Packed) (History, error) {
	lines := newLines(r)
	version, err := readHeader(lines)
	if err != nil {
		return History{}, err
	}
	pairs := pairing{packed: packed, version: version}
	torn, err := parseAll(lines, func() func([]byte, *record) error { return new(scanner).parse }, o.limited(&pairs))
	if err != nil {
		return History{}, err
	}
	if torn == "" && !pairs.ended {
		torn = fmt.Sprintf("the history ends after line %d without an end line", lines.number)
	}
	if torn != "" {
		torn = fmt.Sprintf("%s (the harness may have been killed, or the disk was full); read the %d events before that point", torn, pairs.events)
	}
	if packed != nil {
		return History{Packed: packed, Torn: torn}, packed.finish(pairs.now)
	}
	return History{Operations: pairs.finish(), Torn: torn}, nil
}

// ReadEvents reads nemesis.jsonl and orders it by Time. A last line that was
// cut off is left out: the history beside it is torn too, and says so.
func ReadEvents(r io.Reader) ([]Event, error) {
	var events []Event
	decodeEvent := func(line []byte, e *Event) error { return decode(line, e) }
	_, err := parseAll(newLines(r), func() func([]byte, *Event) error { return decodeEvent }, func(e *Event) error {
		switch e.Type {
		case PhaseBegins, Inject, Heal, Skip, Trouble, Stop, Crash, Logged, Unserved, Unlinked, Coverage, Unbegun, Members, Failover, Waited, Stall, Listens, Quorum, Liveness, Storm, Restart, AgedData, ReadRepair, Unrecognized:
		case "step", "steps-end": // of a scenario; see internal/analysis/driverrun
		case "led", "leaders-end", "rival-leaders", "shared-term": // see internal/analysis/leadership
		case "episode": // see internal/analysis/cue
		case "unconfirmed": // see internal/analysis/marks
		default:
			return fmt.Errorf("unknown type %.40q (want phase, inject, heal, skip, error, stop, crash, log, unserved or members)", e.Type)
		}
		if e.Time < 0 {
			return fmt.Errorf("negative time %d", e.Time)
		}
		e.completeLeader()
		events = append(events, *e)
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(a.Time, b.Time) })
	return events, nil
}

// completeLeader says of the faults of an older run, whose events do not, who led: one
// at the leader hit it first, or had a reason not to.
func (e *Event) completeLeader() {
	atLeader := e.Type == Inject && strings.HasPrefix(e.Shape, "leader") && len(e.Nodes) > 0 && e.Leader == "" && e.Case == ""
	e.NoLeader = e.NoLeader || strings.HasPrefix(e.Shape, Random) || atLeader && e.Reason != ""
	if atLeader && !e.NoLeader {
		e.Leader = e.Nodes[0]
	}
}

func readHeader(lines *lines) (version int, err error) {
	var header struct {
		Rashomon string `json:"rashomon"`
		Version  int    `json:"version"`
	}
	if !lines.Scan() && lines.Err() != nil {
		return 0, lines.Err()
	}
	// A newer header may have more fields.
	if err := decode(lines.Bytes(), &header); err != nil && header.Version <= Version || header.Rashomon != "history" {
		return 0, &textfile.LineError{Line: 1, Err: fmt.Errorf("not a history file: want the header {\"rashomon\":\"history\",\"version\":%d}", Version)}
	}
	if header.Version < 1 || header.Version > Version {
		return 0, &textfile.LineError{Line: 1, Err: fmt.Errorf("unsupported history format version %d: this build reads versions 1 to %d", header.Version, Version)}
	}
	return header.Version, nil
}

// decode accepts one JSON value of known fields, and nothing after it. Numbers stay
// as they are written.
func decode(line []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields()
	decoder.UseNumber()
	if err := decoder.Decode(into); err != nil {
		return errors.New(oneline.Clip(describeJSONError(err).Error(), oneline.QuoteBytes)) // it may quote the line
	}
	if rest := bytes.Trim(line[decoder.InputOffset():], " \t\r\n"); len(rest) > 0 {
		return fmt.Errorf("more than one JSON value: %.20q", rest)
	}
	if _, isPart := into.(*any); isPart { // of a line, which is looked at as a whole
		return nil
	}
	err := jsontext.NewDecoder(bytes.NewBuffer(line), jsontext.AllowInvalidUTF8(true)).SkipValue()
	if duplicate, ok := errors.AsType[*jsontext.SyntacticError](err); ok && errors.Is(err, jsontext.ErrDuplicateName) {
		return fmt.Errorf("duplicate field %.40q", duplicate.JSONPointer.LastToken())
	}
	return err
}

// A record is a line of history.jsonl after the first.
type record struct {
	Time    time.Duration `json:"time"`    // or absent
	Process int           `json:"process"` // or absent
	Type    string        `json:"type"`
	Kind    Kind          `json:"op"`
	Key     string        `json:"key"`
	Value   Value         `json:"value"`
	Node    string        `json:"node"`
	Error   string        `json:"error"`
	Served  string        `json:"served_by"`
}

// absent stands for a number that a line does not have.
const absent = math.MinInt64

// A pairing makes operations of events, and refuses what no recorder writes.
type pairing struct {
	operations [][]Operation // in chunks, as a long slice takes long to grow; with packed, those that are open and free room
	packed     *Packed
	version    int         // of the form; 0 is the present one
	free       []int       // places in operations
	current    map[int]int // a process's open operation, or retired
	now        time.Duration
	events     int
	ended      bool
}

const (
	retired   = -1
	chunkSize = 1 << 12
)

func (p *pairing) add(r *record) error {
	switch {
	case r.Time == absent:
		return errors.New(`missing field "time"`)
	case r.Type == "end":
		p.ended = true
		return p.advance(r.Time)
	case p.ended:
		return errors.New("unexpected event after the end line")
	case r.Process == absent:
		return errors.New(`missing field "process"`)
	}
	if p.version == 1 && !r.Value.IsInts() {
		return fmt.Errorf("value %.40s is not allowed in format version 1 (want integers)", r.Value)
	}
	op := Operation{Process: r.Process, Node: r.Node, Kind: r.Kind, Key: r.Key, Error: r.Error, ServedBy: r.Served}
	if r.Type == "invoke" {
		if r.Error != "" {
			return errors.New("an invocation must not have an error")
		}
		if r.Served != "" {
			return errors.New("an invocation must not have served_by; put it on the completion")
		}
		op.Invoke, op.Input = r.Time, r.Value
		return p.invoke(op)
	}
	if err := op.Outcome.UnmarshalText([]byte(r.Type)); err != nil {
		return fmt.Errorf("unknown type %.40q (want invoke, ok, fail, info or end)", r.Type)
	}
	if r.Node != "" {
		return errors.New("a completion must not have a node; put it on the invocation")
	}
	op.Complete, op.Output = r.Time, r.Value
	return p.complete(op)
}

// invoke takes all of op but its completion.
func (p *pairing) invoke(op Operation) error {
	if op.Kind == "" {
		return errors.New(`missing field "op"`)
	}
	for _, text := range []string{string(op.Kind), op.Key, op.Node} {
		// Different ones of these would become one when they are written.
		if strings.ContainsRune(text, utf8.RuneError) {
			return fmt.Errorf("op, key or node %.40q is not UTF-8", text)
		}
	}
	switch i, busy := p.current[op.Process]; {
	case busy && i == retired:
		return fmt.Errorf("process %d continues after an info outcome; use a new process number", op.Process)
	case busy:
		return fmt.Errorf("process %d invokes %.40q while its %.40q is pending", op.Process, op.Kind, p.at(i).Kind)
	}
	if p.current == nil {
		p.current = map[int]int{}
	}
	op.Complete, op.Outcome, op.Output, op.Error, op.ServedBy = 0, Info, Value{}, "", ""
	p.current[op.Process] = p.place(op)
	p.events++
	if err := p.advance(op.Invoke); err != nil || p.packed == nil {
		return err
	}
	return p.packed.invoke(&op)
}

// place puts an open operation where there is room.
func (p *pairing) place(op Operation) int {
	if last := len(p.free) - 1; last >= 0 {
		i := p.free[last]
		p.free, *p.at(i) = p.free[:last], op
		return i
	}
	last := len(p.operations) - 1
	if last < 0 || len(p.operations[last]) == chunkSize {
		room := min(len(p.operations), 1) * chunkSize // the first chunk grows, for most histories are short
		p.operations = append(p.operations, make([]Operation, 0, room))
		last++
	}
	p.operations[last] = append(p.operations[last], op)
	return last*chunkSize + len(p.operations[last]) - 1
}

func (p *pairing) at(i int) *Operation { return &p.operations[i/chunkSize][i%chunkSize] }

// complete takes the completion of op.
func (p *pairing) complete(op Operation) error {
	i, busy := p.current[op.Process]
	if !busy || i == retired {
		return fmt.Errorf("process %d completes %.40q without an invocation", op.Process, op.Kind)
	}
	if op.Outcome > Fail {
		return fmt.Errorf("unknown %v", op.Outcome)
	}
	open := p.at(i)
	if open.Kind != op.Kind || open.Key != op.Key {
		return fmt.Errorf("process %d completes %.40q of key %.40q, but invoked %.40q of key %.40q", op.Process, op.Kind, op.Key, open.Kind, open.Key)
	}
	open.Complete, open.Outcome, open.Output, open.Error, open.ServedBy = op.Complete, op.Outcome, op.Output, op.Error, op.ServedBy
	delete(p.current, op.Process)
	if op.Outcome == Info {
		p.current[op.Process] = retired
	}
	p.events++
	if err := p.advance(op.Complete); err != nil || p.packed == nil {
		return err
	}
	p.free = append(p.free, i)
	return p.packed.complete(open)
}

func (p *pairing) advance(now time.Duration) error {
	if now < 0 {
		return fmt.Errorf("negative time %d", now)
	}
	if now < p.now {
		return fmt.Errorf("time runs backwards, from %d to %d", p.now, now)
	}
	p.now = now
	return nil
}

func (p *pairing) finish() []Operation {
	for _, i := range p.current {
		if i != retired {
			p.at(i).leaveOpen(p.now)
		}
	}
	return slices.Concat(p.operations...)
}

// leaveOpen is for an operation without a completion.
func (o *Operation) leaveOpen(end time.Duration) {
	o.Complete, o.Error = end, "no completion recorded"
}
