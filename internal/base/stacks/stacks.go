// Package stacks reads the stack traces that Go and Java programs print, and groups them.
package stacks

import (
	"bufio"
	"cmp"
	"io"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// File is the name of a node's stack traces in its directory of logs. It has them as the program printed them.
const File = "stacks.txt"

// MaxBytes limits what is saved and read of one node's stack traces.
const MaxBytes = 16 << 20

// maxFrames limits the frames of a group.
const maxFrames = 40

// A Group is the goroutines or threads that have the same state and stack.
type Group struct {
	Count  int
	State  string
	Frames []Frame // innermost first
	// Shortest and Longest are for how long its members have been blocked. They are zero if that is unknown.
	Shortest, Longest time.Duration
}

// A Frame is a call.
type Frame struct{ Function, Place string }

// isLibrary matches the functions through which programs block.
var isLibrary = regexp.MustCompile(`^(runtime|sync|time|internal|context|io|bufio|net|os|syscall|java|jdk|sun)[./]|/rashomon/(harness/cluster/|internal/node/env\.)`)

// Where returns the innermost frame that is not the standard library's, or else the outermost one.
func (g Group) Where() Frame {
	if i := slices.IndexFunc(g.Frames, func(f Frame) bool { return !isLibrary.MatchString(f.Function) }); i >= 0 {
		return g.Frames[i]
	}
	return g.Frames[len(g.Frames)-1]
}

func (f Frame) String() string { return path.Base(f.Function) + " (" + path.Base(f.Place) + ")" }

// waitsForLock reports whether the group waits for a mutex or a monitor, which should never take long.
func (g Group) waitsForLock() bool {
	return strings.Contains(g.State, "Mutex") || strings.HasPrefix(g.State, "BLOCKED")
}

var (
	goHeader   = regexp.MustCompile(`^goroutine \d+ [^\[]*\[([^,\]]+)(.*)\].*:$`)
	goWait     = regexp.MustCompile(`, (\d+) (ns|minutes)\b`)
	goPlace    = regexp.MustCompile(`^\t(\S+:\d+)`)
	javaHeader = regexp.MustCompile(`^".*" .*\btid=`)
	javaState  = regexp.MustCompile(`^\s+java\.lang\.Thread\.State: (.+)`)
	javaFrame  = regexp.MustCompile(`^\tat ([^(]+)\((.*)\)`)
)

// Read groups the stack traces in a text, and ignores its other lines. Groups that wait for a lock come first, and then
// those that have been blocked longest. Those that only run the Go runtime are left out.
func Read(text io.Reader) []Group {
	var p parser
	lines := bufio.NewScanner(io.LimitReader(text, MaxBytes))
	lines.Buffer(nil, MaxBytes)
	for lines.Scan() {
		p.read(strings.TrimRight(lines.Text(), "\r"))
	}
	p.end()
	slices.SortStableFunc(p.groups, func(a, b Group) int {
		if a.waitsForLock() != b.waitsForLock() {
			if a.waitsForLock() {
				return -1
			}
			return 1
		}
		return cmp.Or(cmp.Compare(b.Longest, a.Longest), cmp.Compare(b.Count, a.Count))
	})
	return p.groups
}

type parser struct {
	groups   []Group
	index    map[string]int
	current  *Group // nil between stack traces
	function string // the last line, which is a function if a place follows
}

func (p *parser) read(line string) {
	if header := goHeader.FindStringSubmatch(line); header != nil {
		p.end()
		p.current = &Group{Count: 1, State: strings.TrimSuffix(header[1], " (durable)")}
		if wait := goWait.FindStringSubmatch(header[2]); wait != nil {
			n, _ := strconv.ParseInt(wait[1], 10, 64) // the largest value if it is too long
			p.current.Longest = time.Duration(n)
			if wait[2] == "minutes" {
				p.current.Longest = min(p.current.Longest, 1e6) * time.Minute
			}
			p.current.Shortest = p.current.Longest
		}
		return
	}
	if javaHeader.MatchString(line) {
		p.end()
		p.current = &Group{Count: 1}
	}
	if p.current == nil || line == "" {
		p.end()
		return
	}
	if state := javaState.FindStringSubmatch(line); state != nil {
		p.current.State = state[1]
	} else if frame := javaFrame.FindStringSubmatch(line); frame != nil {
		p.add(Frame{frame[1], frame[2]})
	} else if place := goPlace.FindStringSubmatch(line); place != nil {
		if arguments := strings.LastIndex(p.function, "("); arguments > 0 && !strings.HasPrefix(p.function, "created by ") {
			p.add(Frame{p.function[:arguments], place[1]})
		}
	}
	p.function = line
}

func (p *parser) add(f Frame) {
	if !strings.HasPrefix(f.Function, "runtime.") && len(p.current.Frames) < maxFrames {
		p.current.Frames = append(p.current.Frames, f)
	}
}

// end adds the current stack trace to its group.
func (p *parser) end() {
	g := p.current
	p.current = nil
	if g == nil || len(g.Frames) == 0 {
		return
	}
	var key strings.Builder
	key.WriteString(g.State)
	for _, f := range g.Frames {
		key.WriteString("\n" + f.Function + " " + f.Place)
	}
	if p.index == nil {
		p.index = map[string]int{}
	}
	i, known := p.index[key.String()]
	if !known {
		p.index[key.String()], p.groups = len(p.groups), append(p.groups, *g)
		return
	}
	same := &p.groups[i]
	same.Count, same.Shortest, same.Longest = same.Count+1, min(same.Shortest, g.Shortest), max(same.Longest, g.Longest)
}
