// Package commitment is what the nodes of atomic commitment have in common, whatever
// the protocol by which they decide.
//
// Keys lie on nodes. A transaction reads and changes some, and the nodes where they lie are
// its participants; the node that a client asked is its coordinator. A Participant holds
// keys, locks them for one transaction at a time, and writes down what it votes and
// what is decided. A Node is a participant that serves clients, too, and talks to other
// nodes. What is left to a Protocol is how all come to one decision.
//
// A transaction first locks its keys, node after node and key after key in the same order
// as all others, so that no two wait for each other. But one whose fate nobody knows keeps
// its locks, and whoever waits for them longer than LockWait gives up. Keys are free when the
// decision is carried out (strict two-phase locking), and clients are told of it no sooner
// than it is made, so transactions are strictly serializable.
package commitment

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/workloads"
)

// A State is how far a transaction is at a participant.
type State string

const (
	Unknown      State = "unknown"       // never heard of
	Working      State = "working"       // has its locks, and no vote yet
	Prepared     State = "prepared"      // voted yes: the participant cannot decide alone any more
	PreCommitted State = "pre-committed" // prepared, and told that all have voted yes
	Committed    State = "committed"
	Aborted      State = "aborted" // or voted no
)

// Decided reports whether nothing can change any more.
func (s State) Decided() bool { return s == Committed || s == Aborted }

// A Transaction is what participants are told of it when they are to vote.
type Transaction struct {
	Name         string // BATCH/NUMBER
	Coordinator  cluster.Node
	Participants []cluster.Node // sorted
}

// Request is a verb and the transaction, which Parse reads.
func (t Transaction) Request(verb string) []string {
	return []string{verb, t.Name, t.Coordinator, strings.Join(t.Participants, ",")}
}

// Parse reads what follows the verb of a Request.
func Parse(words []string) (Transaction, error) {
	if len(words) != 3 || !strings.Contains(words[0], "/") {
		return Transaction{}, fmt.Errorf("want BATCH/NUMBER COORDINATOR PARTICIPANT,…, got %.100q", words)
	}
	return Transaction{words[0], words[1], strings.Split(words[2], ",")}, nil
}

// A Step is what a transaction does to one key. Values are words: numbers with commas between
// them, or nothing.
//
//	get, list      reads
//	set, append    changes a register or a list by one number
//	add            changes a balance, and sees it afterwards; to add 0 is to read
//
// A balance that would become negative makes the participant vote no.
type Step struct {
	At               cluster.Node // where the key lies
	Does, Key, Value string
}

// nothing is the value of what was never written.
const nothing = "-"

func (s Step) reads() bool {
	return s.Does == "get" || s.Does == "list" || s.Does == "add" && s.Value == "0"
}

// of returns what becomes of a value, and what the step sees.
func (s Step) of(value string) (after, seen string, err error) {
	number, err := strconv.ParseInt(s.Value, 10, 64)
	switch {
	case err != nil:
		return "", "", err
	case s.Does == "get", s.Does == "list":
		return value, value, nil
	case s.Does == "set", s.Does == "append" && value == nothing:
		return s.Value, nothing, nil
	case s.Does == "append":
		return value + "," + s.Value, nothing, nil
	case s.Does != "add":
		return "", "", fmt.Errorf("invalid transaction step %.100q", s.Does)
	}
	balance := int64(workloads.BankBalance)
	if value != nothing {
		if balance, err = strconv.ParseInt(value, 10, 64); err != nil {
			return "", "", err
		}
	}
	after = strconv.FormatInt(balance+number, 10)
	return after, after, nil
}
