// Command worker runs one hunt for the mutation benchmark, which builds it with the edited
// libraries and the deterministic runtime. See package protocol for its input and output.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/protocol"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/hunt"
	"github.com/rashomon-io/rashomon/harness/spec"
)

var catalog = spec.Catalog{Target: target}

// target returns the target that a name of the form LIBRARY:CHECKS describes.
func target(name string) (harness.Target, error) {
	library, checks, _ := strings.Cut(name, ":")
	t, known := targets[library]
	if !known {
		return t, fmt.Errorf("the library %q has no target", library)
	}
	switch protocol.Checks(checks) {
	case protocol.Trace:
	case protocol.Probe:
		t.ReplicatedLog = harness.ReplicatedLog{}
	case protocol.History:
		t.ReplicatedLog, t.Probe = harness.ReplicatedLog{}, harness.Probe{}
	default:
		return t, fmt.Errorf("unknown checks %q", checks)
	}
	return t, nil
}

func main() {
	hunt.Main(catalog)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	var request protocol.Request
	if len(os.Args) != 2 || json.Unmarshal([]byte(os.Args[1]), &request) != nil {
		return errors.New("the only argument must be a request in JSON")
	}
	response, err := search(ctx, request)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(response)
}
