package view

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"html/template"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

var (
	//go:embed tracks.js
	tracksSource string
	//go:embed wholerun.js
	wholeRunSource string
	//go:embed page.js
	pageScript string

	wholeRunScript = tracksSource + wholeRunSource
)

// Policy is the Content-Security-Policy of all pages: they run only their own scripts and make no requests.
var Policy = "default-src 'none'; style-src 'unsafe-inline'; script-src " + scriptHash(wholeRunScript) + " " + scriptHash(pageScript) + "; base-uri 'none'; form-action 'none'"

func scriptHash(script string) string {
	sum := sha256.Sum256([]byte(script))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// A wholeRun is what wholerun.js draws: each operation of a run, on a lane of its client. Data is
// needed at once, and Words when somebody reads; both are as pack makes them. Data are a packedRun
// and its columns; Words are packedWords and, of each operation, a line of what it was given, a
// tab, and what it answered.
type wholeRun struct {
	Script      template.JS
	Data, Words template.HTML
	Note        string // what is left out; empty if nothing is
}

// A packedRun tells what the columns mean, which have a value for each operation. Times are in
// nanoseconds.
type packedRun struct {
	End      time.Duration      `json:"end"`
	Moment   time.Duration      `json:"moment"` // to begin with
	Kinds    []string           `json:"kinds"`
	Keys     []string           `json:"keys"`
	Errors   []string           `json:"errors"`
	Nodes    []string           `json:"nodes"`
	Roles    map[string]string  `json:"roles,omitempty"` // by node
	Lanes    []packedLane       `json:"lanes"`
	Families []string           `json:"families"` // of faults, each with a lane of its own
	Faults   []Fault            `json:"faults"`
	Phases   []Phase            `json:"phases"`
	Waits    []wait             `json:"waits"`
	States   []state            `json:"states"`
	Leaders  []leader           `json:"leaders"`
	Stale    []counts.StaleRead `json:"stale"`
	// Columns are their lengths in bytes, and unsigned varints: Invoke, less that of the
	// operation before on the lane; how long it took; the process; its sort, which is
	// 4·(3·kind + outcome) + side; the key; and the error.
	Columns [6]int `json:"columns"`
}

type packedWords struct {
	Logs []logLine `json:"logs"`
}

// A packedLane has the operations of one client, one after the other.
type packedLane struct {
	Node       int `json:"node"`
	Operations int `json:"operations"`
}

// newWholeRun packs the run, which e shows. It is nil if no operation has a place in time.
func newWholeRun(run *history.Run, e Cleaned) (*wholeRun, error) {
	if run.History.Untimed {
		return nil, nil
	}
	notable := moments(e)
	packing := packing{packed: newPackedRun(e, notable[0]), lanes: map[int]int{}, sides: statistics.SidesOf(run)}
	for node, role := range run.Manifest.Roles {
		if packing.packed.Roles == nil {
			packing.packed.Roles = map[string]string{}
		}
		packing.packed.Roles[Clean(node, textLimit)] = Clean(role, textLimit)
	}
	until, total := drawnUntil(&run.History)
	packing.operations = make([]packedOperation, 0, min(total, maxDrawn))
	for o := range run.History.Each() {
		if o.Invoke <= until {
			packing.add(o)
		}
	}
	if len(packing.operations) == 0 {
		return nil, nil
	}
	whole := &wholeRun{Script: template.JS(wholeRunScript)}
	if shown := len(packing.operations); shown < total {
		whole.Note = fmt.Sprintf("The timeline shows only the first %s of %s, up to %s.", Count(shown), Counted(total, "operation"), Duration(until))
	}
	packing.packed.Waits = waits(run, packing.packed.End)
	columns, text := packing.columns()
	slices.Sort(notable)
	lines, elected := logged(run, notable)
	packing.packed.Leaders = leaders(run.Events, elected)
	var err, failure error
	whole.Data, err = pack(packing.packed, columns...)
	whole.Words, failure = pack(packedWords{lines}, text)
	return whole, cmp.Or(err, failure)
}

// newPackedRun has everything but operations.
func newPackedRun(e Cleaned, moment time.Duration) packedRun {
	packed := packedRun{
		Moment: moment, Phases: append([]Phase{}, Phases(e.Run.Events)...), Faults: append([]Fault{}, Faults(e.Run.Events, End(e))...),
		States: states(e.Run, End(e)), Stale: []counts.StaleRead{},
	}
	packed.Families = append([]string{}, Lanes(packed.Faults)...)
	if steps := stepBars(e.Run.Events); len(steps) > 0 {
		packed.Families, packed.Faults = slices.Insert(packed.Families, 0, stepsLane), append(packed.Faults, steps...)
	}
	if stale := e.Result.Staleness; stale != nil {
		packed.Stale = append(packed.Stale, stale.Oldest...)
	}
	return packed
}

// moments are when something happened that a reader may look for, the first violation first.
func moments(e Cleaned) []time.Duration {
	all := xslices.Map(e.Unclean.Result.Foremost(e.Unclean.Run.Manifest.Claim), func(v anomaly.Violation) time.Duration { return v.At() })
	for _, f := range Faults(e.Run.Events, End(e)) {
		all = append(all, f.From, f.To)
	}
	return append(all, 0)
}

// drawnUntil returns when the last operation was invoked of those that are drawn, and how many
// there are in all. If they are too many, it is a little early.
func drawnUntil(h *history.History) (until time.Duration, total int) {
	var last time.Duration
	for o := range h.Each() {
		total, last = total+1, max(last, o.Invoke)
	}
	if total <= maxDrawn {
		return last, total
	}
	var slots [1000]int
	width := last/time.Duration(len(slots)) + 1
	for o := range h.Each() {
		slots[o.Invoke/width]++
	}
	for i, left := 0, maxDrawn; slots[i] <= left; i++ {
		left -= slots[i]
		until += width
	}
	return until - 1, total
}

// A packing collects operations.
type packing struct {
	packed                     packedRun
	kinds, keys, errors, nodes numbered
	operations                 []packedOperation
	lanes                      map[int]int // by process
	sides                      statistics.Sides
}

type packedOperation struct {
	invoke, complete               time.Duration
	process, node, sort, key, fail int
	lane                           int
	text                           string
}

// numbered gives each text the number under which the packed run has it.
type numbered map[string]int

func (n *numbered) number(text string, into *[]string, limit int) int {
	if *n == nil {
		*n = numbered{}
	}
	i, known := (*n)[text]
	if !known {
		i = len(*into)
		(*n)[text] = i
		*into = append(*into, Clean(text, limit))
	}
	return i
}

func (p *packing) add(o *history.Operation) {
	given, failure := "", o.Error
	if !o.Input.IsNone() {
		given = elements(o.Input)
	}
	if _, known := p.errors[failure]; !known && len(p.errors) >= maxDrawnErrors {
		failure = "other error (see " + history.HistoryFile + ")"
	}
	long := limits["Operation.Error"]
	p.packed.End = max(p.packed.End, o.Complete)
	p.operations = append(p.operations, packedOperation{
		invoke: o.Invoke, complete: o.Complete, process: o.Process,
		node: p.nodes.number(o.Node, &p.packed.Nodes, textLimit),
		sort: 4*(3*p.kinds.number(string(o.Kind), &p.packed.Kinds, long)+int(o.Outcome)) + int(p.sides.Of(o)),
		key:  p.keys.number(o.Key, &p.packed.Keys, long),
		fail: p.errors.number(failure, &p.packed.Errors, long),
		text: given + "\t" + answer(*o, nil) + "\n",
	})
}

// share gives each process a lane. One that begins after another has ended takes its lane, as a
// client whose operation is unknown goes on as another process.
func (p *packing) share() {
	type stretch struct {
		process, node int
		from, to      time.Duration
	}
	places, stretches := map[int]int{}, []stretch{}
	for _, o := range p.operations {
		i, known := places[o.process]
		if !known {
			i = len(stretches)
			places[o.process] = i
			stretches = append(stretches, stretch{o.process, o.node, o.invoke, o.complete})
		}
		s := &stretches[i]
		s.from, s.to = min(s.from, o.invoke), max(s.to, o.complete)
	}
	byNode := func(time func(stretch) time.Duration) []stretch {
		return slices.SortedFunc(slices.Values(stretches), func(a, b stretch) int {
			return cmp.Or(cmp.Compare(p.packed.Nodes[a.node], p.packed.Nodes[b.node]), cmp.Compare(a.node, b.node), cmp.Compare(time(a), time(b)), cmp.Compare(a.process, b.process))
		})
	}
	ended := byNode(func(s stretch) time.Duration { return s.to })
	for _, s := range byNode(func(s stretch) time.Duration { return s.from }) {
		for ended[0].node != s.node {
			ended = ended[1:]
		}
		lane, free := p.lanes[ended[0].process]
		if free && ended[0].to <= s.from {
			ended = ended[1:]
		} else {
			lane = len(p.packed.Lanes)
			p.packed.Lanes = append(p.packed.Lanes, packedLane{Node: s.node})
		}
		p.lanes[s.process] = lane
	}
}

// columns are those of the packed run, which tells their lengths then, and the operations' texts.
func (p *packing) columns() (columns [][]byte, text []byte) {
	p.share()
	for i := range p.operations {
		o := &p.operations[i]
		o.lane = p.lanes[o.process]
		p.packed.Lanes[o.lane].Operations++
	}
	slices.SortFunc(p.operations, func(a, b packedOperation) int {
		return cmp.Or(cmp.Compare(a.lane, b.lane), cmp.Compare(a.invoke, b.invoke))
	})
	columns = make([][]byte, len(p.packed.Columns))
	lane, before := -1, time.Duration(0)
	for _, o := range p.operations {
		if o.lane != lane {
			lane, before = o.lane, 0
		}
		for i, value := range []int{int(o.invoke - before), int(max(0, o.complete-o.invoke)), o.process, o.sort, o.key, o.fail} {
			columns[i] = binary.AppendUvarint(columns[i], uint64(value))
		}
		before = o.invoke
		text = append(text, o.text...)
	}
	for i, column := range columns {
		p.packed.Columns[i] = len(column)
	}
	return columns, text
}

// pack makes base64 of a gzip file: the length of the header in four bytes, little-endian; the
// header as JSON; and the parts.
func pack(header any, parts ...[]byte) (template.HTML, error) {
	head, err := json.Marshal(header)
	if err != nil {
		return "", err
	}
	var file bytes.Buffer
	compressed := gzip.NewWriter(&file)
	for _, part := range slices.Concat([][]byte{binary.LittleEndian.AppendUint32(nil, uint32(len(head))), head}, parts) {
		if _, err := compressed.Write(part); err != nil {
			return "", err
		}
	}
	if err := compressed.Close(); err != nil {
		return "", err
	}
	return template.HTML(base64.StdEncoding.EncodeToString(file.Bytes())), nil
}
