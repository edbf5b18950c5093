package fromfile

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

const (
	attempt       = time.Second            // of a client at a node, before the load
	maxAttempt    = 16 * time.Second       // the limit to which an attempt that uses up its time is doubled
	startPatience = 10 * time.Second       // until a program has answered for the first time
	lateness      = 50 * time.Millisecond  // by which an answer may miss its deadline
	endPatience   = 500 * time.Millisecond // for a program to end when its input does
	lineLimit     = 64 << 20               // bytes of an answer
	saidLimit     = 4 << 10                // bytes kept of what a program says besides
)

// programs are the processes of the clients of one target. Each serves one client after another,
// as many an interpreter takes longer to start than an operation may. They end with the last
// client. All methods may be called concurrently.
type programs struct {
	command    []string
	source     goPackage // replaces the command's first word, if it is set
	simulation launcher  // nil in other worlds
	invalid    error     // why there is no command
	logs       clientLogs
	dir        string
	workloads  []string       // that they know; all, if there are none
	optional   []history.Kind // the optional operations that they know
	fields     []string       // the requestFields that they know

	mu      sync.Mutex
	clients int
	idle    []*program
	retired bool
}

var errClosed = errors.New("the client is closed")

// retire keeps further programs from starting. Their cluster is about to be removed.
func (p *programs) retire() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.retired = true
}

// open returns a client, whose program is started when it is needed.
func (p *programs) open(seat request) *client {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clients++
	life, end := context.WithCancel(context.Background())
	c := &client{programs: p, life: life, end: end}
	c.moveTo(seat)
	return c
}

// take returns a program that nobody uses, and that runs in the network.
func (p *programs) take(network clientNetwork) (*program, error) {
	p.mu.Lock()
	for i, idle := range slices.Backward(p.idle) {
		if idle.network == network {
			p.idle = slices.Delete(p.idle, i, i+1)
			p.mu.Unlock()
			return idle, nil
		}
	}
	retired := p.retired
	p.mu.Unlock()
	switch {
	case retired:
		return nil, errClosed
	case p.invalid != nil:
		return nil, broken(p.invalid)
	}
	if p.simulation != nil {
		return p.startSimulated(network)
	}
	command, err := p.source.resolve(context.Background(), p.command)
	if err != nil {
		return nil, broken(err)
	}
	return start(command, p.dir, network, p.logs)
}

// give takes a program back, and ends it if it owes an answer.
func (p *programs) give(back *program) {
	if back.owes {
		back.end()
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, back)
}

// close is told that a client is gone, and which program it had, if any.
func (p *programs) close(had *program) {
	if had != nil {
		p.give(had)
	}
	p.mu.Lock()
	p.clients--
	var idle []*program
	if p.clients == 0 {
		idle, p.idle = p.idle, nil
	}
	p.mu.Unlock()
	concurrently.Do(idle, func(unused *program) { unused.end() })
}

// A pipeEnd is the harness's end of a program's standard input or output.
type pipeEnd interface {
	io.ReadWriteCloser
	SetReadDeadline(time.Time) error
	SetWriteDeadline(time.Time) error
}

// A program carries out operations for one client at a time.
type program struct {
	command    *exec.Cmd
	network    clientNetwork
	kill       func() // also what a script has started
	wait       func() error
	exit       error // of wait
	in, out    pipeEnd
	lines      *bufio.Reader // of out
	name       string        // in the logs
	requests   *boundedLog
	stderr     stderrSink
	heard      int    // stderr.written() when the last request was sent
	unfinished []byte // the start of a line, read before a timeout
	started    time.Time
	answered   bool   // once, at least
	id         int    // of the last request
	owes       bool   // the answer to it
	end        func() // which may be called again
	ended      chan struct{}
}

func start(command []string, dir string, network clientNetwork, logs clientLogs) (*program, error) {
	p := &program{name: logs.nextProgram(), requests: logs.requests, network: network, started: time.Now(), ended: make(chan struct{})}
	p.stderr.log, p.stderr.source = logs.stderr, p.name
	stdin, in, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer stdin.Close()
	out, stdout, err := os.Pipe()
	if err != nil {
		in.Close()
		return nil, err
	}
	defer stdout.Close()
	p.in, p.out, p.lines, p.end = in, out, bufio.NewReader(out), sync.OnceFunc(p.finish)
	p.command = commandIn(dir, command, stdout, &p.stderr)
	p.command.Stdin = stdin
	if err := p.fork(); err != nil {
		in.Close()
		out.Close()
		return nil, broken(fmt.Errorf("cannot start the client program: %w", err))
	}
	return p, nil
}

// forking serializes the starts of programs. A start blocks one of the Go scheduler's processors until
// the child has called exec, so concurrent starts would stall the whole harness, including its proxies.
var forking sync.Mutex

// fork starts the process from a thread that stays until that has ended: on Linux, it dies with
// the thread, and so with a harness that is killed.
func (p *program) fork() error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		forking.Lock()
		var err error
		p.kill, p.wait, err = launch(p.command, p.network.namespace)
		forking.Unlock()
		started <- err
		if err == nil {
			<-p.ended
		}
	}()
	return <-started
}

// finish has the program end: by itself, if it owes nothing.
func (p *program) finish() {
	p.in.Close()
	if p.owes {
		p.kill()
	}
	late := time.AfterFunc(endPatience, p.kill)
	p.exit = p.wait()
	late.Stop()
	p.stderr.flush()
	close(p.ended)
	p.out.Close()
}

// ask sends a request, and returns its answer. After an error, the program owes that.
func (p *program) ask(ctx context.Context, r request) (answer, error) {
	p.id++
	r.ID = p.id
	var until time.Time
	if deadline, bounded := ctx.Deadline(); bounded {
		r.Timeout, until = cmp.Or(r.Timeout, time.Until(deadline).Seconds()), deadline
	}
	p.owes, p.heard = true, p.stderr.written()
	p.in.SetWriteDeadline(until)
	line := r.line()
	p.logLine("< ", line)
	if n, err := p.in.Write(line); errors.Is(err, os.ErrDeadlineExceeded) {
		p.owes = n > 0 // else it was too late to ask
		return answer{}, fmt.Errorf("the client program is not reading its standard input: %w", err)
	} else if err != nil {
		return answer{}, p.died()
	}
	return p.await(ctx)
}

// logLine logs a request or a reply.
func (p *program) logLine(direction string, line []byte) {
	if p.requests != nil {
		p.requests.add(p.name, direction+string(bytes.TrimSpace(line[:min(len(line), 4*logLineLimit)])))
	}
}

// await returns the answer to the last request.
func (p *program) await(ctx context.Context) (a answer, err error) {
	var until time.Time
	if deadline, bounded := ctx.Deadline(); bounded {
		until = deadline.Add(lateness)
	}
	p.out.SetReadDeadline(until)
	defer context.AfterFunc(ctx, func() {
		if errors.Is(ctx.Err(), context.Canceled) {
			p.out.SetReadDeadline(time.Now())
		}
	})()
	line, err := p.line()
	if len(line) > 0 {
		p.logLine("> ", line)
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		p.requests.add(p.name, "no reply in time")
		return a, fmt.Errorf("the client program did not reply in time: %w%s", os.ErrDeadlineExceeded, p.recentStderr())
	case errors.Is(err, errLong):
		return a, err
	case err != nil:
		return a, p.died()
	}
	if a, err = parseAnswer(line); err != nil {
		return answer{}, broken(fmt.Errorf("the client program wrote %.60q, which is not a valid reply: %s", line, explainReply(err)))
	}
	switch a.Outcome {
	case "ok", "no", "fail", "unknown", "unsupported":
	default:
		return answer{}, broken(fmt.Errorf("the client program replied with the invalid outcome %.20q (want ok, no, fail or unknown)", a.Outcome))
	}
	if a.ID != p.id {
		return answer{}, broken(fmt.Errorf("the client program replied with id %d to request %d; each reply must repeat the id of its request", a.ID, p.id))
	}
	p.answered = true
	p.owes = false
	return a, nil
}

var errLong = fmt.Errorf("the client program's reply is longer than %d bytes", lineLimit)

// line returns the next line. After a timeout, the next call continues the same line.
func (p *program) line() (whole []byte, err error) {
	whole, p.unfinished = p.unfinished, nil
	for {
		part, err := p.lines.ReadSlice('\n')
		whole = append(whole, part...)
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded):
			p.unfinished = whole
			return whole, err
		case !errors.Is(err, bufio.ErrBufferFull):
			return whole, err
		case len(whole) > lineLimit:
			return nil, errLong
		}
	}
}

// isStarting reports whether it may still answer for the first time, after this error.
func (p *program) isStarting(err error) bool {
	return errors.Is(err, os.ErrDeadlineExceeded) && !p.answered && time.Since(p.started) < startPatience
}

const stderrEnding = "; its standard error ends with: "

// stderrEnd quotes the end of the standard error for an error message, or returns "".
func (p *program) stderrEnd() string {
	if quoted := p.stderr.quote(); quoted != "" {
		return stderrEnding + quoted
	}
	return ""
}

// recentStderr is stderrEnd if the program has written there since the last request, or has yet to
// answer its first.
func (p *program) recentStderr() string {
	if p.answered && p.stderr.written() == p.heard {
		return ""
	}
	return p.stderrEnd()
}

// broken marks the error of a client that will not do better if it is asked again.
func broken(err error) error { return runenv.BrokenClient{Err: err} }

// died tells how a program ended that should not have.
func (p *program) died() error {
	p.end()
	how := "exit status 0"
	if p.exit != nil && !errors.Is(p.exit, exec.ErrWaitDelay) {
		how = p.exit.Error()
	}
	p.requests.add(p.name, "exited: "+how)
	return broken(fmt.Errorf("the client program exited unexpectedly (%s): %s", how, cmp.Or(p.stderr.quote(), "no output on standard error")))
}
