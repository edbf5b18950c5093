package harness

import (
	"context"
	"errors"
	"regexp"
	"strconv"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/logwatch"
)

// A loggedLeader finds the leader of a target that has Elected but no Leader.
type loggedLeader struct {
	elected *regexp.Regexp
	nodes   func() []cluster.Node

	mu     sync.Mutex
	logs   *logwatch.Reader
	winner cluster.Node
	term   uint64 // zero if the lines have no term
}

// leader implements Stage.Leader. It returns the node that has logged the highest term. Without
// terms, it returns a node that has logged an election since the last call, or else the same node.
func (l *loggedLeader) leader(context.Context) (cluster.Node, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, node := range l.nodes() {
		l.logs.Read(node, l.observe)
	}
	if l.winner == "" {
		return "", errors.New("no node has logged a line that matches the target's Elected")
	}
	return l.winner, nil
}

func (l *loggedLeader) observe(node cluster.Node, line string) {
	found := l.elected.FindStringSubmatch(line)
	if found == nil {
		return
	}
	var term uint64
	if len(found) > 1 {
		term, _ = strconv.ParseUint(found[1], 0, 64) // a group that is no number counts as no term
	}
	if term >= l.term {
		l.winner, l.term = node, term
	}
}

func (l *loggedLeader) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.logs.Close()
}
