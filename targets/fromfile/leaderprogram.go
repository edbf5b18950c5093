package fromfile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// leaderPrograms are the client programs that answer leader queries, one for each node. They are
// started before the first query and outlive a query that times out, because many programs take
// longer to start than a query may. All methods may be called concurrently.
type leaderPrograms struct {
	pool *programs

	mu       sync.Mutex
	byNode   map[cluster.Node]*leaderProgram
	closed   bool
	requests sync.WaitGroup
}

type leaderProgram struct {
	client *client
	busy   chan struct{} // holds a value while a request is outstanding
}

// at returns the program for the seat's node, or nil after close. The caller must end the request
// that this counts.
func (l *leaderPrograms) at(seat request) *leaderProgram {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil
	}
	if l.byNode == nil {
		l.byNode = map[cluster.Node]*leaderProgram{}
	}
	if l.byNode[seat.Node] == nil {
		l.byNode[seat.Node] = &leaderProgram{client: l.pool.open(seat), busy: make(chan struct{}, 1)}
	}
	l.requests.Add(1)
	return l.byNode[seat.Node]
}

// do calls exchange with the node's client, once that has no outstanding request. If ctx ends first,
// exchange continues for up to maxAttempt, and its result is discarded.
func (l *leaderPrograms) do(ctx context.Context, seat request, exchange func(context.Context, *client) (answer, error)) (answer, error) {
	p := l.at(seat)
	if p == nil {
		return answer{}, errClosed
	}
	select {
	case p.busy <- struct{}{}:
	case <-ctx.Done():
		l.requests.Done()
		return answer{}, errors.New("the client program has not replied to the previous leader query")
	}
	timeout := maxAttempt
	if deadline, bounded := ctx.Deadline(); bounded {
		timeout = max(time.Until(deadline), lateness)
	}
	var reply answer
	var err error
	replied := make(chan struct{})
	go func() {
		defer l.requests.Done()
		defer func() { <-p.busy }()
		c := p.client
		c.mu.Lock()
		defer c.mu.Unlock()
		c.timeout = timeout
		patient, cancel := context.WithTimeout(c.life, max(timeout, maxAttempt))
		defer cancel()
		reply, err = exchange(patient, c)
		close(replied)
		if c.program != nil && c.program.owes && c.program.answered { // Replace it before the next query.
			patient, cancel := context.WithTimeout(c.life, maxAttempt)
			defer cancel()
			_ = c.open(patient) // The next query repeats a failed open.
		}
	}()
	select {
	case <-replied:
		return reply, err
	case <-ctx.Done():
		return answer{}, fmt.Errorf("the client program did not reply to the leader query in time: %w", context.Cause(ctx))
	}
}

// start starts the programs, and waits for their replies to open until ctx ends.
func (l *leaderPrograms) start(ctx context.Context, seats []request) {
	concurrently.Do(seats, func(seat request) { // The first query repeats a failed open.
		_, _ = l.do(ctx, seat, func(ctx context.Context, c *client) (answer, error) {
			c.timeout = min(c.timeout, attempt)
			return answer{}, c.open(ctx)
		})
	})
}

// ask returns the words of the node's answer to the leader query, as a step would give them.
func (l *leaderPrograms) ask(ctx context.Context, seat request) ([]string, error) {
	query := func(patient context.Context, c *client) (answer, error) {
		if err := c.open(patient); err != nil {
			return answer{}, err
		}
		reply, err := c.ask(patient, request{Op: leading})
		c.opened = err == nil && reply.isResult() // Otherwise its connection may be broken.
		return reply, err
	}
	reply, err := l.do(ctx, seat, func(patient context.Context, c *client) (answer, error) {
		reused := c.opened
		reply, err := query(patient, c)
		if reused && err == nil && !reply.isResult() && ctx.Err() == nil { // The node may have restarted since the last query.
			return query(patient, c)
		}
		return reply, err
	})
	if err != nil {
		return nil, err
	}
	if err := reply.err(); err != nil {
		return nil, err
	}
	return leaderWords(reply.Value)
}

// leaderWords converts the value of a reply to the leader query: nothing, a term, an object that
// maps shards to terms, or a list of SHARD=TERM.
func leaderWords(value json.RawMessage) ([]string, error) {
	var terms map[string]json.RawMessage
	if len(value) == 0 {
		return nil, nil
	}
	if json.Unmarshal(value, &terms) == nil && terms != nil {
		if len(terms) == 0 {
			return nil, answer{Outcome: "no"}.err()
		}
		return xslices.Map(slices.Sorted(maps.Keys(terms)), func(shard string) string { return shard + "=" + string(terms[shard]) }), nil
	}
	words, ok := wordsOf(value)
	if ok && (len(words) == 0 || strings.Contains(words[0], "=")) {
		return words, nil
	}
	return []string{strings.Trim(string(value), "[] ")}, nil
}

// close ends the programs.
func (l *leaderPrograms) close() {
	l.pool.retire()
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	concurrently.Do(slices.Collect(maps.Values(l.byNode)), func(p *leaderProgram) { _ = p.client.Close() })
	l.requests.Wait()
}

// isBroken reports whether the error is that of a program that has crashed or violated the protocol.
func isBroken(err error) bool { return errors.As(err, new(runenv.BrokenClient)) }
