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

func (n *scripted) Runs(id int) bool { return tree(n.Processes()).has(id) }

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
		all = append(all, Process{ID: i + 1, Parent: i, Name: name, Command: name, Handles: handles})
	}
	return all
}

func TestWhoGetsTheSignal(t *testing.T) {
	drains := func(n *scripted) {
		time.Sleep(grace / 2)
		n.exit("script", "db")
	}
	savesSlowly := func(n *scripted) {
		n.mu.Lock()
		n.running = append(n.running, Process{ID: 9, Parent: 1, Name: "save", Command: "save"})
		n.mu.Unlock()
		time.Sleep(grace - time.Second)
		n.exit("script", "db", "save")
	}
	for name, test := range map[string]struct {
		processes            string
		script               func(*scripted)
		uncontained          bool
		signals, unforwarded string
	}{
		"a server":              {processes: "db*", signals: "db at 0s"},
		"a script that drains":  {processes: "script* db*", script: drains, signals: "script at 0s"},
		"a slow command":        {processes: "script* db*", script: savesSlowly, signals: "script at 0s"},
		"an init process":       {processes: "tini script* db*", script: drains, signals: "script at 0s"},
		"a child of no concern": {processes: "db* sleep", signals: "db at 0s, sleep at 0s"},
		"nothing to lose":       {processes: "sh db", signals: "db at 0s"},
		"shells": {
			processes: "sh bash db*", signals: "db at 0s",
			unforwarded: "sh does not pass the stop signal on to db",
		},
		"a shell outside a container": {
			processes: "sh db*", uncontained: true, signals: "sh at 0s, db at 0s",
			unforwarded: "sh does not pass the stop signal on to db",
		},
		"go run": {
			processes: "go* db*", signals: "db at 0s",
			unforwarded: "go does not pass the stop signal on to db",
		},
		"a script that just exits": {
			processes: "script* db*", signals: "script at 0s, db at 0s",
			unforwarded: "script exits on the stop signal and leaves db running",
		},
		"a script that just waits": {
			processes: "script* db*", script: func(*scripted) {}, signals: "script at 0s, db at 6s",
			unforwarded: "db ended only when it got the stop signal directly, late in the grace period",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				node := &scripted{began: time.Now(), running: chain(test.processes), reacts: map[string]func(*scripted){"script": test.script}}
				stop, err := Send(node, Rules{Grace: grace, Contained: !test.uncontained})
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
	if _, err := Send(&scripted{}, Rules{Grace: grace}); !errors.Is(err, ErrEnded) {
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
