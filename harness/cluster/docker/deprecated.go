package docker

import "github.com/rashomon-io/rashomon/harness/cluster/docker/agent"

// Holder runs the process that keeps a node's namespaces alive, until it is killed.
//
// Deprecated: Call [Main], which runs this process when the command line asks for it.
func Holder(args []string) error { return agent.Holder(args) }

// Reaper runs the process that removes a session's containers after the harness has
// exited. Its only argument is the session.
//
// Deprecated: Call [Main], which runs this process when the command line asks for it.
func Reaper(args []string) error { return reap(args) }
