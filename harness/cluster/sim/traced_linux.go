package sim

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/kernel"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/tracer"
	"github.com/rashomon-io/rashomon/internal/analysis/simlimits"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/node/inputs"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// inheritedVariables tell a program of this machine where its code is. It inherits no others, because most differ
// between two runs.
var inheritedVariables = []string{
	"PATH", "LD_LIBRARY_PATH", "JAVA_HOME", "CLASSPATH", "PYTHONPATH", "PYTHONHOME", "VIRTUAL_ENV", "PYENV_VERSION", "NODE_PATH",
	"GEM_HOME", "GEM_PATH", "RUBYLIB", "PERL5LIB", "ERL_LIBS", "DOTNET_ROOT",
}

// A hostView is what the traced programs of a simulation see of this machine.
type hostView struct {
	mentioned []string // the texts of their commands that name something in /tmp or /var/tmp
	inputs    inputs.Recorder
}

// admit prepares a disk for a program of this machine, whose working directory dir may be empty. It returns the command
// line and the variables that the program inherits.
func (h *hostView) admit(disk *files.Disk, program cluster.Program, dir string) (args, env []string) {
	args = append([]string{program.Path}, program.Args...)
	for _, name := range inheritedVariables {
		value := os.Getenv(name)
		if name == "PATH" {
			value = withoutToolchain(value)
		}
		h.inputs.AddValue("$"+name, value)
		if value != "" {
			env = append(env, name+"="+value)
		}
	}
	texts := slices.Concat(args, env, program.Env, []string{dir})
	for _, contents := range []map[string][]byte{program.Files, program.Init.Files} {
		for _, name := range slices.Sorted(maps.Keys(contents)) {
			texts = append(texts, string(contents[name]))
		}
	}
	for _, text := range texts {
		if strings.Contains(text, "/tmp/") && !slices.Contains(h.mentioned, text) {
			h.mentioned = append(h.mentioned, text)
		}
	}
	disk.Isolate(func(path string) bool {
		return slices.ContainsFunc(h.mentioned, func(text string) bool { return strings.Contains(text, path) })
	}, h.inputs.AddFile)
	return args, env
}

// withoutToolchain removes the directories that go test and go run add to PATH, so that a run repeats without them.
func withoutToolchain(path string) string {
	return strings.Join(slices.DeleteFunc(filepath.SplitList(path), func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, "../pkg/tool"))
		return err == nil
	}), string(filepath.ListSeparator))
}

// tracedEnv returns the variables of all lists. A later value replaces an earlier one.
//
// With several processors, Go's runtime may spin without a system call until another thread has gone on, so the default is one.
func tracedEnv(lists ...[]string) []string {
	env := []string{"GOMAXPROCS=1"}
	for _, variable := range slices.Concat(lists...) {
		name, _, _ := strings.Cut(variable, "=")
		env = append(slices.DeleteFunc(env, func(earlier string) bool { return strings.HasPrefix(earlier, name+"=") }), variable)
	}
	return env
}

// configureTraced returns what the starts of all traced programs have in common. The start names the random numbers.
func (sys *system) configureTraced(program cluster.Program, start string, process kernel.Config) tracer.Config {
	sys.useOneCore()
	sys.admitCertificates(program)
	sys.host.inputs.AddValue("the processor", tracer.Processor())
	seed := streamKey(sys.seed, start)
	process.Memory = memoryOf(program)
	return tracer.Config{
		Kernel: process, Seed: seed, Delay: time.Duration(splitMix(seed) % uint64(maxStartDelay)), Untested: sys.noteUntested,
		StopSignal: runpolicy.Signal(program.StopSignal), MemoryIsSet: setsMemory(program),
	}
}

func (sys *system) noteUntested(what string) {
	if !slices.Contains(sys.untested, what) {
		sys.untested = append(sys.untested, what)
	}
}

// locate finds the executable of a program of this machine, as the process world does.
func locate(program cluster.Program) (_ cluster.Program, err error) {
	if program.Path == "" {
		return program, errors.New("the program has no Path, Package, image or function")
	}
	program.Path, err = runenv.Executable(program.Path)
	return program, err
}

// configureTraced writes the files of a traced program of the node, and returns its configuration. The start names
// the random numbers, and process has no Files yet.
func (m *machine) configureTraced(program cluster.Program, start string, process kernel.Config) (config tracer.Config, err error) {
	sys, n := m.system, m.node
	config = sys.configureTraced(program, start, process)
	config.Wall = n.clock.showAfter
	if m.container != nil {
		err = m.container.prepareStart(&config, program)
	} else if program, err = locate(program); err == nil {
		var inherited []string
		config.Args, inherited = sys.host.admit(m.disk, program, "")
		config.Env = tracedEnv(defaultEnv(n.place.Data, process), inherited, program.Env)
		config.Kernel.Files, err = m.disk.Start(program, process.Stderr, process.Stderr)
	}
	if err == nil {
		config.Kernel.Files.SetAntithesis(logs.NewAntithesisFile(filepath.Join(n.simulation.spec.Logs, n.place.Node), n.starts))
	}
	return config, err
}

// bootTraced starts a life of a program that is neither a Go package nor a function. The caller holds the node's mu.
func (m *machine) bootTraced(l *life, program cluster.Program, process kernel.Config) error {
	n := m.node
	config, err := m.configureTraced(program, fmt.Sprint(n.place.Node, " start ", n.starts), process)
	if err != nil {
		return err
	}
	config.Exited = m.onExit(l)
	if !n.companion {
		config.DelayGap, config.Inspection = m.system.delays.gap, n.simulation.inspection
		config.Concurrent = func() { m.system.noteUntested(simlimits.Races) }
	}
	if s := n.simulation; !slices.Contains(s.spec.Dependencies, s.Role(n.place.Node)) { // whose own races are not under test
		config.LockGap = config.DelayGap
	}
	belong(n.number)
	defer belong(0)
	started, err := tracer.Start(config)
	if err != nil {
		return err
	}
	m.pastWork = m.work()
	m.process, l.terminateTree, l.signalNamed, l.stacks = started, started.Terminate, started.SignalNamed, func() []byte { return nil }
	l.disconnect = func() {
		m.commands.close()
		started.Kill()
	}
	return nil
}

// launchTraced starts a program of this machine on the clients' host.
func (sys *system) launchTraced(program cluster.Program, dir, start string, config kernel.Config, stdin io.Reader) (*launch, error) {
	traced := sys.configureTraced(program, start, config)
	args, inherited := sys.host.admit(sys.clientDisk, program, dir)
	traced.Args, traced.Env, traced.Stdin = args, tracedEnv(defaultEnv(clientHome, config), inherited, program.Env), stdin
	traced.Wall = func(now, _ int64) int64 { return sys.simulation.clientWall(now) }
	if err := enterDir(config.Files, dir); err != nil {
		return nil, err
	}
	return sys.launches.startTraced(traced)
}
