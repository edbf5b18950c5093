package agent

import (
	"fmt"
	"os"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent/vdso"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
)

const (
	// Binary is the path of the binary with these roles in the containers of targets. It has a
	// directory of its own, which can be a volume.
	Binary = "/.rashomon/rashomon"
	// PodRole is that of all that pods need beside these: see package kubernetes.
	PodRole = "pod"
)

// Serve carries out the role that the command line names first, and exits; it returns if
// that names none. Besides those of this package, a program may have others.
func Serve(others map[string]func(args []string) error) {
	if len(os.Args) < 2 {
		return
	}
	role := map[string]func(args []string) error{
		"holder": hold, "agent": Main, "gate": vdso.Gate, "disk": onDisk, "command": runCommandFile,
		"listening-addresses": printListeners, "redirect-port": redirectPort,
		DriverRole: runDriver, ExecutablesRole: printExecutables, CollectorRole: collectAssertions, AssertionsRole: printAssertions,
	}[os.Args[1]]
	if role == nil {
		role = others[os.Args[1]]
	}
	if role == nil {
		return
	}
	if err := role(os.Args[2:]); err != nil {
		before := ""
		if os.Args[1] == "gate" || os.Args[1] == "disk" || os.Args[1] == "command" { // which come before a target
			before = lifecycle.NotBegun
		}
		fmt.Fprintf(os.Stderr, "%s%s: %v\n", before, os.Args[1], err)
		os.Exit(1)
	}
	os.Exit(0)
}
