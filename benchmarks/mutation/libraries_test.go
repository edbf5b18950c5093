package main

import (
	"strings"
	"testing"
)

func TestEditsApply(t *testing.T) {
	seen := map[string]bool{}
	for _, library := range libraries {
		source, err := library.Source(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := library.Edited(source); err != nil {
			t.Error(err)
		}
		for _, m := range library.Mutants {
			if seen[m.Name] || !strings.HasPrefix(m.Name, library.Name+"-") || m.Bug == "" {
				t.Errorf("mutant %q needs a unique name that starts with %q, and a description", m.Name, library.Name+"-")
			}
			seen[m.Name] = true
		}
	}
}
