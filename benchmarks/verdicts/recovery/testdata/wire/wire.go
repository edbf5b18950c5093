// Package wire has what the reference service shares with its tests: the protocol, the defects and the record.
//
// A request is one line, "KIND KEY VALUE…". Its answer is that of a step: ok, no, fail or unknown, and any value.
package wire

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strings"
	"time"
)

// A Manner is a way of not serving properly.
type Manner string

const (
	Hangs   Manner = "hangs"   // answers only pings
	Refuses Manner = "refuses" // fails every compare-and-set
	Loads   Manner = "loads"   // listens, but fails every request and ping
	Slow    Manner = "slow"    // opens its port late, and answers late
	Waits   Manner = "waits"   // keeps one connection to the store, and waits for TCP to resume it
)

// A Trigger is what brings a defect about.
type Trigger string

const (
	EveryRestart Trigger = "every restart"
	FirstRestart Trigger = "first restart"
	Reconnection Trigger = "reconnection" // the store answers again after a long silence
)

// A Defect is what goes wrong at one node. If For is 0, it lasts as long as the process.
type Defect struct {
	Manner Manner
	After  Trigger
	For    time.Duration
}

// An Event is the type of an Entry.
type Event string

const (
	Started  Event = "started"
	Began    Event = "began" // the defect
	Ended    Event = "ended"
	Served   Event = "served"
	Unserved Event = "unserved"
)

// An Entry is one line of a node's record, which is its standard error.
type Entry struct {
	Time   time.Time
	Event  Event
	Manner Manner `json:",omitempty"`
	Kind   string `json:",omitempty"`
}

// Requests are those of one run of a load, by kind. Each is valid in any state.
var Requests = map[string]string{"write": "write load 1", "cas": "cas load 1 1", "read": "read load"}

// Ask sends a request on a connection of its own, which leaves nothing for TCP to retransmit.
func Ask(ctx context.Context, address, request string) (string, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if err := conn.(*net.TCPConn).SetLinger(0); err != nil {
		return "", err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	return Exchange(conn, request)
}

// Exchange sends a request and waits for its answer.
func Exchange(conn net.Conn, request string) (string, error) {
	if _, err := fmt.Fprintln(conn, request); err != nil {
		return "", err
	}
	answer, err := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(answer), err
}

// Proper reports whether an answer counts as service.
func Proper(answer string) bool { return answer == "no" || strings.HasPrefix(answer, "ok") }

// Require returns an error unless all requests are served.
func Require(ctx context.Context, address string, requests ...string) error {
	for _, request := range requests {
		answer, err := Ask(ctx, address, request)
		if err != nil {
			return err
		}
		if !Proper(answer) {
			return fmt.Errorf("%s: %s", request, answer)
		}
	}
	return nil
}

// Load is one run of a load. Runs after the last, unless that is 0, succeed without connecting, like a cached test.
func Load(ctx context.Context, address string, run, last int) error {
	if last > 0 && run > last {
		return nil
	}
	return Require(ctx, address, Requests["write"], Requests["cas"], Requests["read"])
}
