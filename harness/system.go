package harness

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/testflags"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/env"
)

// A System is a target as a command line names it, before its options are chosen.
type System struct {
	Name string
	// About is one line, for lists.
	About string
	// Options are examples of what may follow the name and a colon, such as
	// "reads=local". If there are none, the system has no options.
	Options []string
	// Needs is what the command does not bring along; empty if nothing.
	Needs string
	// ComparedIn names the worlds in which a comparison of no systems in
	// particular tries this one.
	ComparedIn []string
	// Target returns the target, given what followed the colon: empty, or as the
	// system reads it. Its error says what is wrong with that.
	Target func(options string) (Target, error)
	// Node runs a node until it ends, if nodes are the command's own binary and their
	// cluster.Program has Args; else nil. Its arguments are those that follow "node" and
	// Name.
	Node func(args []string) error
}

// ParseTarget returns the target that NAME or NAME:OPTIONS means among the systems.
func ParseTarget(systems []System, text string) (Target, error) {
	name, options, _ := strings.Cut(text, ":")
	system, err := systemByName(systems, name)
	if err != nil {
		return Target{}, err
	}
	if options != "" && len(system.Options) == 0 {
		return Target{}, fmt.Errorf("target %s takes no options, got %q", name, options)
	}
	target, err := system.Target(options)
	if err != nil {
		return Target{}, fmt.Errorf("target %s: %w", name, err)
	}
	return target, nil
}

func systemByName(systems []System, name string) (System, error) {
	names := xslices.Map(systems, func(system System) string { return system.Name })
	if i := slices.Index(names, name); i >= 0 {
		return systems[i], nil
	}
	return System{}, fmt.Errorf("unknown target %q (available: %s)", name, strings.Join(names, ", "))
}

// NodeMain runs a node of one of the systems, and exits, if the command line asks
// for that: "node", a system's name, and its Node's arguments. Call it first thing in
// main, and in TestMain, if worlds start nodes from this very binary.
//
// A system needs no Node if the cluster.Program of its nodes is a Run and nothing else:
// the process then asks its Target, by the Name and Options that the trial's has, for Run.
func NodeMain(systems []System) {
	if len(os.Args) < 3 || os.Args[1] != "node" {
		return
	}
	name, options, _ := strings.Cut(os.Args[2], ":")
	system, err := systemByName(systems, name)
	switch badFlags := testflags.Adopt(); {
	case badFlags != nil:
		err = badFlags
	case err != nil: // in a container, this may be another binary than the trial's
		err = fmt.Errorf("%w; if this is a custom target, build its command with CGO_ENABLED=0", err)
	case system.Node == nil && len(os.Args) == 4:
		err = system.run(options, os.Args[3])
	case system.Node == nil:
		err = errors.New("this program does not contain the target's node code")
	default:
		err = system.Node(os.Args[3:])
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "node %s: %v\n", os.Args[2], err)
		os.Exit(1)
	}
	os.Exit(0)
}

// runs returns the arguments that have this very binary run the target's node at a place.
func (t Target) runs(place cluster.Place) []string {
	text, _ := json.Marshal(place) // of strings
	return []string{"node", t.Name + ":" + t.Options, string(text)}
}

// run is what they ask for.
func (s System) run(options, text string) error {
	var place cluster.Place
	if err := json.Unmarshal([]byte(text), &place); err != nil {
		return err
	}
	target, err := s.Target(options)
	if err != nil {
		return err
	}
	program := target.Program(place)
	if !program.IsFunction() {
		return errors.New("the target's cluster.Program has no Run function and no Main function")
	}
	return env.RunProgram(place, program)
}

// Serves returns what the target's clients lack that the workload needs; nil if
// nothing. There is no cluster yet: whether a client can be opened all the same is
// known, or else a trial will tell.
func Serves(ctx context.Context, target Target, workload Workload) (lack error, known bool) {
	lack, err := bindsOffline(ctx, Trial{Target: target, Workload: workload})
	return lack, err == nil
}

// nowhere is a cluster of one node that is not there, good for its addresses only.
type nowhere struct{ cluster.Cluster }

func (nowhere) Nodes() []cluster.Node                     { return cluster.Names(1) }
func (nowhere) ClientAddress(cluster.Node, string) string { return "127.0.0.1:1" }
