package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/node/calendar"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// The helper is this program with initHelperArgument and the directory of a request. See savedInit.
const initHelperArgument = "-rashomon.init-helper"

// maxInitOutput limits the output of a reusable command, which each trial holds in memory.
const maxInitOutput = 1 << 20

// The program may be a user's test, which has no other place to become the helper.
func init() {
	if len(os.Args) != 3 || os.Args[1] != initHelperArgument {
		return
	}
	hooks.EndInit()
	if err := serveInit(os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// serveInit writes the result of the request in a directory. An earlier export stays, because a trial may be using it.
func serveInit(dir string) error {
	var request initRequest
	err := textfile.ReadJSON(filepath.Join(dir, initRequestFile), &request)
	var result initResult
	if err == nil {
		result.Disk, err = os.MkdirTemp(dir, "disk-")
	}
	if err != nil {
		return err
	}
	scratch := result.Disk + ".logs"
	defer os.RemoveAll(scratch)
	var failure error
	err = world{}.Live(context.Background(), 1, dir, func(context.Context, string, func(func())) { failure = request.run(scratch, &result) })
	if err != nil {
		return err
	}
	result.Reusable = failure == nil
	return runfiles.WriteJSON(filepath.Join(dir, initResultFile), result)
}

// run runs the command in a cluster in which nothing else runs. An error means that the result is not reusable.
func (r initRequest) run(logsDir string, result *initResult) (err error) {
	command := cluster.Program{
		Path: r.Path, Args: r.Args, Env: r.Env, Files: r.Files, Init: cluster.Init{Files: r.InitFiles},
		SimulatedMemory: r.Memory, SimulatedDisk: r.Disk,
	}
	spec := cluster.Spec{Nodes: r.Nodes, Dependencies: r.Dependencies, Logs: logsDir, Program: func(cluster.Place) cluster.Program { return command }}
	if !r.OnLoopback {
		spec.Services.Port = mainPort
	}
	s, err := build(spec, 1, nil, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	s.setDate(calendar.At(r.Date))
	var output bytes.Buffer
	n, sys, began := s.nodes[r.Node], s.system, time.Now()
	n.starts++
	n.machine.disk.Limit(r.Disk)
	failure, err := n.machine.executeInit(command, &output)
	result.Read = sys.admitted
	_, noAssertions := os.Stat(string(logs.NewAntithesisFile(filepath.Join(logsDir, r.Node), n.starts)))
	hasOtherEffects := sys.stack.Used || noAssertions == nil || !sys.deviations.IsEmpty()
	if err != nil || failure != "" || hasOtherEffects || output.Len() > maxInitOutput {
		return errors.New("the trial must run it")
	}
	result.Took, result.Output, result.Untested = time.Since(began), output.Bytes(), sys.untested
	return n.machine.disk.Export(result.Disk)
}
