// Package agent is the program that runs beside each node in a container. Tests need not import it. It is public because
// the docker world builds that program in the user's module, which cannot import internal packages.
package agent

import "github.com/rashomon-io/rashomon/harness/cluster/internal/agent"

// Main runs the agent and exits, if the command line asks for it. Otherwise it returns at once.
func Main() { agent.Serve(nil) }
