package docker

import (
	"context"
	"fmt"
	"net/netip"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/power"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// outputTimeout bounds the wait for a dead container's last words.
const outputTimeout = 30 * time.Second

// A node is a holder, an agent and a target.
type node struct {
	*containers
	life lifecycle.Node[*run]

	// From Build on, these do not change.
	name       cluster.Node
	place      cluster.Place
	ports      map[string]int // by the names in Spec.Ports; the main port's name is empty
	holder     string         // the container's ID
	holderLog  logs.File
	holderEnds *stdio
	agent      *agent.Client
	agentID    string // the container's
	agentLog   logs.File
	hello      agent.Response // what the agent can do
	custom     *customNode    // nil unless testcontainers code describes the node
	dataDirs   []string       // on the node's disk; nil if that is Place.Data itself

	addressing sync.Mutex // guards ip and addresses after Build
	ip         netip.Addr
	addresses  map[int]string // where this machine reaches each port

	wiped       atomic.Bool  // its next start needs a new container
	listened    atomic.Bool  // it has been seen to listen on its main port
	onUsualPort atomic.Int32 // how often it has been seen on usualPort while mayFallBack
	redirected  atomic.Bool  // its main port leads to usualPort
	given       sync.Map     // the stored paths of Program.Files
	power       power.Switch

	// Guarded by life's Hold.
	target     string           // the container's ID
	program    cluster.Program  // that the container was created for
	stopSignal string           // its STOPSIGNAL, or empty
	defaults   imagefiles.Image // of its image
	stale      bool             // the data directories are still to be created in the volume
}

// Life is what lifecycle.Nodes wants.
func (n *node) Life() *lifecycle.Node[*run] { return &n.life }

// Agent implements agents.Host.
func (n *node) Agent() *agent.Client { return n.agent }

func (n *node) start(ctx context.Context) error {
	program, err := n.spec.ProgramAt(n.place)
	if err != nil {
		return err
	}
	program.Run, program.Main = nil, nil // is for worlds of goroutines, and functions are never equal
	return n.life.Start(ctx, program, func(next cluster.Program, output logs.Output) (*run, error) {
		if n.custom == nil && (n.wiped.Load() || !reflect.DeepEqual(program, n.program)) {
			if !n.wiped.Load() {
				output.Stderr.Mark("runs a different program in a new container; only the data directory is kept")
			}
			if _, err := n.engine.api.ContainerRemove(ctx, n.target, client.ContainerRemoveOptions{RemoveVolumes: true}); unlessGone(err) != nil {
				return nil, fmt.Errorf("remove the node's previous container: %w", err)
			}
			if err := n.createTarget(ctx, program); err != nil {
				return nil, err
			}
		}
		wiped := n.wiped.Swap(false)
		if n.stale || wiped {
			if err := n.seedDataDirs(ctx); err != nil {
				return nil, err
			}
			n.stale = false
		}
		if err := n.writeFiles(ctx, next); err != nil {
			return nil, err
		}
		if err := n.power.Restore(ctx, agents.Disk(n)); err != nil {
			return nil, fmt.Errorf("restore the power: %w", err)
		}
		n.refuseClients() // It may have been without power.
		r, err := n.engine.run(ctx, n.target, output, n)
		if err == nil {
			n.forwards.Accept(n.name)
		}
		return r, err
	}, agents.Sync(ctx, n, n.onDisk()))
}

// onDisk reports whether the node has a disk that faults act on.
func (n *node) onDisk() bool { return n.disks && n.hello.Lacks[cluster.DiskFault] == "" }

// container is that of the target, which may be another one after the next start.
func (n *node) container() string {
	defer n.life.Hold()()
	return n.target
}

// close ends what is left here of a node whose containers are gone.
func (n *node) close() {
	if run := n.life.Run(); run != nil {
		run.forget() // if its exit was not told
	}
	n.life.Wait()
	if n.agent != nil {
		n.agent.Close()
		n.agentLog.Close()
	}
	if n.holderEnds != nil {
		n.holderEnds.Close()
	}
	n.holderLog.Close()
}

// Place implements agents.Node.
func (n *node) Place() cluster.Place { return n.place }
