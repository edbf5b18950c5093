//go:build linux || darwin

package attach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A verb is what can be done to a node.
type verb string

const (
	claim  verb = "claim" // all nodes, for this trial
	find   verb = "find"  // that it runs
	follow verb = "read the logs of"
	kill   verb = "kill"
	stop   verb = "stop"
	start  verb = "start"
	pause  verb = "pause"
	resume verb = "resume"
	cut    verb = "cut" // a link
	heal   verb = "heal"
	// revive resumes, and then starts: of a paused node that may have been killed.
	revive verb = "resume and start"
)

const (
	// pollEvery is how often a node is asked whether it runs.
	pollEvery = 100 * time.Millisecond
	// undoTries and undoEvery bound how often an undo that fails is tried.
	undoTries = 3
	undoEvery = time.Second
	// quoted bounds what is told of a command's output, in bytes.
	quoted = 500
)

// A hand carries out commands, and undoes what they did. Its methods may be called
// concurrently, but for the same node.
type hand struct {
	of    Cluster
	nodes map[cluster.Node]Node
	logs  string // the directory
	owner int    // the harness's process
	locks []*os.File

	mu      sync.Mutex
	undo    map[cluster.Node]verb // what undoes what was done, or was about to be; of links, too, as n1>n2
	readers []*exec.Cmd           // of logs
}

func newHand(of Cluster, names []cluster.Node) *hand {
	h := &hand{of: of, nodes: map[cluster.Node]Node{}, undo: map[cluster.Node]verb{}}
	for i, name := range names {
		h.nodes[name] = of.Nodes[i]
	}
	return h
}

// owes notes what is to be undone from now on; nothing if it is no verb.
func (h *hand) owes(name cluster.Node, undo verb) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.undo[name] = undo
}

// intends notes what will undo an action, whatever comes of it.
func (h *hand) intends(do verb, name cluster.Node) {
	switch do {
	case pause:
		h.owes(name, resume)
	case cut:
		h.owes(name, heal)
	case kill, stop:
		undo := start
		if was := h.owed(name); was == resume || was == revive { // it may stay paused
			undo = revive
		}
		h.owes(name, undo)
	}
}

// did notes what is left to undo after an action has succeeded.
func (h *hand) did(do verb, name cluster.Node) {
	switch do {
	case start, resume, heal:
		h.owes(name, "")
	case kill, stop:
		h.owes(name, start)
	}
}

func (h *hand) owed(name cluster.Node) verb {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.undo[name]
}

// carryOut does it to the node, and returns when it is done.
func (h *hand) carryOut(do verb, name cluster.Node) (err error) {
	ctx, cancel := context.WithTimeoutCause(context.Background(), CommandTimeout, fmt.Errorf("timed out after %v", CommandTimeout))
	defer cancel()
	commands := map[verb][]string{cut: h.of.Cut, heal: h.of.Heal, pause: h.of.Pause, resume: h.of.Resume, kill: h.of.Kill, stop: h.of.Stop, start: h.of.Start}
	h.intends(do, name)
	switch do {
	case claim:
		return h.claim()
	case find:
		return h.find(ctx, name)
	case follow:
		return h.follow(name)
	case cut, heal, pause, resume:
		err = h.command(ctx, commands[do], name)
	case kill, stop, start:
		if err = h.command(ctx, commands[do], name); err == nil {
			err = h.await(ctx, name, do == start)
		}
	default:
		return fmt.Errorf("unknown node action %q", do)
	}
	if err == nil {
		h.did(do, name)
	}
	return err
}

// find returns nil if the node runs.
func (h *hand) find(ctx context.Context, name cluster.Node) error {
	if len(h.of.Runs) == 0 {
		if err := serves(ctx, h.nodes[name].Address); err != nil {
			return fmt.Errorf("the node does not accept connections and was left untouched: %w", err)
		}
		return nil
	}
	runs, err := h.runs(ctx, name)
	if err == nil && !runs {
		err = errors.New("the node is not running and was left untouched; start it first")
	}
	return err
}

// await waits until the node runs, or does not, if there is a command that tells.
func (h *hand) await(ctx context.Context, name cluster.Node, want bool) error {
	if len(h.of.Runs) == 0 {
		return nil
	}
	var why error
	for {
		runs, err := h.runs(ctx, name)
		if err == nil && runs == want {
			return nil
		}
		if err == nil {
			told := map[bool]string{true: "is not running", false: "is still running"}[want]
			err = fmt.Errorf("%q reports that the node %s", strings.Join(h.words(h.of.Runs, name), " "), told)
		}
		if why == nil || ctx.Err() == nil { // an answer that was cut short says less than the one before
			why = err
		}
		if !concurrently.Sleep(ctx, pollEvery) {
			return fmt.Errorf("%w after %v", why, CommandTimeout)
		}
	}
}

func (h *hand) runs(ctx context.Context, name cluster.Node) (bool, error) {
	const unknown = 255 // as ssh's
	err := h.command(ctx, h.of.Runs, name)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() && exit.ExitCode() != unknown {
		return false, nil
	}
	return err == nil, err
}

func (h *hand) words(command []string, name cluster.Node) []string {
	from, to := cluster.Node(""), name
	if link, err := cluster.ParseLink(name); err == nil {
		from, to = link.From, link.To
	}
	fill := strings.NewReplacer(append(h.fillings("", to), h.fillings("from-", from)...)...)
	return xslices.Map(command, fill.Replace)
}

// fillings are a node's words, and what they stand for.
func (h *hand) fillings(prefix string, name cluster.Node) []string {
	node := h.nodes[name]
	host, port, _ := net.SplitHostPort(node.Address)
	return []string{"{" + prefix + "name}", node.Name, "{" + prefix + "address}", node.Address, "{" + prefix + "host}", host, "{" + prefix + "port}", port}
}

// command runs a command to its end. Its output goes to a file, which a daemon that it
// has started may keep.
func (h *hand) command(ctx context.Context, command []string, name cluster.Node) error {
	words := h.words(command, name)
	output, err := os.CreateTemp("", "rashomon-attach-*")
	if err != nil {
		return err
	}
	defer output.Close()
	if err := os.Remove(output.Name()); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err = cmd.Run()
	if err == nil {
		return nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	said := make([]byte, quoted)
	n, readErr := output.ReadAt(said, 0)
	if readErr != nil && readErr != io.EOF {
		return readErr
	}
	told := cmp.Or(strings.Join(strings.Fields(string(said[:n])), " "), "no output")
	return fmt.Errorf("%q: %w: %s", strings.Join(words, " "), err, told)
}

// undoAll undoes everything on all nodes and links at once, and returns what it could not.
func (h *hand) undoAll() error {
	h.mu.Lock()
	names := slices.Collect(maps.Keys(h.undo))
	h.mu.Unlock()
	return concurrently.Each(names, h.undoOn)
}

func (h *hand) undoOn(name cluster.Node) (err error) {
	undo := h.owed(name)
	if undo == "" {
		return nil
	}
	if undo == revive {
		ctx, cancel := context.WithTimeout(context.Background(), CommandTimeout)
		_ = h.command(ctx, h.of.Resume, name) // it may be gone
		cancel()
		undo = start
	}
	if undo == start && len(h.of.Runs) > 0 {
		ctx, cancel := context.WithTimeout(context.Background(), CommandTimeout)
		defer cancel()
		if runs, err := h.runs(ctx, name); err == nil && runs { // the kill has failed, or somebody else has started it
			return nil
		}
	}
	retry := time.NewTicker(undoEvery)
	defer retry.Stop()
	for try := range undoTries {
		if try > 0 {
			<-retry.C
		}
		if err = h.carryOut(undo, name); err == nil {
			return nil
		}
	}
	if own := h.nodes[name].Name; own != "" {
		name += " (" + own + ")"
	}
	return fmt.Errorf("cannot restore %s; %s it manually: %w", name, undo, err)
}
