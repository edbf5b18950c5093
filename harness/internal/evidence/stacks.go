package evidence

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
)

// A node has printed its stack traces when its logs have not grown for stacksSilence, or after StacksBudget. If it has
// exited, one poll without growth is enough.
const (
	stacksPoll    = 100 * time.Millisecond
	stacksSilence = time.Second
	// StacksBudget is the most time that [SaveStacks] needs.
	StacksBudget = 5 * time.Second
)

// Stacks are the lines that each node has logged with its stack traces.
type Stacks map[cluster.Node]map[string]bool

// SaveStacks makes the Go and Java processes of the running nodes print their stack traces, and copies those to a file of
// their own in each node's directory of logs. The Go processes exit, so this must be the last use of the nodes.
func SaveStacks(ctx context.Context, c cluster.Cluster, logs string) Stacks {
	ctx, cancel := context.WithTimeout(ctx, StacksBudget)
	defer cancel()
	saved := Stacks{}
	var all sync.WaitGroup
	for _, node := range c.Nodes() {
		if c.State(node) != cluster.Running {
			continue
		}
		lines := map[string]bool{}
		saved[node] = lines
		all.Go(func() {
			for line := range strings.Lines(saveStacks(ctx, c, node, filepath.Join(logs, node))) {
				lines[strings.TrimSpace(line)] = true
			}
		})
	}
	all.Wait()
	return saved
}

// Has reports whether a line is part of a node's stack traces.
func (s Stacks) Has(node cluster.Node, line string) bool { return s[node][strings.TrimSpace(line)] }

func saveStacks(ctx context.Context, c cluster.Cluster, node cluster.Node, dir string) string {
	paths := [...]string{filepath.Join(dir, "stderr.log"), filepath.Join(dir, "stdout.log")}
	sizes := func() (sizes [len(paths)]int64) {
		for i, path := range paths {
			if info, err := os.Stat(path); err == nil {
				sizes[i] = info.Size()
			}
		}
		return sizes
	}
	before := sizes()
	// Signal fails if the node is neither Go nor Java. Worlds that keep its output begin each log with a line of their own.
	if before == [len(paths)]int64{} || c.Signal(ctx, node, "", syscall.SIGQUIT) != nil {
		return ""
	}
	for last, grew := before, time.Now(); ctx.Err() == nil; {
		exited := c.State(node) != cluster.Running
		time.Sleep(stacksPoll)
		if now := sizes(); now != last {
			last, grew = now, time.Now()
		} else if exited || now != before && time.Since(grew) > stacksSilence {
			break
		}
	}
	var text strings.Builder
	for i, path := range paths {
		if file, err := os.Open(path); err == nil {
			_, _ = io.Copy(&text, io.NewSectionReader(file, before[i], stacks.MaxBytes/2))
			_ = file.Close()
		}
	}
	if text.Len() > 0 {
		_ = os.WriteFile(filepath.Join(dir, stacks.File), []byte(text.String()), 0o666)
	}
	return text.String()
}
