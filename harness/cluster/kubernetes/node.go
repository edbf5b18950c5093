package kubernetes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"path"
	"reflect"
	"slices"
	"syscall"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agents"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/collect"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/datadir"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A node is a pod.
type node struct {
	*pods
	life lifecycle.Node[*run]
	name cluster.Node

	// From Build on, these do not change.
	image     string // the target's
	pod       string
	ip        netip.Addr
	place     cluster.Place
	addresses map[string]string // where the way leads to its ports, by name; the main one has none
	way       *way
	agent     *agent.Client
	agentLog  logs.File
	hello     agent.Response // what the agent can do
}

// Life is what lifecycle.Nodes wants.
func (n *node) Life() *lifecycle.Node[*run] { return &n.life }

// Agent and IP implement agents.Host.
func (n *node) Agent() *agent.Client { return n.agent }
func (n *node) IP() netip.Addr       { return n.ip }

// A description is what the manifest is made of.
type description struct {
	Name, Node        string
	Labels, Session   map[string]string
	Own, Image        string
	Binary, Directory string
	Data              string
	Capabilities      []string
	Deadline          int // in seconds
}

// create has the cluster make the pod.
func (n *node) create(ctx context.Context) error {
	program, err := n.spec.ProgramAt(n.place)
	if err != nil {
		return err
	}
	n.image = program.Container.Image
	if _, err := n.order(program); err != nil {
		return err
	}
	job, err := description{
		Name: "rashomon-" + n.session + "-" + n.name, Node: n.name, Session: n.labels(),
		Labels: map[string]string{sessionLabel: n.session, nodeLabel: n.name},
		Own:    n.own, Image: cmp.Or(n.image, n.own),
		Binary: agent.Binary, Directory: path.Dir(agent.Binary), Data: agent.Data,
		Capabilities: agent.Capabilities(n.spec.Faults), Deadline: int((startTimeout + closeTimeout).Seconds()),
	}.job()
	if err != nil {
		return err
	}
	if err := n.api.permits(ctx, job); err != nil {
		return err
	}
	n.begun.Store(true)
	_, err = n.api.of(jobKind).Create(ctx, job, meta.CreateOptions{})
	return err
}

// meet begins to speak to the agent of a pod that runs.
func (n *node) meet(ctx context.Context) (err error) {
	if n.agentLog, err = logs.Open(n.life.Logs, "agent.log", n.name, "agent"); err != nil {
		return err
	}
	conn, err := talk(func(stdout io.Writer) (*stream, error) { return n.api.attach(ctx, n.pod, "agent", stdout, n.agentLog) })
	if err != nil {
		return err
	}
	n.agent = agent.NewClient(n.name, n.agentLog.Name(), conn)
	if n.hello, err = n.agent.Do(ctx, agent.Request{Hello: &agent.HelloRequest{}}); err != nil {
		return err
	}
	return n.api.keep(ctx, "rashomon-"+n.session+"-"+n.name)
}

// open gives addresses of this machine to the node's ports.
func (n *node) open(context.Context) (err error) {
	n.way = newWay(func(ctx context.Context) (net.Conn, error) {
		return talk(func(stdout io.Writer) (*stream, error) {
			return n.api.execute(ctx, n.pod, "agent", []string{agent.Binary, agent.PodRole, "relay"}, stdout, n.agentLog)
		})
	})
	n.addresses = map[string]string{}
	if n.addresses[""], err = n.way.lead(n.place.Listen); err != nil {
		return err
	}
	for name, port := range n.place.Ports {
		if n.addresses[name], err = n.way.lead(port.Listen); err != nil {
			return err
		}
	}
	return nil
}

func (n *node) start(ctx context.Context) error {
	program, err := n.spec.ProgramAt(n.place)
	if err != nil {
		return err
	}
	return n.life.Start(ctx, program, func(program cluster.Program, output logs.Output) (*run, error) {
		o, err := n.order(program)
		if err != nil {
			return nil, err
		}
		return n.run(ctx, o, output)
	}, func() error { return nil }) // no fault loses what a pod has written
}

// order is what a supervisor needs to know to run the program.
func (n *node) order(program cluster.Program) (o order, err error) {
	o = order{Command: append([]string{program.Path}, program.Args...), Env: program.Env, Files: datadir.Files(program)}
	switch {
	case program.Container.Image != n.image:
		return o, fmt.Errorf("cannot change the image from %s to %s: %w", n.image, program.Container.Image, never[cluster.VersionFault])
	case len(program.Container.Volumes)+len(program.Container.Files) > 0 || !reflect.ValueOf(program.Container.Settings).IsZero():
		return o, errors.New("nodes with container volumes, files or settings require --world docker")
	case program.Path == "" && n.image != "":
		return o, fmt.Errorf("Kubernetes does not report the default command of image %s; set the program that nodes run", n.image)
	case program.Path == "":
		o.Command[0], o.Dir = agent.Binary, agent.Data
	case n.image == "":
		return o, fmt.Errorf("%s is a path on the host and is not available in a pod; set an image that contains the program", program.Path)
	}
	if slices.Contains(n.spec.Faults, cluster.ClockFault) && n.hello.Lacks[cluster.ClockFault] == "" {
		o.Command = append([]string{agent.Binary, "gate"}, o.Command...)
	}
	return o, nil
}

// A run is one run of a node's target, by a supervisor.
type run struct {
	node   *node
	stream *stream
}

// run returns when the target is about to run.
func (n *node) run(ctx context.Context, o order, output logs.Output) (_ *run, err error) {
	begun := make(chan struct{})
	supervisor, err := n.api.execute(ctx, n.pod, "target", []string{agent.Binary, agent.PodRole, "supervise"}, &opening{output.Stdout, begun}, output.Stderr)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			supervisor.Close()
		}
	}()
	if err := json.NewEncoder(supervisor).Encode(o); err != nil {
		return nil, err
	}
	select {
	case <-begun:
		n.forwards.Accept(n.name)
		return &run{n, supervisor}, nil
	case <-supervisor.ended:
		return nil, fmt.Errorf("it exited immediately with status %d; see %s", supervisor.status, output.Stderr.Name())
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Signal has the agent do it.
func (r *run) Signal(ctx context.Context, signal syscall.Signal) error {
	if signal == syscall.SIGKILL {
		r.node.forwards.Refuse(r.node.name)
	}
	return r.node.agent.Signal(ctx, "", signal)
}

func (r *run) Terminate(ctx context.Context, signal string, grace time.Duration) (func() string, error) {
	return agents.Terminate(ctx, r.node.agent, signal, grace)
}

// Await returns when the cluster has told the end, or the connection to it has ended.
func (r *run) Await() {
	<-r.stream.ended
	r.node.forwards.Refuse(r.node.name)
}

func (r *run) End() lifecycle.Ending {
	r.stream.Close()
	return lifecycle.Exit(r.stream.status, r.stream.err)
}

// An opening takes begun from a supervisor's output, and passes on all else.
type opening struct {
	io.Writer
	begun chan struct{} // nil once it is closed
}

func (o *opening) Write(said []byte) (int, error) {
	if o.begun == nil || len(said) == 0 {
		return o.Writer.Write(said)
	}
	close(o.begun)
	o.begun = nil
	n, err := o.Writer.Write(said[1:])
	return 1 + n, err
}

func (c *pods) Collect(ctx context.Context, name cluster.Node, dir string, patterns ...string) error {
	return c.Act(ctx, "copy the data of", name, func(n *node, ctx context.Context) error { return n.collect(ctx, dir, patterns) })
}

// collect copies the data directory, as the target's user, whether it runs or not.
func (n *node) collect(ctx context.Context, dir string, patterns []string) (err error) {
	defer n.life.Hold()()
	packed, err := talk(func(stdout io.Writer) (*stream, error) {
		return n.api.execute(ctx, n.pod, "target", []string{agent.Binary, agent.PodRole, "pack"}, stdout, n.agentLog)
	})
	if err != nil {
		return err
	}
	defer packed.Close()
	defer context.AfterFunc(ctx, func() { packed.Close() })()
	into, err := collect.Into(dir, agent.Data, worlds.CollectLimit, patterns...)
	if err != nil {
		return err
	}
	return errors.Join(into.Unpack(packed), into.Close())
}

// close ends what is left here of a node whose pod is gone.
func (n *node) close() {
	if run := n.life.Run(); run != nil {
		run.stream.Close() // if its end was not told
	}
	n.life.Wait()
	if n.way != nil {
		n.way.Close()
	}
	if n.agent != nil {
		n.agent.Close()
	}
	n.agentLog.Close()
}

// Place implements agents.Node.
func (n *node) Place() cluster.Place { return n.place }
