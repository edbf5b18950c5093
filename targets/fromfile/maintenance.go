package fromfile

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// maintenance describes a harness.Maintenance.
type maintenance struct {
	Transfer actions `json:"transfer,omitempty" jsonschema:"step or steps that make the leader, {{.Node}}, hand over to {{.Member.Node}}"`
	Snapshot actions `json:"snapshot,omitempty" jsonschema:"step or steps that make {{.Node}} save a snapshot"`
	Compact  actions `json:"compact,omitempty" jsonschema:"step or steps that make {{.Node}} discard old versions or log entries"`
	Defrag   actions `json:"defrag,omitempty" jsonschema:"step or steps that make {{.Node}} rewrite its storage"`
	Admin    actions `json:"admin,omitempty" jsonschema:"step or steps that send {{.Node}} other administrative requests, which must leave the data alone"`
}

// addMaintenance adds the maintenance steps to those that the file validates.
func (f *file) addMaintenance(steps map[string]*step) error {
	m := f.Maintenance
	if len(m.Transfer) > 0 && f.Leader == (inquiry{}) && f.Logs.Elected.Regexp == nil && f.Probe == nil {
		return errors.New(`maintenance: transfer needs to know which node leads; add "leader", "logs: elected" or "probe"`)
	}
	for _, operation := range []struct {
		name  string
		steps actions
	}{{"transfer", m.Transfer}, {"snapshot", m.Snapshot}, {"compact", m.Compact}, {"defrag", m.Defrag}, {"admin", m.Admin}} {
		if _, custom := f.Faults[operation.name]; custom && len(operation.steps) > 0 {
			return errors.New("maintenance: " + operation.name + ` is also defined under "faults"; remove one of the two`)
		}
		operation.steps.addSteps(steps, "maintenance: "+operation.name)
	}
	return nil
}

// maintenance returns harness.Target.Maintenance.
func (s *system) maintenance() harness.Maintenance {
	operation := func(name string, steps actions) func(context.Context, cluster.Cluster, cluster.Node) error {
		if len(steps) == 0 {
			return nil
		}
		return func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return s.maintain(ctx, c, name, steps, s.question(c, node))
		}
	}
	m := harness.Maintenance{
		Snapshot: operation("snapshot", s.Maintenance.Snapshot),
		Compact:  operation("compact", s.Maintenance.Compact),
		Defrag:   operation("defrag", s.Maintenance.Defrag),
		Admin:    operation("admin", s.Maintenance.Admin),
	}
	if len(s.Maintenance.Transfer) > 0 {
		m.Transfer = s.transfer
	}
	return m
}

// transfer is harness.Maintenance.Transfer. The successor's ID comes from the list of members, if there is one.
func (s *system) transfer(ctx context.Context, c cluster.Cluster, leader, successor cluster.Node) error {
	q := s.question(c, leader)
	q.Member = member{Node: successor, Ports: s.addresses()[successor]}
	if s.Members != nil {
		_, ids, err := s.listed(ctx, c, leader)
		if err != nil {
			return err
		}
		q.Member.ID = ids[successor]
	}
	return s.maintain(ctx, c, "transfer", s.Maintenance.Transfer, q)
}

// maintain runs the steps of an operation once each, and passes each step's answer to the next.
func (s *system) maintain(ctx context.Context, c cluster.Cluster, name string, steps actions, q question) error {
	a := s.newAsker(c)
	defer a.close()
	for i := range steps {
		output := &transcript{log: io.Discard}
		words, err := a.act(ctx, &steps[i], q, output)
		if err != nil {
			return fmt.Errorf("%s: %w%s", steps.name(name, i), err, output.ending())
		}
		q.Previous = strings.Join(words, " ")
	}
	return nil
}
