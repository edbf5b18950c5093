// Command service is every program of the recovery matrix: the nodes, the loads and the steps.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/verdicts/recovery/testdata/wire"
)

// pause separates the repetitions of a request.
const pause = 500 * time.Millisecond

var (
	name     = flag.String("node", "", "name of this node")
	address  = flag.String("address", "", "address to listen on or to ask; for insist and ping, a list with commas")
	data     = flag.String("data", "", "data directory")
	upstream = flag.String("store", "", "address of n1, which has the data")
	defects  = flag.String("defects", "{}", "the defect of each node, as JSON")
	run      = flag.Int("run", 0, "number of this run of the load")
	lastRun  = flag.Int("last-run", 0, "last run of the load that connects")
)

func main() {
	args := os.Args[1:]
	if args[0] == "script" { // The image has no shell, so a command of the suite is "#!/service script" and a line of arguments.
		text, err := os.ReadFile(args[1])
		must(err)
		_, line, _ := strings.Cut(string(text), "\n")
		args = strings.Fields(line)
	}
	must(flag.CommandLine.Parse(args[1:]))
	ctx := context.Background()
	request := strings.Join(flag.Args(), " ")
	switch args[0] {
	case "serve":
		var byNode map[string]wire.Defect
		must(json.Unmarshal([]byte(*defects), &byNode))
		serve(byNode[*name])
	case "work":
		record(wire.Entry{Event: wire.Started})
		watchStore(func() {})
	case "load":
		must(wire.Load(ctx, *address, *run, *lastRun))
	case "ask":
		answer, err := wire.Ask(ctx, *address, request)
		must(err)
		fmt.Println(answer)
	case "ping":
		for node := range strings.SplitSeq(*address, ",") {
			must(wire.Require(ctx, node, "ping"))
		}
	case "insist":
		insist(ctx, request)
	case "setup":
		insist(ctx, "ping")
		const complete = `{"antithesis_setup": {"status": "complete"}}` + "\n"
		must(os.WriteFile(filepath.Join(os.Getenv("ANTITHESIS_OUTPUT_DIR"), "sdk.jsonl"), []byte(complete), 0o644))
		time.Sleep(24 * time.Hour)
	default:
		log.Fatalf("unknown command %q", args[0])
	}
}

// insist repeats a request until each node has served it, because a command of a suite must not fail under faults.
func insist(ctx context.Context, request string) {
	for node := range strings.SplitSeq(*address, ",") {
		for wire.Require(ctx, node, request) != nil {
			time.Sleep(pause)
		}
	}
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
