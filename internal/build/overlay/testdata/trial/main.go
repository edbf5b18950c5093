// Command trial carries out a trial in virtual time: trial TARGET SEED DURATION DIRECTORY [REPLAYED].
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/async"
	"github.com/rashomon-io/rashomon/targets/lww"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/targets/raft"
	"github.com/rashomon-io/rashomon/targets/threepc"
	"github.com/rashomon-io/rashomon/targets/twopc"
	"github.com/rashomon-io/rashomon/workloads"
)

// unchecked workloads take no time for a verdict.
type unchecked struct{ harness.Workload }

func (unchecked) Check(context.Context, *history.Run, checker.Options) (result checker.Result) {
	return result
}

func main() {
	seed, err := strconv.ParseUint(os.Args[2], 10, 64)
	must(err)
	length, err := time.ParseDuration(os.Args[3])
	must(err)
	faults, err := nemesis.Parse("partition,kill,pause", length/3)
	must(err)
	trial := harness.Trial{
		World: sim.World(), Workload: unchecked{workloads.Register{}}, Nemesis: faults,
		Seed: seed, Quiet: length / 3, Duration: length, Recovery: length / 3, Dir: os.Args[4],
	}
	switch os.Args[1] {
	case "async":
		trial.Target = async.Target()
	case "lww":
		trial.Target = lww.Target()
	case "paxos":
		trial.Target = paxos.Target(paxos.Options{})
	case "raft":
		trial.Target = raft.Target(raft.Options{})
	case "2pc":
		trial.Target, trial.Workload = twopc.Target(twopc.Options{}), unchecked{workloads.AtomicCommit{}}
	case "3pc":
		trial.Target, trial.Workload = threepc.Target(threepc.Options{}), unchecked{workloads.AtomicCommit{}}
	}
	if len(os.Args) > 5 {
		trial.Nemesis = nemesis.Schedule{}
		trial, err = trial.Replay(os.Args[5])
		must(err)
	}
	bubble()
	_, _, err = harness.Run(context.Background(), trial)
	must(err)
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
