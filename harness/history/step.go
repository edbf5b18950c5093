package history

import (
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// A Step is what a node's own copy of a replicated log says that happened to it: the
// words are those of Raft (Ongaro & Ousterhout, "In Search of an Understandable
// Consensus Algorithm", 2014). The checker compares the nodes' steps with
// each other.
//
// As text, a step is a line of its Type, Term, Index and Text, such as
//
//	append 3 18 set x 590
//
// which is how built-in nodes write them down, and how a run directory keeps them.
type Step struct {
	Type  StepType
	Term  uint64
	Index uint64
	Text  string // on one line: see CommandText
}

// A StepType says what the other fields of a Step mean.
type StepType string

const (
	// Started: the node runs, again or for the first time, in that Term; Index is that of
	// the last entry that its log has then, but for those that are told again.
	Started StepType = "start"
	// Voted: in Term, for the node that Text names. Index is that of the last entry that the
	// voter had; 0 if that is not known.
	Voted StepType = "vote"
	// Led: the node has won the election of Term. Index is as in Voted.
	Led StepType = "lead"
	// Appended: the log has an entry of that Term at Index now, whose command is Text.
	// Whatever was there, and after it, is gone.
	Appended StepType = "append"
	// Truncated: in Term, the node removed its entry at Index and all after it.
	// Term must not be later than that of the leader that caused it.
	Truncated StepType = "truncate"
	// Committed: in Term, the node learned that all its entries up to Index are committed.
	Committed StepType = "commit"
	// Compacted: a snapshot, whose last entry is that of Term and Index, has taken the place
	// of all entries up to it.
	Compacted StepType = "snapshot"
	// Cut: steps are missing from here on, for the reason in Text.
	Cut StepType = "cut"
)

// MaxSteps bounds the steps of one node; what comes after is Cut.
const MaxSteps = 1_000_000

// StepsDir is of the run directory: replicas/<node>.log has the node's Steps.
const StepsDir = "replicas"

// String is the step as a line, without its newline.
func (s Step) String() string {
	line := make([]byte, 0, 64)
	line = append(append(line, s.Type...), ' ')
	line = append(strconv.AppendUint(line, s.Term, 10), ' ')
	line = strconv.AppendUint(line, s.Index, 10)
	if s.Text != "" {
		line = append(append(line, ' '), s.Text...)
	}
	return string(line)
}

// maxCommand bounds a command's text, in bytes.
const maxCommand = 200

// CommandText is a command as a Step has it: on one line, and not long. Where that is not
// all of it, a checksum of the whole follows. If the command sets a key to a value, or
// adds a value to something, these should be its last words, as clients know them:
// then it is told what became of acknowledged updates.
func CommandText(command string) string {
	text := strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) && r != unicode.ReplacementChar {
			return r
		}
		return '·'
	}, command)
	if len(text) > maxCommand {
		text = strings.ToValidUTF8(text[:maxCommand], "") + "…"
	}
	if text != command {
		text += fmt.Sprintf(" (crc %08x)", crc32.ChecksumIEEE([]byte(command)))
	}
	return text
}

// ParseSteps reads lines of Step.String. A last line without its end was cut off, and is
// left out. The steps share the text's memory.
func ParseSteps(text string) ([]Step, error) {
	steps := make([]Step, 0, min(strings.Count(text, "\n"), MaxSteps+1))
	for line := range strings.Lines(text) {
		line, whole := strings.CutSuffix(line, "\n")
		if !whole {
			break
		}
		if len(steps) == MaxSteps {
			return append(steps, tooMany), nil
		}
		step, err := parseStep(line)
		if err != nil {
			return steps, &textfile.LineError{Line: len(steps) + 1, Err: err}
		}
		steps = append(steps, step)
	}
	return steps, nil
}

// tooMany is the last step of a log that has more.
var tooMany = Step{Type: Cut, Text: fmt.Sprintf("only the first %d steps were checked", MaxSteps)}

func parseStep(line string) (Step, error) {
	word, rest, _ := strings.Cut(line, " ")
	term, rest, _ := strings.Cut(rest, " ")
	index, text, _ := strings.Cut(rest, " ")
	step := Step{Type: StepType(word), Text: text}
	var badTerm, badIndex error
	step.Term, badTerm = strconv.ParseUint(term, 10, 64)
	step.Index, badIndex = strconv.ParseUint(index, 10, 64)
	switch step.Type {
	case Started, Voted, Led, Appended, Truncated, Committed, Compacted, Cut:
		if badTerm == nil && badIndex == nil {
			return step, nil
		}
	}
	return Step{}, fmt.Errorf("%.100q is not a valid step (want TYPE TERM INDEX TEXT, such as append 3 18 set x 590)", line)
}

// readSteps reads what a run directory has of the nodes' steps; nil if it has none.
func readSteps(dir string) (map[string][]Step, error) {
	all, err := listSteps(dir)
	if err != nil {
		return nil, err
	}
	for _, node := range slices.Sorted(maps.Keys(all)) {
		path := stepsPath(dir, node)
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		if all[node], err = ParseSteps(string(text)); err != nil {
			return nil, textfile.InFile(path, err)
		}
	}
	return all, nil
}
