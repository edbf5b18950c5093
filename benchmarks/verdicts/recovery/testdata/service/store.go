package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

// A store has registers and locks. Its journal survives a kill, but not a power loss.
type store struct {
	mu      sync.Mutex
	values  map[string]string
	journal *os.File
}

func openStore() *store {
	journal, err := os.OpenFile(filepath.Join(*data, "journal"), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	must(err)
	text, err := io.ReadAll(journal)
	must(err)
	s := &store{values: map[string]string{}, journal: journal}
	for line := range strings.Lines(string(text)) {
		key, value, _ := strings.Cut(line, " ")
		s.values[key] = strings.TrimSpace(value)
	}
	return s
}

func (s *store) apply(request string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	words := strings.Split(request, " ")
	kind, key, values := words[0], words[1], words[2:]
	switch kind {
	case "read":
		return "ok " + s.values[key]
	case "write":
		return s.swap(key, s.values[key], values[0])
	case "cas":
		return s.swap(key, values[0], values[1])
	case "acquire":
		return s.swap(key, "", values[0])
	case "release":
		return s.swap(key, values[0], "")
	}
	return "fail"
}

func (s *store) swap(key, expected, value string) string {
	if s.values[key] != expected {
		return "no"
	}
	_, err := fmt.Fprintln(s.journal, key, value)
	must(err)
	s.values[key] = value
	return "ok"
}

// countStart returns the number of earlier starts.
func (s *store) countStart() int {
	marks := s.values["starts"]
	s.swap("starts", marks, marks+"x")
	return len(marks)
}
