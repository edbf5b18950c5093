package pool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/worker/testlog"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const (
	endBudget  = 14 * time.Second // for a process to end once it is dismissed, which includes a check of its trial so far
	idleBudget = 5 * time.Minute  // for a test to reach its call and end without a trial
	saidLimit  = 1 << 20          // bytes kept of what a process says beside its answer
)

// A Death is how a process ended that has told nothing of its trial.
type Death struct {
	Status string // such as "exit status 2"
	// Words are the line that says why, such as "panic: …"; or else its last one.
	Words string
	// OfNode says that a simulated node has panicked, and neither the harness nor the machine.
	OfNode bool
}

func (d *Death) Error() string {
	return strings.TrimSuffix(fmt.Sprintf("the trial's process crashed (%s): %s", d.Status, d.Words), ": ")
}

var (
	panicked = regexp.MustCompile("(?m)^(panic|fatal error): ")
	noMemory = regexp.MustCompile("out of memory|cannot allocate memory")
	// callback is in the stack of a goroutine that a timer or the end of a context has started. Such
	// a goroutine has no label, and hardly any of them are the harness's.
	callback = regexp.MustCompile(`\ncreated by (time|context)\.`)
)

// nodePanicked returns whether the goroutine that panicked, whose stack comes first, was a
// simulated node's.
func nodePanicked(said string) bool {
	why, stack, _ := strings.Cut(said, "\ngoroutine ")
	stack, _, _ = strings.Cut(stack, "\n\n")
	_, labelled := stacks.Label(stack, worlds.NodeLabel)
	ofNode := labelled || callback.MatchString(stack)
	return panicked.MatchString(why) && !noMemory.MatchString(why) && ofNode
}

// A process waits for its order, carries it out, and ends.
type process struct {
	command *exec.Cmd
	stdin   io.WriteCloser
	answer  bytes.Buffer
	said    head
	// withoutTrial returns the standard output of another process of the binary, which is dismissed at once.
	withoutTrial func() string
}

func start(ctx context.Context, binary Binary, room string) (*process, error) {
	p := newProcess(ctx, binary)
	p.command.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C is for the pool, which dismisses
	return p, p.start(room)
}

func newProcess(ctx context.Context, binary Binary) *process {
	arguments := binary.Arguments
	if arguments == nil {
		arguments = []string{Word}
	}
	p := &process{command: exec.CommandContext(ctx, binary.Path, arguments...)}
	p.command.Dir = binary.Dir
	p.command.Env = slices.Concat(os.Environ(), gobuild.Environment(), binary.Env)
	p.command.Stdout, p.command.Stderr = &p.answer, &p.said
	p.command.Cancel = func() error { return p.dismissed(dismissal{Cause: context.Cause(ctx).Error()}) }
	p.command.WaitDelay = endBudget
	p.withoutTrial = func() string { return outputWithoutTrial(ctx, binary) }
	return p
}

// outputWithoutTrial returns what a process prints if it gets no order, even if ctx has ended. Such a process removes its
// room only if it is orphaned, so it needs none.
func outputWithoutTrial(ctx context.Context, binary Binary) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), idleBudget)
	defer cancel()
	p, err := start(ctx, binary, "")
	if err != nil {
		return ""
	}
	p.dismiss()
	return p.answer.String()
}

func (p *process) start(room string) error {
	stdin, err := p.command.StdinPipe()
	if err != nil {
		return err
	}
	p.stdin = stdin
	if err := p.command.Start(); err != nil {
		return err
	}
	p.tell(room) // if that fails, the order does
	return nil
}

func (p *process) tell(what any) error { return json.NewEncoder(p.stdin).Encode(what) }

func (p *process) dismissed(why dismissal) error {
	p.tell(why)
	return p.stdin.Close()
}

// dismiss ends a process that waits.
func (p *process) dismiss() {
	p.dismissed(dismissal{})
	p.command.Wait()
}

func (p *process) try(o Order, limit time.Duration) (checker.Result, error) {
	told := p.tell(o)
	late := time.AfterFunc(limit, func() { p.command.Process.Signal(unix.SIGQUIT) }) // Go's runtime tells what its goroutines do
	defer late.Stop()
	ended := p.command.Wait()
	a, answered := findAnswer(p.answer.Bytes())
	stdout, stderr := p.printed()
	if err := testlog.Save(o.Dir, stdout, stderr, p.withoutTrial); err != nil {
		return a.Result, err
	}
	if answered {
		if a.Error != "" {
			return a.Result, errors.New(a.Error)
		}
		return a.Result, nil
	}
	said := cmp.Or(stderr, stdout[:min(len(stdout), saidLimit)]) // a test binary reports failures on its standard output
	death := &Death{Status: p.command.ProcessState.String(), Words: lastWords(said), OfNode: nodePanicked(said)}
	if told != nil && ended == nil {
		death.Words = told.Error()
	}
	path := filepath.Join(o.Dir, CrashFile)
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return a.Result, err
	}
	if err := os.WriteFile(path, []byte(said), 0o666); err != nil {
		return a.Result, err
	}
	return a.Result, death
}

// printed returns the output of a process that has ended, with the secrets of its trial masked.
func (p *process) printed() (stdout, stderr string) {
	set, stdout := secrets.Announced(p.answer.String())
	return set.MaskPrinted(stdout), set.MaskPrinted(p.said.String())
}

var why = regexp.MustCompile(`(?m)^(panic|fatal error|runtime|SIG[A-Z]+): .*$`)

func lastWords(said string) string {
	if line := why.FindString(said); line != "" {
		return line
	}
	said = strings.TrimSpace(said)
	return said[strings.LastIndexByte(said, '\n')+1:]
}

// A head keeps the first saidLimit bytes: a runtime that dies says why first.
type head struct{ bytes.Buffer }

func (h *head) Write(text []byte) (int, error) {
	h.Buffer.Write(text[:min(len(text), saidLimit-h.Len())])
	return len(text), nil
}
