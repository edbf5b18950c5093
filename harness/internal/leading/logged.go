package leading

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// ShardGroup is the name of the group in Target.Elected that captures the shard.
const ShardGroup = "shard"

// Reading returns a query that reads the lines by which nodes log their elections. The caller must call release.
func (c Config) Reading(elected *regexp.Regexp, nodes func() []cluster.Node, logs logwatch.Dir) (_ *Query, release func()) {
	logged := &loggedLeader{elected: elected, nodes: nodes, logs: logs.NewReader()}
	return c.newQuery(func(_ context.Context, _ bool, done func()) (reply, error) {
		defer done()
		claims, err := logged.leaders()
		return reply{claims: claims}, err
	}), logged.close
}

// A loggedLeader finds the leader of a target that has Elected but no Leader.
type loggedLeader struct {
	elected *regexp.Regexp
	nodes   func() []cluster.Node

	mu      sync.Mutex
	logs    *logwatch.Reader
	winners []pacing.Leadership // one for each shard
}

// maxLoggedShards limits the shards whose leaders are remembered.
const maxLoggedShards = 1000

// leaders returns the node that has logged the highest term of each shard. Without terms, that is a
// node that has logged an election since the last call, or else the same node.
func (l *loggedLeader) leaders() ([]pacing.Leadership, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, node := range l.nodes() {
		l.logs.Read(node, l.observe)
	}
	if len(l.winners) == 0 {
		return nil, errors.New("no node has logged a line that matches the target's Elected")
	}
	return slices.Clone(l.winners), nil
}

func (l *loggedLeader) observe(node cluster.Node, line string) {
	found := l.elected.FindStringSubmatch(line)
	if found == nil {
		return
	}
	claim, shard := pacing.Leadership{Node: node}, l.elected.SubexpIndex(ShardGroup)
	if shard > 0 {
		claim.Shard = strings.Clone(found[shard])
		found = slices.Delete(found, shard, shard+1)
	}
	if len(found) > 1 {
		claim.Term, _ = strconv.ParseUint(found[1], 0, 64) // a group that is no number counts as no term
	}
	i := slices.IndexFunc(l.winners, func(winner pacing.Leadership) bool { return winner.Shard == claim.Shard })
	if i < 0 && len(l.winners) < maxLoggedShards {
		l.winners = append(l.winners, claim)
	} else if i >= 0 && claim.Term >= l.winners[i].Term {
		l.winners[i] = claim
	}
}

func (l *loggedLeader) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.logs.Close()
}
