package stopsignal

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

const grace = 8 * time.Second

// A scripted node logs its signals by the second.
type scripted struct {
	began  time.Time
	reacts map[string]func(*scripted) // by name; any other process exits

	mu      sync.Mutex
	running tree
	signals []string
}

func (n *scripted) Processes() []Process {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.running)
}

func (n *scripted) Runs(id int) bool {
	return slices.ContainsFunc(n.Processes(), func(p Process) bool { return p.ID == id })
}

func (n *scripted) Signal(id int) error {
	name := xslices.Find(n.Processes(), func(p Process) bool { return p.ID == id }).Name
	n.signals = append(n.signals, fmt.Sprintf("%s at %v", name, time.Since(n.began).Truncate(time.Second)))
	if react := n.reacts[name]; react != nil {
		go react(n)
	} else {
		n.exit(name)
	}
	return nil
}

func (n *scripted) exit(names ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.running = slices.DeleteFunc(n.running, func(p Process) bool { return slices.Contains(names, p.Name) })
}

// chain returns processes of which each is the parent of the next. A star marks a handler.
func chain(names string) (all tree) {
	for i, name := range strings.Fields(names) {
		name, handles := strings.CutSuffix(name, "*")
		all = append(all, Process{ID: i + 1, Parent: i, Name: name, Handles: handles})
	}
	return all
}

func TestWhoGetsTheSignal(t *testing.T) {
	drains := func(n *scripted) {
		time.Sleep(grace / 2)
		n.exit("script", "db")
	}
	for name, test := range map[string]struct {
		processes            string
		script               func(*scripted)
		signals, unforwarded string
	}{
		"a server":              {processes: "db*", signals: "db at 0s"},
		"a script that drains":  {processes: "script* db*", script: drains, signals: "script at 0s"},
		"an init process":       {processes: "tini script* db*", signals: "tini at 0s"},
		"a child of no concern": {processes: "db* sleep", signals: "db at 0s"},
		"nothing to lose":       {processes: "sh db", signals: "sh at 0s"},
		"go run":                {processes: "go* db*", signals: "db at 0s"},
		"shells": {
			processes: "sh bash db*", signals: "sh at 0s",
			unforwarded: "sh does not pass the stop signal on to db",
		},
		"a script that just exits": {
			processes: "script* db*", signals: "script at 0s",
			unforwarded: "script exits on the stop signal and leaves db running",
		},
		"a script that just waits": {
			processes: "script* db*", script: func(*scripted) {}, signals: "script at 0s",
			unforwarded: "script has not ended db within the grace period",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				node := &scripted{began: time.Now(), running: chain(test.processes), reacts: map[string]func(*scripted){
					"script": test.script,
					"tini":   func(n *scripted) { n.exit("tini", "script", "db") },
				}}
				stop, err := Send(node, grace)
				if err != nil {
					t.Fatal(err)
				}
				unforwarded := stop.Follow(t.Context())()
				if signals := strings.Join(node.signals, ", "); signals != test.signals || unforwarded != test.unforwarded {
					t.Errorf("got %q and %q, want %q and %q", signals, unforwarded, test.signals, test.unforwarded)
				}
			})
		})
	}
}

func TestNodeHasEnded(t *testing.T) {
	if _, err := Send(&scripted{}, grace); !errors.Is(err, ErrEnded) {
		t.Errorf("got %v", err)
	}
}

func TestBroadcastSparesWrappers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := &scripted{began: time.Now(), running: chain("sh db* worker")}
		if err := Broadcast(node); err != nil || strings.Join(node.signals, ", ") != "db at 0s, worker at 0s" {
			t.Errorf("got %q, %v", node.signals, err)
		}
	})
}
