package faulttext

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"unicode/utf8"
)

// A Point is a moment in the life of a process: just before or after it performs a site's operation for the nth time.
type Point struct {
	File  string // the whole path of the file within its module's path, or its last elements
	Line  int
	After bool
	Visit int // from 1
}

// A counted repetition of the Unicode classes would cost every process 21 ms to compile.
var pointSyntax = regexp.MustCompile(`^(before|after):([\pL\pN_.~+/-]+):([1-9][0-9]{0,6})(?:#([1-9][0-9]{0,6}))?$`)

// ParsePoint is the inverse of [Point.String].
func ParsePoint(text string) (Point, error) {
	parts := pointSyntax.FindStringSubmatch(text)
	if parts == nil || utf8.RuneCountInString(parts[2]) > 200 {
		return Point{}, errors.New("write a site trigger as @before:FILE:LINE or @after:FILE:LINE, followed by #N for the Nth visit")
	}
	line, _ := strconv.Atoi(parts[3])  // the syntax bounds it
	visit, _ := strconv.Atoi(parts[4]) // 0 if there is none
	return Point{File: parts[2], Line: line, After: parts[1] == "after", Visit: max(visit, 1)}, nil
}

// Side returns "before" or "after".
func (p Point) Side() string {
	if p.After {
		return "after"
	}
	return "before"
}

// String returns a text such as "before:wal/wal.go:12" or "after:wal.go:12#3".
func (p Point) String() string {
	text := fmt.Sprintf("%s:%s:%d", p.Side(), p.File, p.Line)
	if p.Visit > 1 {
		text += fmt.Sprint("#", p.Visit)
	}
	return text
}
