// Package node is what the processes of the built-in targets have in common: the
// arguments that say where they live, the end of their life, and an append-only
// file.
package node

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/env"
)

// Args returns the arguments of a target's node at a place: the hidden
// subcommand, and flags for Parse. The options may be empty.
func Args(target, options string, place cluster.Place) []string {
	peers := xslices.Map(slices.Sorted(maps.Keys(place.Peers)), func(node cluster.Node) string { return node + "=" + place.Peers[node] })
	args := []string{
		"node", target,
		"--options=" + options,
		"--id=" + place.Node,
		"--listen=" + place.Listen,
		"--data=" + place.Data,
		"--peers=" + strings.Join(peers, ","),
	}
	if place.Members != nil {
		args = append(args, "--members="+strings.Join(place.Members, ","))
	}
	for _, name := range slices.Sorted(maps.Keys(place.Settings)) {
		args = append(args, "--set="+name+"="+place.Settings[name])
	}
	return args
}

// Parse is the inverse of Args, without the two leading words.
func Parse(target string, args []string) (place cluster.Place, options string, err error) {
	place.Peers = map[cluster.Node]string{}
	flags := flag.NewFlagSet("node "+target, flag.ContinueOnError)
	flags.SetOutput(io.Discard)
	flags.StringVar(&options, "options", "", "")
	flags.StringVar(&place.Node, "id", "", "")
	flags.StringVar(&place.Listen, "listen", "", "")
	flags.StringVar(&place.Data, "data", "", "")
	flags.Func("members", "", func(list string) error {
		place.Members = strings.Split(list, ",")
		return nil
	})
	flags.Func("set", "", func(setting string) error {
		if place.Settings == nil {
			place.Settings = map[string]string{}
		}
		name, value, _ := strings.Cut(setting, "=")
		place.Settings[name] = value
		return nil
	})
	flags.Func("peers", "", func(list string) error {
		for _, peer := range strings.Split(list, ",") {
			node, address, found := strings.Cut(peer, "=")
			if !found || node == "" || address == "" {
				return fmt.Errorf("%q is not NODE=ADDRESS", peer)
			}
			place.Peers[node] = address
		}
		return nil
	})
	err = flags.Parse(args)
	switch {
	case err != nil:
	case flags.NArg() > 0:
		err = fmt.Errorf("unexpected argument %q", flags.Arg(0))
	case place.Node == "" || place.Listen == "" || place.Data == "":
		err = errors.New("--id, --listen and --data are required")
	case place.Peers[place.Node] == "":
		err = fmt.Errorf("--peers does not include this node (--id %s)", place.Node)
	}
	if err != nil {
		err = fmt.Errorf("node %s: %w", target, err)
	}
	return place, options, err
}

// A Node serves at the listener, which is at its place's Listen, until ctx ends.
type Node func(ctx context.Context, listener net.Listener, e cluster.Env, options string) error

// Program returns a target's Program, which says how its node is run at a place. The options may be empty.
func Program(target, options string, run Node) func(cluster.Place) cluster.Program {
	return func(place cluster.Place) cluster.Program {
		return cluster.Program{
			Args: Args(target, options, place),
			Run:  func(ctx context.Context, e cluster.Env) error { return run.listen(ctx, e, options) },
		}
	}
}

// Run runs a node as this process.
func Run(target string, args []string, run Node) error {
	place, options, err := Parse(target, args)
	if err != nil {
		return err
	}
	return env.Run(place, func(ctx context.Context, e cluster.Env) error { return run.listen(ctx, e, options) })
}

func (run Node) listen(ctx context.Context, e cluster.Env, options string) error {
	listener, err := e.Network.Listen(e.Place.Listen)
	if err != nil {
		return err
	}
	defer listener.Close()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	e.Disk = failStop{e.Disk, end}
	err = run(ctx, listener, e, options)
	if why := context.Cause(ctx); why != nil && !errors.Is(why, context.Canceled) {
		return why
	}
	return err
}

// Logger returns a log of lines that begin with the node's name and the time.
func Logger(e cluster.Env) *log.Logger {
	return log.New(e.Log, e.Place.Node+" ", log.Ltime|log.Lmicroseconds)
}

// Members returns the nodes that serve together when this one begins with an empty disk: all peers,
// unless the place says otherwise.
func Members(place cluster.Place) []cluster.Node {
	if place.Members != nil {
		return place.Members
	}
	return slices.Sorted(maps.Keys(place.Peers))
}

// Others returns the place's peers except itself, sorted.
func Others(place cluster.Place) []cluster.Node {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(place.Peers)), func(n cluster.Node) bool { return n == place.Node })
}
