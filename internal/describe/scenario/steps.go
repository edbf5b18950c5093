package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

const (
	// The pause between two polls is a tenth of the time so far, within these limits.
	minPoll, maxPoll = 10 * time.Millisecond, 250 * time.Millisecond
	// rivalry is how long Leader waits for all but one of several leaders to step down. After that, each may lead a shard.
	rivalry = 2 * time.Second
	// A simulation collects garbage as its time passes, but most steps take none. A fault leaves about 25 KB.
	stepsPerCollection = 2000
)

// A step is a call of the test that is under way.
type step struct {
	*Run
	place, call string
	result      string // is appended to the call in the record
	node        cluster.Node
	began       time.Time
}

// begin starts a step, whose end method the caller must defer. If the steps have been stopped, it ends the goroutine.
func (r *Run) begin(format string, args ...any) *step {
	s := &step{Run: r, place: r.place(), call: fmt.Sprintf(format, args...), began: time.Now()}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.over || r.ctx.Err() != nil {
		runtime.Goexit()
	}
	r.last = s.place + ": " + s.call
	return s
}

// end records the step.
func (s *step) end() {
	s.mu.Lock()
	if s.over {
		s.mu.Unlock()
		return
	}
	s.counts[driverrun.Steps]++
	number := s.counts[driverrun.Steps]
	s.active.Add(1)
	s.mu.Unlock()
	defer s.active.Done()
	if number <= driverrun.MaxSteps {
		s.stage.Record(history.Event{
			Type: driverrun.StepEvent, Detail: s.place, Reason: s.call + s.result, Nodes: strings.Fields(s.node), Took: time.Since(s.began),
		})
	}
	if number%stepsPerCollection == 0 {
		if simulation, ok := cluster.As[interface{ CollectGarbage() }](s.stage.Cluster); ok {
			simulation.CollectGarbage()
		}
	}
}

// use calls a function that uses the trial, which waits for that before it goes on. It ends the goroutine if the steps have
// been stopped by then.
func (s *step) use(f func()) {
	s.mu.Lock()
	if s.over {
		s.mu.Unlock()
		runtime.Goexit()
	}
	s.active.Add(1)
	s.mu.Unlock()
	defer s.active.Done()
	f()
	if s.ctx.Err() != nil {
		runtime.Goexit()
	}
}

// refuse ends the scenario if there is an error, which is not the system's.
func (s *step) refuse(err error) {
	if err != nil {
		s.result = " was refused"
		s.giveUp(fmt.Sprintf("%s: %s: %v", s.place, s.call, err))
		s.exit()
	}
}

// nodes returns the nodes that have one of the names, or a role of that name.
func (s *step) nodes(names ...string) (nodes []cluster.Node) {
	c := s.driver.Cluster
	for _, name := range names {
		named := xslices.Filter(c.Nodes(), func(node cluster.Node) bool { return node == name || name != "" && c.Role(node) == name })
		if len(named) == 0 {
			known := xslices.Distinct(slices.Concat(c.Nodes(), xslices.Map(c.Nodes(), c.Role)))
			s.refuse(fmt.Errorf("there is no node or role %q (want one of: %s)", name, strings.TrimSpace(strings.Join(known, " "))))
		}
		nodes = append(nodes, named...)
	}
	return xslices.Distinct(nodes)
}

// one is like nodes for a name that must stand for a single node.
func (s *step) one(name string) cluster.Node {
	nodes := s.nodes(name)
	if len(nodes) > 1 {
		s.refuse(fmt.Errorf("the role %s has several nodes; name one of them (%s)", name, strings.Join(nodes, " ")))
	}
	return nodes[0]
}

// Nodes returns the nodes of the roles, or all if there are none.
func (r *Run) Nodes(roles ...string) []cluster.Node {
	if len(roles) == 0 {
		return slices.Clone(r.driver.Cluster.Nodes())
	}
	return r.begin("Nodes(%s)", strings.Join(roles, ", ")).nodes(roles...)
}

// Address returns the address at which the test's own clients reach a node.
func (r *Run) Address(name string) string {
	node := r.begin("Address(%s)", name).one(name)
	r.count(driverrun.Addresses)
	r.scenario.load.ownClients.Store(true)
	return r.driver.Cluster.ClientAddress(node, "")
}

// Inject injects faults in the syntax of a nemesis.
func (r *Run) Inject(words string) {
	s := r.begin("Inject(%s)", words)
	defer s.end()
	s.inject(words)
}

func (s *step) inject(words string) {
	var err error
	s.use(func() { err = s.faults.Inject(words) })
	s.refuse(err)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.injected = true
}

// HitNodes injects a fault of the named nodes. Method names the step.
func (r *Run) HitNodes(method, family string, names []string) {
	s := r.begin("%s(%s)", method, strings.Join(names, ", "))
	defer s.end()
	if len(names) == 0 {
		s.refuse(errors.New("it needs at least one node"))
	}
	s.inject(faulttext.Fault{Family: family, Shape: faulttext.Nodes(s.nodes(names...)...)}.String())
}

// HitLinks injects a fault of the links between the named nodes and the others, or between them and the clients if those are
// named too. The suffix has the fault's mode or options.
func (r *Run) HitLinks(call, family, suffix string, names []string) {
	s := r.begin("%s%s)", call, strings.Join(names, ", "))
	defer s.end()
	nodes := s.nodes(xslices.Filter(names, func(name string) bool { return name != cluster.Clients })...)
	victims := faulttext.Nodes(nodes...)
	switch all := r.Nodes(); {
	case len(names) == 0:
		s.refuse(errors.New("it needs at least one node"))
	case slices.Contains(names, cluster.Clients) && victims == "":
		victims = faulttext.ClientsOf(all...)
	case slices.Contains(names, cluster.Clients):
		victims = faulttext.ClientsOf(nodes...)
	case len(nodes) == len(all):
		s.refuse(errors.New("there are no other nodes; for the links to the clients, add rashomontest.Clients"))
	}
	s.inject(faulttext.Fault{Family: family, Shape: victims}.String() + ":" + suffix)
}

// Heal ends all faults.
func (r *Run) Heal() {
	s := r.begin("Heal()")
	defer s.end()
	var err error
	s.use(func() { err = r.faults.Heal() })
	s.refuse(err)
}

// Await polls until the condition returns nil.
func (r *Run) Await(what string, condition func() error) {
	s := r.begin("Await(%q)", what)
	defer s.end()
	r.count(driverrun.Checks)
	s.poll(r.scenario.timeouts.Recovery, "Recovery", condition)
}

// poll fails the scenario unless the condition returns nil within a limit, which is the named field of Timeouts.
func (s *step) poll(limit time.Duration, field string, condition func() error) {
	limit = cmp.Or(limit, defaultWait)
	for err := condition(); err != nil; err = condition() {
		waited := time.Since(s.began)
		if waited >= limit {
			s.result = " timed out"
			s.fail(fmt.Sprintf("%s: %s timed out after %v (System.Timeouts.%s); last error: %v", s.place, s.call, limit, field, err))
			s.exit()
		}
		if !concurrently.Sleep(s.ctx, min(max(waited/10, minPoll), maxPoll)) {
			runtime.Goexit()
		}
	}
}

// Leader waits until a node leads that is not among the named ones.
func (r *Run) Leader(except ...string) (leader cluster.Node) {
	s := r.begin("Leader(%s)", strings.Join(except, ", "))
	defer s.end()
	if r.stage.Leaders == nil {
		s.refuse(errors.New("the system does not say who leads; set System.Leader"))
	}
	excluded := s.nodes(except...)
	var rivalsSince time.Time
	s.poll(r.scenario.timeouts.Failover, "Failover", func() (err error) {
		var all []cluster.Node
		s.use(func() { all, err = r.stage.Leaders(r.ctx) })
		others := xslices.Distinct(xslices.Filter(all, func(node cluster.Node) bool { return !slices.Contains(excluded, node) }))
		if len(others) == 0 {
			return cmp.Or(err, fmt.Errorf("only %s leads", strings.Join(all, " ")))
		}
		rivalsSince = cmp.Or(rivalsSince, time.Now())
		if len(others) > 1 && time.Since(rivalsSince) < rivalry {
			return fmt.Errorf("%s all lead", strings.Join(others, " "))
		}
		leader = others[0]
		return nil
	})
	s.result = " = " + leader
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.injected && !r.over { // It has waited for a failover.
		r.counts[driverrun.Checks]++
	}
	return leader
}

// Read reads a register.
func (r *Run) Read(node, key string) (value int64, found bool, err error) {
	s := r.begin("Read(%s, %q)", node, key)
	defer s.end()
	output, err := s.register(node, history.Operation{Kind: history.Read, Key: key})
	if output.Len() > 0 {
		value, found = output.At(0), true
		s.result = fmt.Sprint(" = ", value)
	} else if err == nil {
		s.result = " found nothing"
	}
	return value, found, err
}

// Write writes a register.
func (r *Run) Write(node, key string, value int64) error {
	s := r.begin("Write(%s, %q, %d)", node, key, value)
	defer s.end()
	_, err := s.register(node, history.Operation{Kind: history.Write, Key: key, Input: history.Ints(value)})
	return err
}

func (s *step) register(node string, o history.Operation) (history.Value, error) {
	if load := s.scenario.load; workloadtable.Of(load.Name()).Load == workloadtable.ByDrivers {
		s.refuse(errors.New("it needs a System.Dial whose client has Read and Write"))
	} else if !load.hasRegisters() {
		s.refuse(fmt.Errorf("it needs the register workload, but the system has the %s workload", load.Name()))
	}
	return s.do(node, o.Key, o)
}

// Do performs an operation of the system's model, whose inputs and outputs must have the given types.
func (r *Run) Do(node, key string, input any, in, out reflect.Type) (any, error) {
	s := r.begin("Do(%s, %q, %+v)", node, key, input)
	defer s.end()
	model, ok := r.scenario.load.Workload.(*typedmodel.Workload)
	if !ok || model.In != in || model.Out != out {
		s.refuse(errors.New("the model is not the System's Model"))
	}
	recorded, err := s.do(node, key, model.Operation(key, input))
	if err != nil {
		return nil, err
	}
	output, err := model.Output(recorded)
	s.refuse(err)
	s.result = fmt.Sprintf(" = %+v", output)
	return output, nil
}

func (s *step) do(name, key string, o history.Operation) (output history.Value, err error) {
	node := s.one(name)
	if !slices.Contains(s.driver.Nodes, node) {
		s.refuse(fmt.Errorf("%s serves no clients (want one of: %s)", node, strings.Join(s.driver.Nodes, " ")))
	}
	s.refuse(o.Input.Recordable())
	s.node = node
	s.scenario.load.note(key, o.Kind)
	s.use(func() { output, err = s.controls.Do(s.ctx, node, o) })
	if err != nil {
		s.result = " failed: " + err.Error()
	} else {
		s.count(driverrun.Checks)
	}
	return output, err
}
