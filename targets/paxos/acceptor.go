package paxos

import (
	"fmt"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
)

// maxLog is how many bytes are appended to an acceptor's log before it is replaced by
// what they amount to.
const maxLog = 16 << 20

// An acceptor is the memory of the system, of which each node has one. It is asked
//
//	prepare KEY BALLOT              promised ACCEPTED STATE
//	accept KEY BALLOT NEXT STATE    accepted
//
// and answers both with "higher BALLOT" if it has promised that. ACCEPTED is the ballot
// at which it has accepted the state, or 0. NEXT is promised together with accepting: it
// is BALLOT itself, or the proposer's next.
type acceptor struct {
	mu    sync.Mutex
	votes map[string]vote
	log   *node.Log // the requests that were granted; granted again, they make the votes
	bytes int       // in the log, without a summary that was just written
}

// A vote is what an acceptor remembers of a key.
type vote struct {
	promised int64 // no lower ballot is granted any more
	accepted int64 // the ballot of the state
	state    string
}

func openAcceptor(disk cluster.Disk, bug Bug) (*acceptor, error) {
	a := &acceptor{votes: map[string]vote{}}
	var err error
	a.log, err = node.OpenLog(disk, "votes", func(text string) error {
		a.bytes += len(text)
		request := strings.Fields(text)
		if bug == forgetPromise {
			if request[0] == "prepare" {
				return nil
			}
			request[3] = request[2]
		}
		_, _, err := a.vote(request)
		return err
	})
	return a, err
}

// answer returns the reply to a request once what it says is durable.
func (a *acceptor) answer(request []string) string {
	a.mu.Lock()
	reply, granted, err := a.vote(request)
	if granted {
		text := strings.Join(request, " ")
		err = a.log.Append(text)
		if a.bytes += len(text); err == nil && a.bytes > maxLog {
			err = a.log.Replace(a.summary)
			a.bytes = 0
		}
	}
	a.mu.Unlock()
	if granted && err == nil {
		err = a.log.Sync()
	}
	if err != nil {
		return line.Refused(err.Error())
	}
	return reply
}

// vote carries out a request in memory, if it is granted; mu is held.
func (a *acceptor) vote(request []string) (reply string, granted bool, err error) {
	accepts, words := request[0] == "accept", 3
	if accepts {
		words = 5
	}
	if len(request) != words {
		return "", false, fmt.Errorf("%s takes %d words", request[0], words-1)
	}
	ballots, err := line.Numbers(request[2:min(words, 4)])
	if err != nil {
		return "", false, err
	}
	key, ballot := request[1], ballots[0]
	v, known := a.votes[key]
	if !known {
		v.state = nothing
	}
	if ballot < v.promised || ballot == v.promised && !accepts { // a ballot is promised once
		return fmt.Sprint("higher ", v.promised), false, nil
	}
	if accepts {
		a.votes[key] = vote{promised: ballots[1], accepted: ballot, state: request[4]}
		return "accepted", true, nil
	}
	v.promised = ballot
	a.votes[key] = v
	return fmt.Sprint("promised ", v.accepted, " ", v.state), true, nil
}

// summary yields the fewest requests that make the votes; mu is held.
func (a *acceptor) summary(yield func(string) bool) {
	for key, v := range a.votes {
		if !yield(fmt.Sprintf("accept %s %d %d %s", key, v.accepted, v.promised, v.state)) {
			return
		}
	}
}
