package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	pagesDir    = "docs/results"
	startMarker = "<!-- measured:"
	endMarker   = "<!-- end measured -->"
)

// sectionHead matches a section from its start to the end of its commands.
var sectionHead = regexp.MustCompile(startMarker + " ([a-z-]+) ([a-z]+) -->\n\n```sh\n((?s:.*?))\n```\n")

// A section is a part of a page that commands regenerate.
type section struct {
	page, name, kind string
	commands         string
	head             string // the text from the start marker to the end of the commands
}

// findSections returns the named sections of the pages in dir, or all of them if there are no names.
func findSections(dir string, names []string) ([]section, error) {
	pages, _ := filepath.Glob(filepath.Join(dir, "*.md")) // The pattern is valid.
	var all []section
	for _, page := range pages {
		sections, err := readSections(page)
		if err != nil {
			return nil, err
		}
		all = append(all, sections...)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("no page in %s has a measured section; run this in the root of the checkout", dir)
	}
	var known []string
	for _, s := range all {
		if slices.Contains(known, s.name) {
			return nil, fmt.Errorf("two sections are named %s", s.name)
		}
		known = append(known, s.name)
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("no section is named %q; there are %s", name, strings.Join(known, ", "))
		}
	}
	return slices.DeleteFunc(all, func(s section) bool { return len(names) > 0 && !slices.Contains(names, s.name) }), nil
}

func readSections(page string) (sections []section, err error) {
	data, err := os.ReadFile(page)
	if err != nil {
		return nil, err
	}
	for _, part := range strings.Split(string(data), startMarker)[1:] {
		match := sectionHead.FindStringSubmatch(startMarker + part)
		if match == nil || extractors[match[2]] == nil || !strings.Contains(part, endMarker) {
			line, _, _ := strings.Cut(part, "\n")
			return nil, fmt.Errorf("%s: the section %q needs a name, a known kind, commands and %q", page, startMarker+line, endMarker)
		}
		sections = append(sections, section{page: page, name: match[1], kind: match[2], commands: match[3], head: match[0]})
	}
	return sections, nil
}

// replace puts text after the section's commands. It reads the page again, which may have changed while they ran.
func (s section) replace(text string) error {
	data, err := os.ReadFile(s.page)
	if err != nil {
		return err
	}
	before, rest, _ := strings.Cut(string(data), s.head)
	_, after, found := strings.Cut(rest, endMarker)
	if !found {
		return fmt.Errorf("its commands were edited while they ran, with this result:\n%s", text)
	}
	return os.WriteFile(s.page, []byte(before+s.head+"\n"+text+"\n\n"+endMarker+after), 0o666)
}
