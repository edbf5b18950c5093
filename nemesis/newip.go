package nemesis

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// newIP restarts nodes at new IP addresses, with their old host names and data.
var newIP = implement(family.NewIP, Family{
	Doc:    "kill nodes and restart them later with new IP addresses, if the target uses host names",
	action: "change the IP address of",
	Shapes: Roles(),
	Inject: changeAddresses,
	Heal:   restart,
})

func changeAddresses(ctx context.Context, hit Hit) (note string, err error) {
	changer, ok := cluster.As[cluster.AddressChanger](hit.Cluster)
	if !ok {
		return "", fmt.Errorf("the world cannot change a node's address: %w", errors.ErrUnsupported)
	}
	if err := each(ctx, hit.Nodes, hit.Cluster.Kill); err != nil {
		return "", err
	}
	var moves []string
	for _, node := range hit.Nodes {
		address, err := changer.ChangeAddress(ctx, node)
		if err != nil {
			return "", err
		}
		moves = append(moves, fmt.Sprint(node, " to ", address))
	}
	return strings.Join(moves, ", "), nil
}
