package fromfile

import (
	"context"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/description"
)

// members say how nodes join and leave.
type members struct {
	Role  string `json:"role,omitempty" jsonschema:"the role whose nodes join and leave; required if the file has roles"`
	Join  step   `json:"join" jsonschema:"step that adds {{.Member.Node}} to the cluster; sent to an existing member before the new node starts"`
	Leave step   `json:"leave" jsonschema:"step that removes {{.Member.Node}} from the cluster; sent to another member before the node is killed"`
	List  step   `json:"list" jsonschema:"step that lists the members: answer ok followed by their names or addresses; append =ID to each to set {{.Member.ID}} for leave"`
}

// describeMembership returns nil if the file has no members key.
func (s *system) describeMembership() *description.Membership {
	if s.Members == nil {
		return nil
	}
	return &description.Membership{
		Role: s.Members.Role, Add: s.memberChange(&s.Members.Join), Remove: s.memberChange(&s.Members.Leave),
		List: func(ctx context.Context, c cluster.Cluster, at cluster.Node) ([]description.Member, error) {
			nodes, ids, err := s.listed(ctx, c, at)
			return xslices.Map(nodes, func(node cluster.Node) description.Member { return description.Member{Node: node, ID: ids[node]} }), err
		},
	}
}

func (s *system) memberChange(how *step) description.MemberChange {
	return func(ctx context.Context, c cluster.Cluster, at cluster.Node, changed description.Member) error {
		a := s.newAsker(c)
		defer a.close()
		q := s.question(c, at)
		q.Member = member{changed.Node, s.addresses()[changed.Node], changed.ID}
		_, err := a.ask(ctx, how, q)
		return err
	}
}

// listed returns the members, and their own IDs where the system has such, as the node believes.
func (s *system) listed(ctx context.Context, c cluster.Cluster, node cluster.Node) (nodes []cluster.Node, ids map[cluster.Node]string, err error) {
	a := s.newAsker(c)
	defer a.close()
	words, err := a.ask(ctx, &s.Members.List, s.question(c, node))
	if err != nil {
		return nil, nil, err
	}
	ids = map[cluster.Node]string{}
	for _, word := range words {
		name, id, _ := strings.Cut(word[strings.LastIndexByte(word, '/')+1:], "=") // of an URL, the address
		node := s.nodeAt(name)
		nodes, ids[node] = append(nodes, node), id
	}
	return nodes, ids, nil
}
