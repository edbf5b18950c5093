package rashomontest

import (
	"cmp"
	"context"
	"errors"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/describe/description"
)

// Membership says how nodes join and leave a running cluster, which the fault "members" needs. Each function sends its
// request to the member at an address. If one fails, the next member is asked. A node that joins starts once List includes
// it, and does not find itself in [Node.Members].
type Membership struct {
	// Role is the role whose nodes join and leave. A system with roles must name it.
	Role string
	// Add and Remove change the members. The peer is as that member reaches it.
	Add, Remove func(ctx context.Context, address string, peer Peer) error
	// List returns the members, including one that has been added but not started. Each is a name such as "n1", or one of
	// the addresses of its Peer, which may be written as a URL.
	List func(ctx context.Context, address string) ([]string, error)
}

// Maintenance has the requests of operators that the faults of the same names send to the node at an address. Any may be
// nil. An error is recorded, and the trial continues. See [harness.Maintenance].
type Maintenance struct {
	// Transfer asks the leader to hand over to the successor.
	Transfer                         func(ctx context.Context, address string, successor Peer) error
	Snapshot, Compact, Defrag, Admin func(ctx context.Context, address string) error
}

// An Upgrade is another version of the system's program, to which the fault "upgrade" restarts nodes on their data.
type Upgrade struct {
	// From and To name the two versions in reports.
	From, To string
	// Those of these that are set replace the System's. At least one must be.
	Package, Command, Image string
	Args                    func(Node) []string
	// Final means that there is no way back once all nodes have run the new version.
	Final bool
}

// useMembership gives the description the system's Membership, if it has one.
func (s System) useMembership(d *description.System, nodes *startedNodes) error {
	m := s.Membership
	if m.Role == "" && m.Add == nil && m.Remove == nil && m.List == nil {
		return nil
	}
	if m.Add == nil || m.Remove == nil || m.List == nil {
		return errors.New("System.Membership needs Add, Remove and List")
	}
	change := func(send func(context.Context, string, Peer) error) description.MemberChange {
		return func(ctx context.Context, c cluster.Cluster, at cluster.Node, member description.Member) error {
			return send(ctx, c.Address(at), nodes.peer(at, member.Node))
		}
	}
	d.Membership = &description.Membership{
		Role: m.Role, Add: change(m.Add), Remove: change(m.Remove),
		List: func(ctx context.Context, c cluster.Cluster, at cluster.Node) (members []description.Member, err error) {
			names, err := m.List(ctx, c.Address(at))
			for _, name := range names {
				members = append(members, description.Member{Node: nodes.named(at, name)})
			}
			return members, err
		},
	}
	return nil
}

func (m Maintenance) translate(nodes *startedNodes) harness.Maintenance {
	translated := harness.Maintenance{Snapshot: atNode(m.Snapshot), Compact: atNode(m.Compact), Defrag: atNode(m.Defrag), Admin: atNode(m.Admin)}
	if m.Transfer != nil {
		translated.Transfer = func(ctx context.Context, c cluster.Cluster, leader, successor cluster.Node) error {
			return m.Transfer(ctx, c.Address(leader), nodes.peer(leader, successor))
		}
	}
	return translated
}

// atNode translates a request to an address, which may be nil.
func atNode(request func(context.Context, string) error) func(context.Context, cluster.Cluster, cluster.Node) error {
	if request == nil {
		return nil
	}
	return func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
		return request(ctx, c.Address(node))
	}
}

// useUpgrade gives the target the system's Upgrade, if it has one.
func (s System) useUpgrade(target *harness.Target) error {
	u := s.Upgrade
	if u == nil {
		return nil
	}
	switch {
	case u.From == "" || u.To == "":
		return errors.New("System.Upgrade needs From and To")
	case u.Package+u.Command+u.Image == "" && u.Args == nil:
		return errors.New("System.Upgrade needs Package, Command, Image or Args")
	case s.Package+s.Command+s.Image == "":
		return errors.New("System.Upgrade applies only to the system's Package, Command or Image")
	case u.Package != "" && s.Package == "", u.Command != "" && s.Command == "", u.Image != "" && s.Image == "":
		return errors.New("System.Upgrade can only replace a Package, Command or Image that the system has")
	}
	next := s
	next.Package = cmp.Or(u.Package, s.Package)
	next.Command = cmp.Or(u.Command, s.Command)
	next.Image = cmp.Or(u.Image, s.Image)
	if u.Args != nil {
		next.Args = u.Args
	}
	target.Upgrade = &harness.Upgrade{From: u.From, To: u.To, Program: next.program, Final: u.Final}
	return nil
}
