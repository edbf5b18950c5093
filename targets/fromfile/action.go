package fromfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	// The pause before an action is repeated doubles from minRetry to maxRetry.
	minRetry = 50 * time.Millisecond
	maxRetry = time.Second
	// shownLines is how much of a failed action's output its error includes.
	shownLines = 10
)

// actions are steps that change the cluster, in order. A file may give a single step without a list.
type actions []step

// UnmarshalYAML implements yaml.NodeUnmarshaler.
func (a *actions) UnmarshalYAML(node ast.Node) error {
	if _, list := node.(*ast.SequenceNode); list {
		return yaml.NodeToValue(node, (*[]step)(a), yaml.Strict())
	}
	*a = make(actions, 1)
	return yaml.NodeToValue(node, &(*a)[0], yaml.Strict())
}

// addSteps adds the actions to the steps that the file validates.
func (a actions) addSteps(steps map[string]*step, key string) {
	for i := range a {
		a[i].action = true
		steps[a.name(key, i)] = &a[i]
	}
}

func (a actions) name(key string, i int) string {
	if len(a) == 1 {
		return key
	}
	return fmt.Sprintf("%s: step %d", key, i+1)
}

// A fault describes a harness.Fault.
type fault struct {
	Inject actions `json:"inject" jsonschema:"step or steps that inject the fault into {{.Node}}"`
	Heal   actions `json:"heal,omitempty" jsonschema:"step or steps that undo the fault; they must also succeed if it is not active"`
	Away   bool    `json:"away,omitempty" jsonschema:"whether the node stops serving during the fault, so that a failover is expected"`
	Exits  bool    `json:"exits,omitempty" jsonschema:"whether the node may exit during the fault without that counting as a crash"`
}

// addActions adds the steps of prepare and of the faults to those that the file validates.
func (f *file) addActions(steps map[string]*step) error {
	f.Prepare.addSteps(steps, "prepare")
	for _, name := range slices.Sorted(maps.Keys(f.Faults)) {
		if len(f.Faults[name].Inject) == 0 {
			return fmt.Errorf(`faults: %s: missing key "inject"; add a step such as {run: [./break.sh, "{{.Node}}"]}`, name)
		}
		f.Faults[name].Inject.addSteps(steps, "faults: "+name+": inject")
		f.Faults[name].Heal.addSteps(steps, "faults: "+name+": heal")
	}
	return nil
}

// faults returns harness.Target.Faults.
func (s *system) faults() (faults []harness.Fault) {
	for _, name := range slices.Sorted(maps.Keys(s.Faults)) {
		described := s.Faults[name]
		custom := harness.Fault{Family: history.Family{Name: name, Away: described.Away, Exits: described.Exits}}
		custom.Inject = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return s.perform(ctx, c, node, "inject", described.Inject, io.Discard, func(error) bool { return false })
		}
		if len(described.Heal) > 0 {
			custom.Heal = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
				// Another fault may just have restarted the node.
				return s.perform(ctx, c, node, "heal", described.Heal, io.Discard, func(error) bool { return c.State(node) == cluster.Running })
			}
		}
		faults = append(faults, custom)
	}
	return faults
}

// bootstrap is harness.Target.Bootstrap.
func (s *system) bootstrap(ctx context.Context, c cluster.Cluster, log io.Writer) error {
	err := s.perform(ctx, c, s.described.Serving(c)[0], "prepare", s.Prepare, log, func(err error) bool {
		runenv.Retrying(c, fmt.Errorf("prepare: %w", err))
		return true
	})
	if err != nil && ctx.Err() == nil && !harness.IsDefinite(err) {
		return fmt.Errorf("%w; to repeat the step until it succeeds, give it an answer that yields fail", err)
	}
	return err
}

// perform runs the actions on a node. It repeats one only if that definitely had no effect, and
// while retry returns true.
func (s *system) perform(ctx context.Context, c cluster.Cluster, node cluster.Node, key string, all actions, log io.Writer, retry func(error) bool) error {
	a := s.newAsker(c)
	defer a.close()
	for i := range all {
		name := all.name(key, i) + " on " + node
		for pause := minRetry; ; pause = min(2*pause, maxRetry) {
			fmt.Fprintf(log, "%s\n", name)
			output := &transcript{log: log}
			_, err := a.act(ctx, &all[i], s.question(c, node), output)
			if err == nil {
				break
			}
			fmt.Fprintf(log, "failed: %v\n", err)
			if !harness.IsDefinite(err) || errors.Is(err, harness.ErrPrecondition) || !retry(err) || !concurrently.Sleep(ctx, pause) {
				return fmt.Errorf("%s: %w%s", name, err, output.ending())
			}
		}
	}
	return nil
}

// act runs one action, writes its output or reply to output, and returns the values of its answer.
func (a *asker) act(ctx context.Context, s *step, q question, output io.Writer) (values []string, err error) {
	r := reply{question: q}
	if !s.isCommand() {
		values, err := a.exchange(ctx, s, &r)
		if r.Reply != nil {
			fmt.Fprintln(output, r.text())
		}
		return values, err
	}
	r.Address, r.Ports = inside(q.network, q.Address, q.Ports)
	executor, contained := cluster.As[cluster.Executor](a.cluster)
	contained = contained && s.Go == ""
	if contained { // A Go package runs where the clients do.
		r.Address, r.Ports = q.place.Listen, map[string]string{}
		for name, port := range q.place.Ports {
			r.Ports[name] = port.Listen
		}
	} else if worlds.Contained(q.place.World) && s.Go == "" {
		return nil, fmt.Errorf("the %s world cannot run commands on a node; use --world docker", q.place.World)
	}
	words, err := s.command(r.question)
	if err != nil {
		return nil, err
	}
	began := time.Now()
	r.sent = strings.Join(words, " ")
	sink := &stderrSink{log: a.session.logs.stderr, source: s.key + " on " + q.Node}
	defer func() {
		sink.flush()
		a.log(s, &r, began, err)
	}()
	var stdout bounded
	if both, stderr := io.MultiWriter(&stdout, output), io.MultiWriter(sink, output); contained {
		err = executor.Execute(ctx, q.Node, words, both, stderr)
	} else {
		err = a.runCommand(ctx, s, q, words, both, stderr)
		if errors.Is(err, exec.ErrWaitDelay) {
			err = nil // it has succeeded, and left a process in the background
		}
	}
	r.Reply = stdout.String()
	if err != nil {
		r.Error = err.Error()
		return s.readError(&r, fmt.Errorf("%s: %w", words[0], err))
	}
	return s.read(&r)
}

// A transcript copies up to replyLimit bytes of an action's output to a log, and keeps the end.
// Write may be called concurrently.
type transcript struct {
	mu      sync.Mutex
	log     io.Writer
	written int
	end     tail
}

func (t *transcript) Write(text []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.written += len(text)
	if t.written <= replyLimit {
		if _, err := t.log.Write(text); err != nil {
			return 0, err
		}
	}
	return t.end.Write(text)
}

// ending returns the last lines as the end of an error message.
func (t *transcript) ending() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	lines := strings.FieldsFunc(string(t.end.kept), func(r rune) bool { return r == '\n' || r == '\r' })
	if len(lines) == 0 {
		return ""
	}
	return fmt.Sprintf("; its output ends with %q", strings.Join(lines[max(0, len(lines)-shownLines):], " | "))
}
