//go:build linux || darwin

// Package attach is the world of one cluster that exists already, such as a team's
// staging: it has the addresses of the nodes, and the commands that kill, start, pause
// and resume one.
//
//	world := attach.World(attach.Cluster{
//		Name:    "staging",
//		Consent: "staging", // this may break it
//		Prefix:  "rashomon/",
//		Nodes:   []attach.Node{{Name: "db1", Address: "10.0.0.1:6379"}, {Name: "db2", Address: "10.0.0.2:6379"}},
//		Kill:    []string{"ssh", "{name}", "sudo", "systemctl", "kill", "-s", "KILL", "redis"},
//		Start:   []string{"ssh", "{name}", "sudo", "systemctl", "start", "redis"},
//	})
//
// # Consent
//
// Nothing is done without it: Cluster.Consent must be Cluster.Name. A file has no
// consent, so that whoever runs a trial gives it each time.
//
// # Data
//
// Every key that a workload writes begins with Cluster.Prefix and a word of the trial's
// own. So a trial neither touches the data of others nor finds that of the trial before;
// its own stays there. An operation without a key ends the trial before it is sent. What
// the target's Ready and Prepare write is the target's to say. Nodes' data is not copied.
//
// # Faults
//
// Nodes are killed and paused, and links cut, by the commands. Clocks and disks are not
// touched. Two trials of one user and machine cannot have the same node at once.
// Commands are words, not a shell's line. They are carried out by a guardian, a process
// in a session of its own that outlives the harness: however that ends, the guardian
// starts what was killed and resumes what was paused. What it could not undo then is in
// logs/attach.log of the run directory. The guardian is this very binary: call Main, or
// rashomon.Command's, first thing in main, and in TestMain.
package attach

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Cluster is one that exists.
type Cluster struct {
	// Name is what consent is given to.
	Name string `json:"name"`
	// Consent says that faults may break the cluster: it must be Name.
	Consent string `json:"-"`
	// Prefix begins every key that a workload writes, such as "rashomon/".
	Prefix string `json:"prefix"`
	// Nodes are n1, n2, … in this order. All of them run.
	Nodes []Node `json:"nodes"`
	// Kill, Start, Pause and Resume are commands, of which each word may have {name},
	// {address}, {host} and {port} of the node. A command ends when it is done, with
	// status 0, and is ended after CommandTimeout. Kill needs Start and Pause Resume,
	// which undo them; what is missing is not done.
	Kill   []string `json:"kill,omitempty"`
	Start  []string `json:"start,omitempty"`
	Pause  []string `json:"pause,omitempty"`
	Resume []string `json:"resume,omitempty"`
	// Stop is a command that shuts the node down gracefully. It needs Kill, which follows if it
	// fails or times out. Without Runs, it must not end before the node has exited.
	Stop []string `json:"stop,omitempty"`
	// Cut and Heal are commands that sever the link from one node to another, silently, and
	// mend it. Besides the words above, which are of the node where packets arrive, they may
	// have {from-name}, {from-address}, {from-host} and {from-port} of the other. Heal must not
	// mind a link that is whole.
	Cut  []string `json:"cut,omitempty"`
	Heal []string `json:"heal,omitempty"`
	// Logs is a command that goes on to write what the node logs from now on, as tail -F
	// does. It is ended with the trial.
	Logs []string `json:"logs,omitempty"`
	// Runs is a command that ends with status 0 if the node runs, paused or not, with
	// 255 if nobody knows, as ssh's, and otherwise if it does not. If there is one, a
	// kill is over when it says so, and a start.
	Runs []string `json:"runs,omitempty"`
}

// A Node is one of a cluster's.
type Node struct {
	// Name is the cluster's own for it, in commands and errors.
	Name string `json:"name"`
	// Address is the TCP address at which it serves clients.
	Address string `json:"address"`
	// Ports are further addresses, by the names in the target's Ports.
	Ports map[string]string `json:"ports,omitempty"`
}

// CommandTimeout bounds each command.
const CommandTimeout = 10 * time.Second

// Read returns the cluster that a JSON file describes.
func Read(path string) (Cluster, error) {
	var c Cluster
	file, err := os.Open(path)
	if err != nil {
		return c, err
	}
	defer file.Close()
	decoder := json.NewDecoder(file)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&c); err != nil {
		return Cluster{}, fmt.Errorf("%s is not a valid cluster file: %w", path, explainJSON(err))
	}
	return c, nil
}

// explainJSON rewords the decoding errors that name Go types or say only "EOF".
func explainJSON(err error) error {
	mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case errors.Is(err, io.EOF):
		return errors.New("the file is empty")
	case !ok:
		return err
	case mismatch.Field == "":
		return fmt.Errorf("want a JSON object, got a JSON %s", mismatch.Value)
	}
	want := "an object"
	if kind := mismatch.Type.Kind(); kind == reflect.Slice {
		want = "an array"
	} else if kind == reflect.String {
		want = "a string"
	}
	return fmt.Errorf("field %q: want %s, got a JSON %s", mismatch.Field, want, mismatch.Value)
}

// Validate returns what no trial can use, in a line.
func (c Cluster) Validate() error {
	switch {
	case c.Name == "" || c.Name != strings.TrimSpace(c.Name):
		return fmt.Errorf("invalid name %q for the attached cluster (want a non-empty name with no surrounding spaces)", c.Name)
	case c.Consent != c.Name:
		return fmt.Errorf("faults may damage the cluster %q, so your consent is required: pass its name to --consent (got %q)", c.Name, c.Consent)
	case c.Prefix == "" || strings.ContainsFunc(c.Prefix, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }):
		return fmt.Errorf("cluster %q has the invalid key prefix %q (want a non-empty prefix without spaces, such as rashomon/)", c.Name, c.Prefix)
	case len(c.Nodes) < 1 || len(c.Nodes) > cluster.MaxNodes:
		return fmt.Errorf("cluster %q has %d nodes (want 1 to %d)", c.Name, len(c.Nodes), cluster.MaxNodes)
	case len(c.Kill) > 0 && len(c.Start) == 0:
		return fmt.Errorf("cluster %q has a kill command but no start command", c.Name)
	case len(c.Stop) > 0 && len(c.Kill) == 0:
		return fmt.Errorf("cluster %q has a stop command but no kill command, which is needed if a node does not stop", c.Name)
	case len(c.Pause) > 0 && len(c.Resume) == 0:
		return fmt.Errorf("cluster %q has a pause command but no resume command", c.Name)
	case len(c.Cut) > 0 && len(c.Heal) == 0:
		return fmt.Errorf("cluster %q has a cut command but no heal command", c.Name)
	}
	for i, node := range c.Nodes {
		if node.Name == "" {
			return fmt.Errorf("node %d of cluster %q has no name", i+1, c.Name)
		}
		if slices.ContainsFunc(c.Nodes[:i], func(other Node) bool { return other.Name == node.Name || other.Address == node.Address }) {
			return fmt.Errorf("node %s (%s) is listed twice in cluster %q", node.Name, node.Address, c.Name)
		}
		for _, address := range slices.AppendSeq([]string{node.Address}, maps.Values(node.Ports)) {
			if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
				return fmt.Errorf("node %s of cluster %q has the invalid address %q (want HOST:PORT)", node.Name, c.Name, address)
			}
		}
	}
	return nil
}

// World returns the world of that cluster.
func World(c Cluster) worlds.Standing { return &world{c} }

type world struct{ of Cluster }

// worldName is what --world takes, before a colon and a file.
const worldName = "attach"

func (world) Name() string { return worldName }

// Size implements worlds.Standing.
func (w world) Size() int { return len(w.of.Nodes) }

// KeyPrefix implements worlds.Standing.
func (w world) KeyPrefix() string { return w.of.Prefix }

func (w world) Supports(_ context.Context, fault cluster.Fault) error {
	commands := map[cluster.Fault][]string{cluster.KillFault: w.of.Kill, cluster.StopFault: w.of.Stop, cluster.PauseFault: w.of.Pause, cluster.CutFault: w.of.Cut}
	switch {
	case len(commands[fault]) > 0:
		return nil
	case fault == cluster.StopFault:
		return fmt.Errorf("cluster %q has no stop command", w.of.Name)
	case fault == cluster.KillFault:
		return fmt.Errorf("cluster %q has no kill and start commands", w.of.Name)
	case fault == cluster.PauseFault:
		return fmt.Errorf("cluster %q has no pause and resume commands", w.of.Name)
	case fault == cluster.CutFault:
		return fmt.Errorf("cluster %q has no cut and heal commands", w.of.Name)
	}
	return errors.New("an attached cluster supports only kill, stop, pause and partition faults")
}

// Build implements cluster.World. No node is touched before it is killed or paused.
func (w world) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	if err := w.fits(spec); err != nil {
		return nil, fmt.Errorf("cannot attach: %w", err)
	}
	guardian, err := startGuardian(w.of, spec)
	if err != nil {
		return nil, fmt.Errorf("cannot attach to %q: %w", w.of.Name, err)
	}
	if err := guardian.carryOut(ctx, claim, ""); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot attach to %q: %w", w.of.Name, err), guardian.dismiss())
	}
	a := &attached{of: w.of, nodes: map[cluster.Node]*node{}, cut: map[cluster.Link]bool{}, guardian: guardian, closeOnce: sync.OnceValue(guardian.dismiss)}
	a.Directory = lifecycle.Directory{Names: spec.Nodes, Roles: spec.Roles, Direct: a.address}
	for i, name := range spec.Nodes {
		a.nodes[name] = &node{Node: w.of.Nodes[i], state: cluster.Down}
	}
	return a, nil
}

// fits returns why the trial's cluster is not this one.
func (w world) fits(spec cluster.Spec) error {
	if err := errors.Join(spec.Validate(), w.of.Validate()); err != nil {
		return err
	}
	if len(spec.Nodes) != len(w.of.Nodes) {
		return fmt.Errorf("the trial needs %d nodes, but cluster %q has %d", len(spec.Nodes), w.of.Name, len(w.of.Nodes))
	}
	for _, port := range spec.Ports {
		for _, node := range w.of.Nodes {
			if node.Ports[port] == "" {
				return fmt.Errorf("node %s has no address for port %q, which the target needs; add it to the node's ports", node.Name, port)
			}
		}
	}
	return nil
}
