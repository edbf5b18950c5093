// Command sidecar is what runs beside a node in containers, if the harness's own binary
// cannot: holder, agent and gate. It is small, and so is soon built.
package main

import (
	"fmt"
	"os"

	"github.com/rashomon-io/rashomon/harness/cluster/docker/agent"
)

func main() {
	agent.Main()
	fmt.Fprintln(os.Stderr, "usage: sidecar holder|agent|gate")
	os.Exit(2)
}
