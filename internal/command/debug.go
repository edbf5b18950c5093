package command

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

// debugFlags are the flags of the debug command.
type debugFlags struct {
	of           Command
	node, listen string
	at           time.Duration
}

func (c Command) debugCommand() *cobra.Command {
	f := &debugFlags{of: c}
	command := &cobra.Command{
		Use:   "debug DIR",
		Short: "Replay a simulated failure under Delve",
		Long: c.example(`Replays a failing run up to a virtual time, and attaches Delve (dlv) to a node there.
Virtual time stands still while the node is stopped, so breakpoints and single steps
change nothing in the run. The session ends when the node is killed or the run ends.

After "NAME explain", the defaults are the start of the decisive window and the node
that ran the first suspect line. Otherwise they are the start and the node of the
witness's last operation.

With --listen, Delve waits for an editor instead of reading commands.`),
		Example: c.example(`  NAME debug runs/latest
  NAME debug runs/latest --node n2 --at 3.2s
  NAME debug runs/latest --listen 127.0.0.1:2345`),
		Args: operands(1, 1, "the directory of a simulated run with a violation, such as runs/latest"),
		RunE: func(command *cobra.Command, args []string) error { return f.run(command, args[0]) },
	}
	flags := command.Flags()
	flags.StringVar(&f.node, "node", "", "`name` of the node to stop, such as n2")
	flags.Var(timespan.NewFlag(&f.at, 0), "at", "when to stop it, on the report's clock")
	flags.StringVar(&f.listen, "listen", "", "loopback `address` at which Delve waits for an editor")
	return command
}

func (f *debugFlags) run(command *cobra.Command, dir string) error {
	failed, failing, err := f.of.openSimulated(command, dir, "")
	if err == nil {
		err = f.complete(command, failing)
	}
	if err != nil {
		return err
	}
	delve, err := findDelve(command)
	if err != nil {
		return failureError{err}
	}
	defer failed.Close()
	same, err := failed.Debug(f.node, f.at, func(stopped inspect.Stopped) error {
		return f.attach(command, delve, stopped, slices.Index(failed.Manifest.Nodes, f.node)+1)
	})
	switch {
	case err != nil:
		return failureError{err}
	case same:
		fmt.Fprintln(command.OutOrStdout(), "the replay has had the recorded history")
	default:
		fmt.Fprintln(command.OutOrStdout(), "the replay has not had the recorded history, because the debugger killed or changed the node, or the code has changed")
	}
	return nil
}

// complete validates the flags and fills in their defaults.
func (f *debugFlags) complete(command *cobra.Command, failing *failedrun.Case) error {
	nodes := failing.Run.Manifest.Nodes
	if len(nodes) == 0 {
		return errors.New("the run has no nodes")
	}
	node, at := nodes[0], max(failing.At()-time.Second, 0)
	if witness := failing.Violation.Witness; len(witness) > 0 {
		node, at = witness[len(witness)-1].Node, witness[len(witness)-1].Invoke
	}
	if explanation, err := failedrun.ReadExplanation(failing.Run.Dir); err == nil && explanation.Unclear == "" {
		at = explanation.From
		if len(explanation.Lines) > 0 {
			node = explanation.Lines[0].Node
			if explanation.Lines[0].Time < at || explanation.Lines[0].Time > explanation.To {
				at = explanation.Lines[0].Time
			}
		}
	}
	f.node = cmp.Or(f.node, node)
	if !command.Flags().Changed("at") {
		f.at = at
	}
	host, _, err := net.SplitHostPort(f.listen)
	_, hasLog := os.Stat(filepath.Join(failing.Run.Dir, history.LogsDir, f.node))
	switch {
	case runtime.GOOS != "linux":
		return errors.New("debug requires Linux")
	case !slices.Contains(nodes, f.node) && (hasLog != nil || filepath.Base(f.node) != f.node || f.node[0] != 'n'): // a node may have joined
		return badFlag("node", f.node, "must be one of the run's nodes: %s", strings.Join(nodes, ", "))
	case f.at < 0 || f.at > failing.Length():
		return badFlag("at", f.at, "must be between 0 and the end of the run, %.3fs", failing.Length().Seconds())
	case f.listen != "" && (err != nil || host != "localhost" && !net.ParseIP(host).IsLoopback()):
		return badFlag("listen", f.listen, "must be a loopback address, such as 127.0.0.1:2345, because whoever connects can run any code")
	}
	return nil
}

// findDelve looks for dlv in PATH, and where go install puts it.
func findDelve(command *cobra.Command) (string, error) {
	path, err := exec.LookPath("dlv")
	if err != nil {
		first, _, _ := strings.Cut(gocommand.Env(command.Context(), "GOPATH"), string(filepath.ListSeparator))
		path, err = exec.LookPath(filepath.Join(cmp.Or(gocommand.Env(command.Context(), "GOBIN"), filepath.Join(first, "bin")), "dlv"))
	}
	if err != nil {
		return "", errors.New("debug needs Delve; install it with: go install github.com/go-delve/delve/cmd/dlv@latest")
	}
	return path, nil
}

// attach runs Delve on a process that waits for it. The number is the node's, from 1.
func (f *debugFlags) attach(command *cobra.Command, delve string, stopped inspect.Stopped, number int) error {
	out := command.OutOrStdout()
	oneline.Fprintf(out, "%s is stopped at %.6f s; set a breakpoint, and continue\n", f.node, stopped.At.Seconds())
	var rules []failedrun.PathRule
	if stopped.Executable == "" {
		fmt.Fprintf(out, "all nodes run in this process; limit a breakpoint to this one with the condition runtime.curg.valgrindStackID == %d\n", number)
	} else {
		rules = append(failedrun.PathRules(stopped.Executable), failedrun.PathRule{Dir: filepath.Join(gocommand.Env(command.Context(), "GOROOT"), "src")})
	}
	args := []string{"attach", strconv.Itoa(stopped.PID)}
	if f.listen != "" {
		fmt.Fprintf(out, "attach with this configuration of VS Code, or with dlv connect:\n%s\n", f.launchConfiguration(rules))
		args = append(args, "--headless", "--listen", f.listen)
	} else {
		script, err := delveScript(rules)
		if err != nil {
			return err
		}
		defer os.Remove(script) // It is temporary.
		args = append(args, "--init", script, "--allow-non-terminal-interactive")
	}
	// Ctrl-C is for Delve, which gets it from the terminal too. It must not end the command's context, nor be ignored by its children.
	signal.Reset(os.Interrupt)
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	debugger := exec.CommandContext(command.Context(), delve, args...)
	debugger.WaitDelay = time.Second
	defer dieWithCommand(debugger)()
	debugger.Stdin, debugger.Stdout, debugger.Stderr = command.InOrStdin(), out, command.ErrOrStderr()
	if err := debugger.Run(); command.Context().Err() != nil {
		return errors.New("terminated; Delve and the nodes have been stopped")
	} else if err != nil {
		return fmt.Errorf("dlv: %w", err)
	}
	return nil
}

// delveScript writes the commands that let Delve find the sources to a temporary file.
func delveScript(rules []failedrun.PathRule) (path string, err error) {
	file, err := os.CreateTemp("", "rashomon-dlv-")
	if err != nil {
		return "", err
	}
	for _, rule := range rules {
		if !strings.ContainsAny(rule.Prefix+rule.Dir, "\"\\\r\n") { // Delve could not read those
			_, err = fmt.Fprintf(file, "config substitute-path \"%s\" \"%s\"\n", rule.Prefix, rule.Dir)
		}
	}
	return file.Name(), errors.Join(err, file.Close())
}

// launchConfiguration returns an entry for launch.json.
func (f *debugFlags) launchConfiguration(rules []failedrun.PathRule) []byte {
	type substitution struct {
		From string `json:"from"`
		To   string `json:"to"`
	}
	paths := []substitution{}
	for _, rule := range rules {
		// One rule serves all of a host's modules in the module cache, unless another overlaps it in either direction.
		host, _, _ := strings.Cut(rule.Prefix, "/")
		root, inCache := strings.CutSuffix(rule.Dir, "/"+rule.Prefix)
		overlaps := func(other failedrun.PathRule) bool {
			return other.Dir != root+"/"+other.Prefix && (strings.HasPrefix(other.Prefix, host) || strings.HasPrefix(other.Dir, root+"/"+host))
		}
		if inCache && strings.Contains(rule.Prefix, "@") && !slices.ContainsFunc(rules, overlaps) {
			rule = failedrun.PathRule{Prefix: host, Dir: root + "/" + host}
		}
		if path := (substitution{rule.Dir, rule.Prefix}); !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}
	host, port, _ := net.SplitHostPort(f.listen) // complete has tried
	number, _ := strconv.Atoi(port)
	text, _ := json.Marshal(map[string]any{ // It has only strings and a number.
		"name": "rashomon", "type": "go", "request": "attach", "mode": "remote", "host": host, "port": number, "substitutePath": paths,
	})
	return text
}
