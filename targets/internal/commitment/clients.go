package commitment

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/internal/line"
)

// What clients ask for is a transaction each. One that is refused was certainly aborted.

const (
	undecided = "failed this node does not know the decision"
	// overdraft is more than any account has.
	overdraft = "-1000000000000"
	// maxAccounts bounds the accounts that one request can read.
	maxAccounts = 1000
)

// home is where a key lies. Keys that are numbered lie on one node after the other.
func (n *Node) home(key string) cluster.Node {
	sum := 0
	for _, letter := range []byte(key) {
		sum += int(letter)
	}
	return n.nodes[sum%len(n.nodes)]
}

func (n *Node) step(does, key, value string) Step { return Step{n.home(key), does, key, value} }

// transact adds 1 to a record of which each participant has a replica. Who must vote no is
// asked for more than is there.
func (n *Node) transact(ctx context.Context, name string, nodes []string) string {
	replicas := strings.ReplaceAll(strings.Join(nodes, "+"), "!", "")
	var steps []Step
	for _, node := range nodes {
		node, refuses := strings.CutPrefix(node, "!")
		if !slices.Contains(n.nodes, node) {
			return line.Refused("no such node " + node)
		}
		steps = append(steps, Step{node, "add", replicas, "1"})
		if refuses {
			steps[len(steps)-1].Value = overdraft
		}
	}
	if decision, _ := n.Transact(ctx, name, steps); decision.Decided() {
		return string(decision)
	}
	return undecided
}

func (n *Node) txn(ctx context.Context, words []string) string {
	var steps []Step
	for s := range slices.Chunk(words, 3) {
		steps = append(steps, n.step(s[0], s[1], s[2]))
	}
	switch decision, seen := n.Transact(ctx, n.NewName(), steps); decision {
	case Committed:
		return "seen " + strings.Join(seen, " ")
	case Aborted:
		return line.Refused("aborted")
	}
	return undecided
}

func (n *Node) transfer(ctx context.Context, from, to, amount string) string {
	if numbers, err := line.Numbers([]string{from, to, amount}); err != nil || from == to || numbers[2] <= 0 {
		return line.Refused("want two accounts and an amount")
	}
	decision, after := n.Transact(ctx, n.NewName(), []Step{n.step("add", from, "-"+amount), n.step("add", to, amount)})
	switch {
	case decision == Committed:
		return "ok"
	case decision != Aborted:
		return undecided
	case after != nil && after[0][0] == '-':
		return "insufficient"
	}
	return line.Refused("aborted")
}

func (n *Node) balances(ctx context.Context, accounts string) string {
	count, err := strconv.Atoi(accounts)
	if err != nil || count <= 0 || count > maxAccounts {
		return line.Refused("want a number of accounts, at most " + strconv.Itoa(maxAccounts))
	}
	var steps []Step
	for account := range count {
		steps = append(steps, n.step("add", strconv.Itoa(account), "0"))
	}
	decision, balances := n.Transact(ctx, n.NewName(), steps)
	if decision != Committed {
		return line.Refused("some accounts are locked by other transactions")
	}
	return "balances " + strings.Join(balances, " ")
}
