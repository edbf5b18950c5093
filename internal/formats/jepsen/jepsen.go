// Package jepsen reads the histories that Jepsen and Porcupine's tests record,
// and writes Jepsen's.
//
// # Forms
//
// Jepsen's history.edn holds one operation a line, or all of them in one vector,
// as plain maps or as #jepsen.history.Op{…}:
//
//	{:index 4, :time 12003, :type :invoke, :process 0, :f :write, :value 3}
//	{:index 5, :time 14710, :type :ok, :process 0, :f :write, :value 3}
//
// Import.Notes lists the fields that were ignored. One that looks like a key or a time is an
// error until Options.Fields gives its meaning. A history without :time is ordered
// by its lines. The logs of Porcupine's key-value tests are of the same form,
// with a :key and the functions :get, :put and :append.
//
// The same may be JSON, a line or an array of objects: {"process":0,"type":"ok",
// "f":"write","value":3}. Fields are named as in EDN, and null is nil. A micro-operation may
// be a map, such as {"f":"append","key":"x","value":1}. A map without a process, a function or
// another sign of an operation is a marker, which is skipped. Times since 1970 are counted
// from the first event.
//
// Jepsen's logs, among them those that Porcupine is tested with, and its
// history.txt hold an operation a line, too, as process, type, function, value
// and perhaps an error. A damaged operation is an error; Import.Notes lists the other lines:
//
//	INFO  jepsen.util - 2	:invoke	:cas	[3 0]
//	INFO  jepsen.util - 2	:info	:cas	:timed-out
//
// # What is meant
//
// The order of lines is the order of events, also where times go back a little: they are
// taken before an event gets its place in the history. Logs that were joined client by
// client are ordered by :time, and other contradictions are refused unless :index confirms
// the order of lines. A transaction needs no invocation. A history of registers may have
// none at all, and is then read as History.SessionsOnly. An operation without a
// completion is info. The completion of an update may fill in what its invocation left
// nil; for other differences, see Options.Arguments. A read of nil found nothing, and nil is an
// empty collection. Values that are no integers are numbered, see Import.Names; a
// tagged value is another than the one behind the tag, and strings differ if their
// bytes do. Strings that are appended to: see resolveAppends. A queue is one that
// keeps its order, unless Options.Model is total-queue; a :drain is a dequeue of
// each element, in any order, and finds the queue empty in the end. Values that are
// [version value], with nil for the version where an invocation cannot know it, are
// those of a versioned-register. A value such as [[:append 3 1] [:r 4 nil]] is a
// transaction's, whatever its function; a key that is a keyword stays one, as ":x".
//
// A :fail says that an operation did not happen, and nothing else: as in Knossos,
// one of a :cas does not tell that the value was another. An extension, :saw, tells
// in EDN that the precondition did not hold, and what was there instead, if that is
// known: {:type :fail, :f :cas, :value [3 0], :saw 5}. Others are :node, the
// nemesis's :f :phase, and :family, which tells in JSON what is known of a family of
// faults that is a user's own.
//
// What the nemesis did is told by Import.Events as far as its words are known; any
// other is an event of the type history.Unrecognized.
package jepsen

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Options say what a history does not.
type Options struct {
	// Model is one of Models; empty means the one that the operations look like,
	// which is none that must be asked for: a reentrant-lock, that its holder may
	// acquire again, and a total-queue, which keeps no order.
	Model string
	// Independent: whether values are [key value] tuples, as those of
	// jepsen.independent; empty means if all of them look like that.
	Independent Independent
	// Initial is what every register, or every account of a bank, holds at
	// first, as EDN; or a map from the accounts of a bank to that, which lacks
	// those that do not exist. Empty means nothing of registers; of banks, that it
	// is not known. For read-write register transactions it is the value of every
	// key, or a map from keys to values. For counters it is an integer.
	Initial string
	// Fields gives meanings to the fields of a history, as comma-separated pairs such as
	// "key=register,time=timestamp,ignore=shard". The meanings are process, type, f, value, key,
	// time, index, node, error and ignore. A field may be a path, such as "meta.node" or "args.0".
	// In a text log, the only such field is "column5", which
	// follows the value after a tab. It is an error to map a field that no operation has.
	Fields string
	// Arguments says which event holds the argument of an update whose two events disagree:
	// "invocation" or "completion". If it is empty, such an update is an error. For locks,
	// "completion" means that acquires return fencing tokens and "invocation" that they do not.
	Arguments string
	// Total is what all accounts of a bank hold together, an integer, where nobody
	// knows what each holds. Empty means that it is not known.
	Total string
	// NegativeBalances: the balances of a bank may be.
	NegativeBalances bool
	// MemoryLimit bounds, approximately and in bytes, what Read keeps in memory, including
	// its result. Beyond it, the error wraps history.ErrMemoryLimit. Zero means no limit.
	MemoryLimit int64
	// Pack allows Read to return a large history of registers in History.Packed instead
	// of History.Operations.
	Pack bool
}

// Independent is an answer to whether values are [key value] tuples.
type Independent string

// The answers; Auto, or none, means: if all of them look like that.
const (
	Auto Independent = "auto"
	Yes  Independent = "yes"
	No   Independent = "no"
)

// An Import is what was read.
type Import struct {
	History history.History
	// Events are the faults of the nemesis; those in unknown words are Unrecognized.
	Events []history.Event
	// Model is the one asked for, or guessed; Why, in half a sentence, says why
	// it was guessed.
	Model, Why string
	// Independent: keys were taken from [key value] tuples.
	Independent bool
	// Names are the values that the numbers of the history stand for, where
	// those were no integers, as EDN.
	Names map[int64]string
	// Accounts of a bank, as EDN, by their numbers in the history.
	Accounts []string
	// Bank is what Options tell of it; nil if they tell neither Initial nor Total.
	Bank *Bank
	// Notes are sentences for the user about lines that were skipped, and about anything
	// that the reader had to decide, such as the order of events.
	Notes []string
	// MissingPolls reports that a successful :poll has no result, not even an empty one. It is
	// read as empty. Maelstrom writes its final polls that way to history.edn, but not to history.txt.
	MissingPolls bool
}

// A Bank is what is known of a bank beforehand.
type Bank struct {
	// Balances are what each account holds at first, history.NoBalance if it does
	// not exist; nil if only the Total is known.
	Balances         []int64
	Total            int64
	NegativeBalances bool
}

// IsHistory reports whether a file that begins with these bytes may be one that
// Read understands; some KiB suffice. Read also accepts a log whose first operation
// follows any amount of other text.
func IsHistory(begin []byte) bool {
	begin = bytes.TrimPrefix(begin, byteOrderMark)
	if isJSON(begin) || isEDN(begin) || loggerLine.Match(begin) {
		return true
	}
	for line := range bytes.Lines(colors.ReplaceAll(begin, nil)) {
		if o, found := findOperation(line); found {
			if what, known := typeNamed(o.what); known && (!o.doubtful || what == invocation) {
				return true
			}
		}
		if operationMap.Match(line) && !bytes.HasPrefix(begin, []byte(`{"rashomon"`)) {
			return true
		}
	}
	return false
}

var byteOrderMark = []byte("\uFEFF")

var (
	// objects is how JSON that holds operations begins.
	objects = regexp.MustCompile(`^\s*(\[\s*)?\{\s*"`)
	// bracketedPrefix is how some loggers begin a line: [2026-01-01 10:00:00] INFO.
	bracketedPrefix = regexp.MustCompile(`^[\[(][^\[\](){}\n]*[\])][ \t]*[^\s;]`)
	// loggerLine is a line of one of Jepsen's namespaces.
	loggerLine = regexp.MustCompile(`\bjepsen\.[a-z]`)
)

func isJSON(begin []byte) bool {
	return objects.Match(begin) && !bytes.HasPrefix(begin, []byte(`{"rashomon"`))
}

func isEDN(begin []byte) bool {
	if objects.Match(begin) {
		return false
	}
	for comment := false; ; comment = true {
		switch begin = bytes.TrimLeft(begin, "\t\n\r ,"); {
		case len(begin) == 0:
			return comment
		case begin[0] == ';':
			_, begin, _ = bytes.Cut(begin, []byte("\n"))
		case begin[0] == '#':
			return len(begin) > 1 && beginsTag(begin[1])
		default:
			return begin[0] == '{' || (begin[0] == '[' || begin[0] == '(') && !bracketedPrefix.Match(begin)
		}
	}
}

// ErrNoOperations is what the error of Read wraps if the input has no operation of a client.
var ErrNoOperations = errors.New("contains no client operations")

// Read reads a history in any of the forms that the package comment describes.
// An error in it is a *textfile.LineError. It parses on all cores, and needs memory in
// proportion to the file; one operation may have 64 MiB of text.
func Read(r io.Reader, o Options) (Import, error) { return read(r, o, chunkSize) }

func read(r io.Reader, o Options, chunkSize int) (Import, error) {
	mapping, err := parseFieldMap(o.Fields)
	if err != nil {
		return Import{}, err
	}
	if o.Arguments != "" && o.Arguments != fromInvocation && o.Arguments != fromCompletion {
		return Import{}, fmt.Errorf("invalid value %.40q for arguments: want invocation or completion", o.Arguments)
	}
	in := bufio.NewReaderSize(r, 64<<10)
	begin, err := in.Peek(64 << 10)
	if err != nil && err != io.EOF {
		return Import{}, err
	}
	if err == io.EOF { // a small file needs no large buffers
		chunkSize = min(chunkSize, len(begin)+1)
	}
	if bytes.HasPrefix(begin, byteOrderMark) {
		_, _ = in.Discard(len(byteOrderMark)) // which are there
		begin = begin[len(byteOrderMark):]
	}
	syntax, isLog := logFormat, !objects.Match(begin) && !isEDN(begin)
	if !isLog {
		syntax = mapFormat(objects.Match(begin))
	} else if !bytes.Contains(begin, []byte("\n")) && bytes.Count(begin, []byte("\r")) > 1 && hasOperation(begin) {
		return Import{}, errors.New("its lines end with a carriage return alone; convert them to LF or CRLF")
	}
	p := newPairing(o.MemoryLimit)
	syntax.mapping, p.isLog = mapping, isLog
	if err := readChunks(in, syntax, chunkSize, p.take); err != nil {
		return Import{}, err
	}
	switch {
	case p.records.len == 0 && p.firstMap != 0:
		return Import{}, at(p.firstMap, errors.New("this looks like an operation, but the file does not begin as EDN or JSON; remove the text before the first operation"))
	case p.records.len == 0 && p.torn != "":
		return Import{}, fmt.Errorf("contains no complete operation: %s", p.torn)
	case p.records.len == 0 && p.markers.lines.count > 0:
		return Import{}, p.markers.nothingElse()
	case p.records.len == 0:
		return Import{}, ErrNoOperations
	case p.unpaired != nil && !p.updatesRegisters():
		return Import{}, p.unpaired
	case p.uninvoked > 0 && p.markers.suspect != 0:
		return Import{}, p.markers.mayBeUninvoked()
	case p.torn != "":
		p.torn = fmt.Sprintf("%s; read the %d operations before that point", p.torn, p.records.len)
	}
	made := Import{Names: map[int64]string{}, Notes: p.finish(), History: history.History{Torn: p.torn}}
	if err := made.order(p, mapping); err != nil {
		return Import{}, err
	}
	err = made.convert(&p.calls, o)
	if made.History.SessionsOnly && made.Model != "" && made.Model != "register" {
		return Import{}, p.unpaired
	}
	return made, err
}

// order accounts for unknown fields, and gives the calls and faults their times.
func (made *Import) order(p *pairing, mapping fieldMap) (err error) {
	if err := mapping.checkUsed(p.mapped); err != nil {
		return err
	}
	if mapping.replaced[timeField] {
		if err := p.refusePartialTime(); err != nil {
			return err
		}
	}
	if p.hasExtras {
		if p.extras, err = p.surveyExtras(); err != nil {
			return err
		}
	}
	if p.unpaired != nil { // All times stay 0, so there is no place for faults either.
		made.note(ignoredNote(p.extras))
		made.History.Untimed, made.History.SessionsOnly = true, true
		return nil
	}
	if err := p.refuseHiddenTime(p.extras); err != nil {
		return err
	}
	byTime, note, err := p.chooseOrder()
	if err != nil {
		return err
	}
	made.note(ignoredNote(p.extras))
	made.note(note)
	made.note(p.rebase(mapping.timeUnit()))
	made.Events, made.History.Untimed = p.schedule(byTime)
	return nil
}

func (made *Import) note(sentence string) {
	if sentence != "" {
		made.Notes = append(made.Notes, sentence)
	}
}
