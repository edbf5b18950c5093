package agent

import (
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/power"
)

// withPower handles the steps of a power loss, and passes every other harm to the disk.
func (l *links) withPower(disk func(cluster.Harm) error) func(cluster.Harm) error {
	return func(harm cluster.Harm) error {
		switch harm {
		case power.Off:
			return l.powerOff()
		case power.Discard:
			return l.discardConnections()
		case power.On:
			return l.setPower(true)
		}
		return disk(harm)
	}
}

// powerOff stops the processes first, because they must not react to the errors and resets that the
// rules cause.
func (l *links) powerOff() error {
	if lack := l.lacks[cluster.CutFault]; lack != "" {
		return errors.New(lack)
	}
	_ = signal(SignalRequest{Signal: syscall.SIGSTOP}) // fails if the node has already exited
	return l.setPower(false)
}

// setPower replaces the rules of the links with those of a node without power, or puts them back. The
// links' rules must not apply in between: they would drop or delay the resets that destroy the node's
// sockets, which have a peer's address as their source.
func (l *links) setPower(on bool) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.undone || l.off == !on {
		return nil
	}
	l.off = !on
	l.touched = true
	input, output := silenceRules()
	if on {
		input, output = l.rules(l.peers), nil
	}
	err := l.nft.transact(func(conn *nftables.Conn) {
		replaceChain(conn, tableName, "input", nftables.ChainHookInput, input)
		replaceChain(conn, tableName, "output", nftables.ChainHookOutput, output)
	})
	if err != nil {
		l.off = on
	}
	return err
}

// silenceRules let nothing in or out except on loopback. An outgoing TCP segment is answered with a
// reset, which destroys its socket together with the unsent data.
func silenceRules() (input, output []rule) {
	drop := verdict(expr.VerdictDrop)
	return []rule{slices.Concat(fromOutside(), drop)}, []rule{
		slices.Concat(notLoopback(expr.MetaKeyOIFNAME), protocol(expr.CmpOpEq, tcp), rule{&expr.Reject{Type: unix.NFT_REJECT_TCP_RST}}),
		slices.Concat(notLoopback(expr.MetaKeyOIFNAME), drop),
	}
}

// discardConnections destroys the sockets that sent nothing when their process was killed, because they
// were waiting to retransmit or for the peer's window. They would resume when the power returns.
func (l *links) discardConnections() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.off {
		return nil
	}
	if err := destroyConnections(); err != nil {
		return fmt.Errorf("discard the node's connections: %w", err)
	}
	return nil
}
