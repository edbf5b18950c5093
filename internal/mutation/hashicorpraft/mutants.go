// Package hashicorpraft lists the mutants of hashicorp/raft.
package hashicorpraft

import "github.com/rashomon-io/rashomon/internal/mutation/mutant"

// Library is hashicorp/raft with its mutants.
var Library = mutant.Library{Name: "hashicorp", Module: "github.com/hashicorp/raft"}
