package sim

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// A goroutine is what its stack tells.
type goroutine struct {
	state string // such as "chan receive (durable)", if time may pass meanwhile
	where string // such as "raft.(*Raft).run (raft.go:151)"
}

func (g goroutine) holdsTime() bool { return !strings.HasSuffix(g.state, "(durable)") }

func (g goroutine) works() bool {
	return g.state == "running" || g.state == "runnable" || g.state == "syscall"
}

type goroutines []goroutine

func (all goroutines) filter(wanted func(goroutine) bool) goroutines {
	return slices.DeleteFunc(slices.Clone(all), func(g goroutine) bool { return !wanted(g) })
}

// maxTold bounds the places that an error names.
const maxTold = 5

// String names the places where most of them are.
func (all goroutines) String() string {
	count := map[string]int{}
	for _, g := range all {
		count[strings.TrimSuffix(g.state, " (durable)")+" in "+g.where]++
	}
	places := slices.SortedFunc(maps.Keys(count), func(a, b string) int { return cmp.Or(count[b]-count[a], cmp.Compare(a, b)) })
	for i, place := range places {
		if count[place] > 1 {
			places[i] = fmt.Sprint(count[place], " × ", place)
		}
	}
	if more := len(places) - maxTold; more > 0 {
		places = append(places[:maxTold], fmt.Sprintf("and %d more locations", more))
	}
	return strings.Join(places, ", ")
}

var (
	header = regexp.MustCompile(`^goroutine \d+ \[([^,\]]+).*, synctest bubble (\d+)`)
	// plumbing are functions that do not tell who waits.
	plumbing = regexp.MustCompile(`^(runtime|sync|time|internal|context|io|bufio|net|os|syscall|testing)[./]|/harness/cluster/sim\.\(`)
)

// ownBubble returns the number of the bubble that the caller is in.
func ownBubble() int64 {
	text := make([]byte, 1<<10)
	found := header.FindSubmatch(text[:runtime.Stack(text, false)])
	if found == nil {
		return 0
	}
	id, _ := strconv.ParseInt(string(found[2]), 10, 64)
	return id
}

// ours is in the stacks of goroutines that belong to the bubble itself.
var ours = regexp.MustCompile(`(?m)^(testing\.testingSynctestTest|internal/synctest\.Run|.*/sim\.\(\*bubble\)\.beat)\(`)

// allStacks returns the stack traces of all goroutines.
func allStacks() []byte {
	for text := make([]byte, 64<<10); ; text = make([]byte, 2*len(text)) {
		if n := runtime.Stack(text, true); n < len(text) {
			return text[:n]
		}
	}
}

// goroutines returns those of the bubble, but for the caller's and the bubble's own.
func (b *bubble) goroutines() (all goroutines) {
	text := allStacks()
	id := strconv.FormatInt(b.id.Load(), 10)
	for i, stack := range strings.Split(string(text), "\n\n") {
		lines := strings.Split(stack, "\n")
		found := header.FindStringSubmatch(lines[0])
		if i > 0 && found != nil && found[2] == id && !ours.MatchString(stack) {
			all = append(all, goroutine{found[1], place(lines[1:])})
		}
	}
	return all
}

// place returns the innermost function of a stack that is no plumbing.
func place(lines []string) string {
	best := 0
	for i := 0; i+1 < len(lines); i += 2 { // a function, and where it is
		if !plumbing.MatchString(lines[i]) && !strings.HasPrefix(lines[i], "created by ") {
			best = i
			break
		}
	}
	if best+1 >= len(lines) {
		return "an unknown location"
	}
	function := path.Base(lines[best])
	file, _, _ := strings.Cut(strings.TrimSpace(lines[best+1]), " ")
	return fmt.Sprintf("%s (%s)", function[:strings.LastIndex(function, "(")], path.Base(file))
}
