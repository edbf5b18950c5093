package faulttext

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Family is what the parser must know about one, because a shape, a mode and a file look alike.
type Family struct {
	Name  string
	Modes []string
	// These say whether it takes @PROCESS, a part of a path in place of a mode, and the form rooms:n1,n2/n3.
	Process, Files, Rooms bool
	// Custom means that the name is a user's, and no keyword.
	Custom bool
}

// A Word is a fault as it was written.
type Word struct {
	Fault
	// Text is the word with its trigger in the usual spelling. It names the fault in a schedule.
	Text string
	// Plain is the word without options, selectors and trigger, for messages.
	Plain string
	// HasShape means that the word has a shape, even if that is empty, as in "kill:".
	HasShape bool
	// Groups are the nodes of each of the rooms.
	Groups [][]string
}

// ParseFault reads a fault of one of the families.
func ParseFault(text string, known []Family) (Word, error) {
	w, err := cutSuffixes(text)
	if err != nil {
		return w, fmt.Errorf("%q: %w", text, err)
	}
	return w, w.parsePlain(known)
}

// cutSuffixes reads the parts that are the same in every family, and leaves the rest in Plain.
func cutSuffixes(text string) (w Word, err error) {
	text, w.Trigger, err = cutTrigger(text)
	if err != nil {
		return w, err
	}
	w.Text = w.Trigger.After(text)
	head, _, _ := strings.Cut(text, "@")
	name, rest, hasParts := strings.Cut(head, ":")
	var parts []string
	if hasParts {
		parts = strings.Split(rest, ":")
	}
	if parts, w.Options, err = cutOptions(parts); err != nil {
		return w, err
	}
	if parts, w.Selector, err = cutSelector(parts); err != nil {
		return w, err
	}
	w.Plain, w.IfSupported = strings.CutSuffix(strings.Join(append([]string{name}, parts...), ":"), ":"+IfSupported)
	w.Plain += text[len(head):]
	return w, nil
}

// parsePlain reads FAMILY[:SHAPE][:MODE][@PROCESS] or rooms:NODE,…/NODE,…[:MODE].
func (w *Word) parsePlain(known []Family) (err error) {
	head, process, hasProcess := strings.Cut(w.Plain, "@")
	name, _, _ := strings.Cut(head, ":")
	i := slices.IndexFunc(known, func(f Family) bool { return f.Name == name || f.Rooms && name == RoomsWord })
	if i < 0 {
		return fmt.Errorf("unknown fault %.200q; use a comma-separated list of: %s", w.Plain, vocabulary(known))
	}
	f := known[i]
	if hasProcess && (!f.Process || !IsProcess(process)) {
		takers := xslices.FilterMap(known, func(f Family) (string, bool) { return f.Name, f.Process })
		return fmt.Errorf("%q: only %s accept @PROCESS, and the process name must have 1 to 15 characters",
			w.Plain, strings.Join(takers, " and "))
	}
	w.Family = f.Name
	w.Process = process

	var variant string // with its colon
	variant, w.Mode = f.cutMode(head[len(name):])
	shape, hasShape := strings.CutPrefix(variant, ":")
	if before, files, found := strings.Cut(shape, ":"); found && f.Files && isPartOfPath(files) {
		shape, w.Mode = before, files
	}
	if name == RoomsWord {
		w.Rooms = shape
		w.Groups, err = parseRooms(shape)
		return err
	}
	w.Shape, w.HasShape = shape, hasShape
	return nil
}

// cutMode removes one of the family's modes from the end of [:SHAPE][:MODE].
func (f Family) cutMode(variant string) (rest, mode string) {
	for _, mode := range f.Modes {
		if rest, found := strings.CutSuffix(variant, ":"+mode); found {
			return rest, mode
		}
	}
	return variant, ""
}

var (
	processName = regexp.MustCompile(`^[A-Za-z0-9_.+-]{1,15}$`) // as long as the kernel's names
	partOfPath  = regexp.MustCompile(`^[A-Za-z0-9_.$/-]+$`)
)

// IsProcess reports whether a word can name a process so.
func IsProcess(name string) bool { return processName.MatchString(name) }

func isPartOfPath(text string) bool {
	const maxLength = 100
	return len(text) <= maxLength && partOfPath.MatchString(text)
}

// vocabulary lists the forms of all words.
func vocabulary(known []Family) string {
	words := slices.Clone(Keywords)
	for _, f := range known {
		words = append(words, f.Name, f.Name+":SHAPE")
	}
	words = append(words, withoutPrefix+"FAMILY", maxSkewPrefix+"DURATION", RoomsWord+":n1,n2/n3,…")
	return strings.Join(words, ", ")
}

// Head returns the name with which a word begins, and whether the word has further parts.
func Head(word string) (name string, hasParts bool) {
	if i := strings.IndexAny(word, ":@"); i >= 0 {
		return word[:i], true
	}
	return word, false
}
