package main

import (
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/etcdraft"
	"github.com/rashomon-io/rashomon/benchmarks/mutation/hashicorpraft"
	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
)

// libraries are the mutated libraries. Each has a package with its scripts, named in
// scriptPackages, and a target in the worker.
var libraries = []mutant.Library{hashicorpraft.Library, etcdraft.Library}

var scriptPackages = map[string]string{
	hashicorpraft.Library.Name: "./hashicorpraft",
	etcdraft.Library.Name:      "./etcdraft/target",
}

// choose returns the libraries with only the named mutants. A library's name selects all its
// mutants, and no names select everything.
func choose(names []string) ([]mutant.Library, error) {
	var chosen []mutant.Library
	known := map[string]bool{}
	for _, library := range libraries {
		known[library.Name] = true
		all := len(names) == 0 || slices.Contains(names, library.Name)
		var mutants []mutant.Mutant
		for _, m := range library.Mutants {
			known[m.Name] = true
			if all || slices.Contains(names, m.Name) {
				mutants = append(mutants, m)
			}
		}
		library.Mutants = mutants
		if all || len(mutants) > 0 {
			chosen = append(chosen, library)
		}
	}
	for _, name := range names {
		if !known[name] {
			return nil, fmt.Errorf("unknown mutant or library %q; see \"go run . list\"", name)
		}
	}
	return chosen, nil
}
