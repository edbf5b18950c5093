package sim

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/nodekind"
)

// The trials of one invocation share the result of a node's first init command. That command never runs in the trial itself,
// whose later random draws would then depend on whether it had. The first trial to need it starts a helper process instead.

// An initRequest has everything on which the result depends, except the files that the command reads.
type initRequest struct {
	Node             cluster.Node
	Nodes            []cluster.Node
	Dependencies     []string
	OnLoopback       bool
	Date             time.Time
	Path             string
	Args, Env        []string
	Files, InitFiles map[string][]byte
	Memory, Disk     int64
}

// An initResult describes a disk that the helper has exported.
type initResult struct {
	// Reusable means that the command succeeded, and that its only effects were on its disk and its output.
	Reusable bool
	Took     time.Duration
	Output   []byte
	Untested []string
	Read     []files.Original
	Disk     string // the directory of the export
}

// The files in the directory of a request.
const initRequestFile, initResultFile = "request.json", "result.json"

// savedInit returns the result of an init command, or nil if it must run in this simulation.
func (m *machine) savedInit(command cluster.Program) (saved *initResult) {
	n, s := m.node, m.node.simulation
	undisturbed := n.starts == 1 && n.clock.skew.Load() == nil && !slices.Contains(s.spec.Faults, cluster.AddressFault)
	if !undisturbed || s.contained || nodekind.Of(command) != nodekind.Traced {
		return nil
	}
	request := initRequest{
		Node: n.place.Node, Nodes: s.spec.Nodes, Dependencies: s.spec.Dependencies, OnLoopback: s.onLoopback, Date: s.date(),
		Path: command.Path, Args: command.Args, Env: command.Env, Files: command.Files, InitFiles: command.Init.Files,
		Memory: memoryOf(command), Disk: diskOf(command),
	}
	s.outside(func(ctx context.Context) {
		if result, err := request.result(ctx); err == nil && result.Reusable { // After an error, the command shows whether it works.
			saved = &result
		}
	})
	return saved
}

// result runs the helper, unless an earlier result is still valid. Whether it does must not affect a sync.Pool or a cache.
func (r initRequest) result(ctx context.Context) (result initResult, _ error) {
	invocation, err := gobuild.Invocation()
	if err != nil {
		return result, err
	}
	encoded, err := json.Marshal(r)
	if err != nil {
		return result, err
	}
	key := sha256.Sum256(encoded)
	dir := filepath.Join(invocation, "init-"+hex.EncodeToString(key[:12]))
	unlock, err := gocommand.Lock(ctx, dir+".lock")
	if err != nil {
		return result, err
	}
	defer unlock()
	read := func() error { return textfile.ReadJSON(filepath.Join(dir, initResultFile), &result) }
	if read() == nil && !slices.ContainsFunc(result.Read, hasChanged) {
		return result, nil
	}
	if err := runInitHelper(ctx, dir, encoded); err != nil {
		return result, err
	}
	return result, read()
}

func hasChanged(file files.Original) bool {
	info, err := os.Stat(file.RealPath)
	return err != nil || info.Size() != file.Size || !info.ModTime().Equal(file.Modified)
}

func runInitHelper(ctx context.Context, dir string, request []byte) error {
	self, err := os.Executable()
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, initRequestFile), request, 0o600)
	}
	if err != nil {
		return err
	}
	return exec.CommandContext(ctx, self, initHelperArgument, dir).Run()
}

// restoreInit has the effects of running an init command.
func (m *machine) restoreInit(command cluster.Program, saved *initResult, log io.Writer) error {
	sys := m.system
	command, err := locate(command)
	if err != nil {
		return err
	}
	sys.host.admit(m.disk, command, "")
	sys.admitCertificates(command)
	for _, file := range saved.Read {
		sys.host.inputs.AddFile(file.RealPath)
		sys.admitOriginal(file)
	}
	for _, what := range saved.Untested {
		sys.noteUntested(what)
	}
	time.Sleep(saved.Took)
	if sys.closed {
		return lifecycle.ErrClosed
	}
	if _, err := log.Write(saved.Output); err != nil {
		return err
	}
	return m.disk.Import(saved.Disk)
}
