// Command rashomon tests distributed systems for consistency under fault injection. See
// "rashomon --help" and the README.
package main

import (
	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon"
	"github.com/rashomon-io/rashomon/internal/textbook"
	"github.com/rashomon-io/rashomon/targets"
)

func main() {
	rashomon.Command{Name: "rashomon", Targets: targets.All, Commands: []*cobra.Command{textbook.Command(targets.All)}}.Main()
}
