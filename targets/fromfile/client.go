package fromfile

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
)

// A request is a line that a client's program reads.
type request struct {
	ID      int           `json:"id"`
	Op      history.Kind  `json:"op"`
	Key     string        `json:"key"`
	Value   history.Value `json:"value"`
	Timeout float64       `json:"timeout"` // seconds

	payloads []string // sent in place of Value, if there are any

	// These are of opening.
	Node    cluster.Node      `json:"node,omitempty"`
	Address string            `json:"address,omitempty"`
	Ports   map[string]string `json:"ports,omitempty"`
}

// line is the request as encoding/json writes it, which takes three times as long.
func (r request) line() []byte {
	if r.Op == opening { // which has more fields
		line, _ := json.Marshal(r) // texts and numbers always marshal
		return append(line, '\n')
	}
	key, _ := json.Marshal(r.Key)
	line := make([]byte, 0, 128)
	line = strconv.AppendInt(append(line, `{"id":`...), int64(r.ID), 10)
	line = append(append(line, `,"op":"`...), r.Op...)
	line = append(append(line, `","key":`...), key...)
	value := r.Value.String()
	if len(r.payloads) > 0 { // which need no escaping
		value = `["` + strings.Join(r.payloads, `","`) + `"]`
	}
	line = append(append(line, `,"value":`...), value...)
	line = strconv.AppendFloat(append(line, `,"timeout":`...), r.Timeout, 'f', -1, 64)
	return append(line, "}\n"...)
}

// An answer is the line that it writes then.
type answer struct {
	ID       int             `json:"id"`
	Outcome  string          `json:"outcome"`
	Value    json.RawMessage `json:"value"`
	Error    string          `json:"error"`
	ServedBy string          `json:"served_by"`
}

// A client implements workloads.AnyClient by a program that others have written.
type client struct {
	programs *programs
	network  clientNetwork // in which the program runs
	codec    harness.ValueCodec
	life     context.Context // which Close ends, and with it a call that hangs
	end      context.CancelFunc
	servedBy func(ctx context.Context, server string) // reports the served_by of a reply; may be nil

	mu      sync.Mutex // held by a call
	seat    request
	program *program // nil before the first operation, and after the program's end
	opened  bool     // the program has said that it is, at this seat
	closed  bool
	timeout time.Duration // that requests state, if not that of their context
	isKV    bool          // it serves the operations of package kv
}

// Serves implements workloads.AnyClient.
func (c *client) Serves(workload string) error {
	served := c.programs.workloads
	if len(served) > 0 && !slices.Contains(served, workload) {
		return fmt.Errorf("the target file does not list %s under workloads (it lists %s)", workload, strings.Join(served, ", "))
	}
	row := workloadtable.Of(workload)
	c.isKV = row.Model.Has(kv.Get)
	if row.OptIn && len(served) == 0 {
		return fmt.Errorf("the target file does not list %s under workloads, which a client program needs for it", workload)
	}
	return nil
}

// Implements reports whether the target file lists the optional operation. A program may not survive an unknown one.
func (c *client) Implements(kind history.Kind) bool {
	return slices.Contains(c.programs.optional, kind)
}

// Invoke implements workloads.AnyClient.
func (c *client) Invoke(ctx context.Context, o history.Operation) (history.Value, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.life, cancel)()
	c.mu.Lock()
	defer c.mu.Unlock()
	payloads, _ := encodeInput(c.codec, o).([]string)
	r := request{Op: o.Kind, Key: o.Key, Value: o.Input, payloads: payloads}
	if c.isKV {
		var err error
		if r, err = c.programs.kvRequest(o); err != nil {
			return history.Value{}, err
		}
	}
	if err := c.open(ctx); err != nil {
		return history.Value{}, harness.Definite(err) // nobody has been told of the operation
	}
	if err := ctx.Err(); err != nil { // it took so long to open
		return history.Value{}, harness.Definite(err)
	}
	a, err := c.ask(ctx, r)
	if err != nil {
		return history.Value{}, err
	}
	if a.ServedBy != "" && c.servedBy != nil {
		c.servedBy(ctx, a.ServedBy)
	}
	if !a.isResult() {
		return history.Value{}, a.err()
	}
	if c.isKV && a.Outcome == "ok" {
		return a.kvOutput(o)
	}
	output, err := a.output(c.codec, o.Kind)
	return output, cmp.Or(err, a.err())
}

// ask sends a request to the client's program.
func (c *client) ask(ctx context.Context, r request) (answer, error) {
	r.Timeout = c.timeout.Seconds()
	return c.program.ask(ctx, r)
}

// Connect implements harness.Connector. It starts the program and waits for its first answer.
func (c *client) Connect(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, maxAttempt)
	defer cancel()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open(ctx)
}

// open has the program know its seat. A program that is slow to start is asked once, and waited
// for by one operation after the other.
func (c *client) open(ctx context.Context) (err error) {
	if c.closed {
		return errClosed
	}
	if c.program != nil && c.program.owes && c.program.answered { // an operation's answer, which is none to what comes now
		c.drop()
	}
	if c.opened {
		return nil
	}
	if c.program == nil {
		if c.program, err = c.programs.take(c.network); err != nil {
			return err
		}
	}
	var a answer
	late := c.program.owes
	if late {
		a, err = c.program.await(ctx)
	} else {
		a, err = c.ask(ctx, c.seat)
	}
	if c.program.isStarting(err) {
		return fmt.Errorf("the client program did not answer open: it is still starting, or it does not flush its output after each line%s", c.program.recentStderr())
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("the client program did not answer open in time%s", c.program.recentStderr())
	}
	if err != nil {
		c.drop()
		return err
	}
	if c.opened = a.Outcome == "ok"; !c.opened && late {
		return fmt.Errorf("the client program did not answer open in time, and then rejected it: %v%s", a.err(), c.program.recentStderr())
	} else if !c.opened {
		return fmt.Errorf("the client program rejected the open request: %v%s", a.err(), c.program.recentStderr()) // which says nothing of the operation
	}
	return nil
}

// moveTo makes the next request start with an open request for the seat. A program cannot change
// its network, so one that runs in another network than the seat's is given back.
func (c *client) moveTo(seat request) {
	network := networkOf(c.programs.simulation, seat.Address)
	if c.program != nil && c.program.network != network {
		c.drop()
	}
	seat.Address, seat.Ports = inside(network, seat.Address, seat.Ports)
	c.network, c.seat, c.opened = network, seat, false
}

// drop gives the program back.
func (c *client) drop() {
	c.programs.give(c.program)
	c.program, c.opened = nil, false
}

// reaches returns nil if the client can be opened at the seat, and runs the operation there,
// if that has a kind.
func (c *client) reaches(ctx context.Context, seat request, o history.Operation, timeout time.Duration) (err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if err != nil && !isBroken(err) && c.program != nil && !strings.Contains(err.Error(), stderrEnding) {
			err = fmt.Errorf("%w%s", err, c.program.stderrEnd())
		}
	}()
	c.mu.Lock()
	c.moveTo(seat)
	err = c.open(ctx)
	c.mu.Unlock()
	if err != nil || o.Kind == "" {
		return err
	}
	if _, err = c.Invoke(ctx, o); err != nil {
		return fmt.Errorf("the %s that ready asks for failed: %w", o.Kind, err)
	}
	return nil
}

// kill kills the client's program, if it has one.
func (c *client) kill() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.program != nil {
		c.program.owes = true
		c.drop()
	}
}

// Close implements harness.Client.
func (c *client) Close() error {
	c.end()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.closed = true
		c.programs.close(c.program)
	}
	return nil
}

// isResult reports whether the system has answered the request.
func (a answer) isResult() bool { return a.Outcome == "ok" || a.Outcome == "no" }

// err is what the outcome means to the harness.
func (a answer) err() error {
	switch a.Outcome {
	case "ok":
		return nil
	case "no":
		return harness.ErrPrecondition
	case "unsupported":
		return unsupported("%s", cmp.Or(a.Error, "the client declined the request"))
	}
	said := errors.New(cmp.Or(a.Error, "the client reported "+strconv.Quote(a.Outcome)+" without an error message"))
	if a.Outcome == "fail" {
		return harness.Definite(said)
	}
	return said
}
