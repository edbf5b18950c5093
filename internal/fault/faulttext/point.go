package faulttext

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// A Point is a moment in the life of a process: just before or after it performs a site's operation for the nth time.
type Point struct {
	File string // the whole path of the file within its module's path, or its last elements
	Line int
	// Any, if not empty, stands for the sites of all such calls together. The point then has no file and no line.
	Any   Calls
	After bool
	Visit int // from 1
}

// Calls names a class of calls on files.
type Calls string

// The classes of calls.
const (
	Syncs Calls = "sync"
	// Changes are the calls that change the contents or the name of a file.
	Changes Calls = "change"
)

// A counted repetition of the Unicode classes would cost every process 21 ms to compile.
var pointSyntax = regexp.MustCompile(`^((?i)before|after):(?:((?i)sync|change)|([\pL\pN_.~+/-]+):([1-9][0-9]{0,6}))(?:#([1-9][0-9]{0,6}))?$`)

// ParsePoint is the inverse of [Point.String].
func ParsePoint(text string) (Point, error) {
	parts := pointSyntax.FindStringSubmatch(text)
	if parts == nil || utf8.RuneCountInString(parts[3]) > 200 {
		return Point{}, errors.New("write a site trigger as @before:FILE:LINE or @after:FILE:LINE, followed by #N for the Nth visit; " +
			"sync or change in place of FILE:LINE means any such call on a file")
	}
	line, _ := strconv.Atoi(parts[4])  // the syntax bounds it
	visit, _ := strconv.Atoi(parts[5]) // 0 if there is none
	calls, after := Calls(strings.ToLower(parts[2])), strings.EqualFold(parts[1], "after")
	return Point{File: parts[3], Line: line, Any: calls, After: after, Visit: max(visit, 1)}, nil
}

// Side returns "before" or "after".
func (p Point) Side() string {
	if p.After {
		return "after"
	}
	return "before"
}

// String returns a text such as "before:wal/wal.go:12", "after:wal.go:12#3" or "after:sync".
func (p Point) String() string {
	text := fmt.Sprintf("%s:%s:%d", p.Side(), p.File, p.Line)
	if p.Any != "" {
		text = p.Side() + ":" + string(p.Any)
	}
	if p.Visit > 1 {
		text += fmt.Sprint("#", p.Visit)
	}
	return text
}
