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

// markdownTables returns the lines that are rows of a table, with a blank line after each table.
func markdownTables(output string) (string, error) {
	var tables strings.Builder
	inTable := false
	for line := range strings.Lines(output + "\n\n") {
		isRow := strings.HasPrefix(line, "|")
		if isRow {
			tables.WriteString(line)
		} else if inTable {
			tables.WriteString("\n")
		}
		inTable = isRow
	}
	if tables.Len() == 0 {
		return "", errors.New("the commands printed no table")
	}
	return tables.String(), nil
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
