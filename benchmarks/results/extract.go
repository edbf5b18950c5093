package main

import (
	"errors"
	"slices"
	"strings"
)

// extractors has a function for each kind of section. It returns the Markdown for the commands' output, which is empty
// or ends with a blank line.
var extractors = map[string]func(output string) (string, error){
	"table":      markdownTables,
	"comparison": comparisonTable,
	"page":       func(string) (string, error) { return "", nil },
}

// markdownTables returns the lines that are rows of a table, with a blank line after each table. It joins consecutive tables
// that have the same header.
func markdownTables(output string) (string, error) {
	const headerLines = 2
	var tables, current []string
	header := ""
	for line := range strings.Lines(output + "\n\n") {
		switch {
		case strings.HasPrefix(line, "|"):
			current = append(current, line)
			continue
		case len(current) == 0:
		case current[0] == header && len(current) >= headerLines:
			tables[len(tables)-1] += strings.Join(current[headerLines:], "")
		default:
			header = current[0]
			tables = append(tables, strings.Join(current, ""))
		}
		current = nil
	}
	if len(tables) == 0 {
		return "", errors.New("the commands printed no table")
	}
	return strings.Join(tables, "\n") + "\n", nil
}

// comparisonTable returns the table of who could read and write, without the indentation that go test adds.
func comparisonTable(output string) (string, error) {
	lines := strings.Split(output+"\n", "\n")
	first := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line), "majority side") })
	if first < 0 {
		return "", errors.New("the commands printed no comparison")
	}
	lines = lines[first:]
	lines = lines[:slices.IndexFunc(lines, func(line string) bool { return strings.TrimSpace(line) == "" })]
	indent := len(lines[0])
	for _, line := range lines {
		indent = min(indent, len(line)-len(strings.TrimLeft(line, " ")))
	}
	for i, line := range lines {
		lines[i] = line[indent:]
	}
	return "```text\n" + strings.Join(lines, "\n") + "\n```\n\n", nil
}
