package agent

import (
	"fmt"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
)

// redirectPort sends the TCP connections that arrive for one port of this network namespace to another.
// Its arguments are the two ports.
func redirectPort(args []string) error {
	var from, to uint16
	if _, err := fmt.Sscan(strings.Join(args, " "), &from, &to); err != nil {
		return fmt.Errorf("expected two ports: %w", err)
	}
	var f firewall
	defer f.close()
	return f.transact(func(conn *nftables.Conn) {
		table := conn.AddTable(ours(tableName + "-redirect"))
		chain := conn.AddChain(&nftables.Chain{
			Name: "prerouting", Table: table, Type: nftables.ChainTypeNAT,
			Hooknum: nftables.ChainHookPrerouting, Priority: nftables.ChainPriorityNATDest,
		})
		conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: slices.Concat(protocol(expr.CmpOpEq, tcp), rule{
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2}, // the destination port
			&expr.Cmp{Register: 1, Op: expr.CmpOpEq, Data: binaryutil.BigEndian.PutUint16(from)},
			&expr.Immediate{Register: 1, Data: binaryutil.BigEndian.PutUint16(to)},
			&expr.Redir{RegisterProtoMin: 1},
		})})
	})
}
