package fromfile

import (
	"cmp"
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
	err := f.addOperations(steps, "", role{Maintenance: f.Maintenance})
	for _, r := range f.Roles {
		err = cmp.Or(err, f.addOperations(steps, "roles: "+r.Name+": ", r))
	}
	return err
}

func (f *file) addOperations(steps map[string]*step, prefix string, r role) error {
	m := r.Maintenance
	if len(m.Transfer) > 0 && r.Leader == nil && f.Leader == (inquiry{}) && f.Logs.Elected.Regexp == nil && f.Probe == nil {
		return errors.New(prefix + `maintenance: transfer needs to know which node leads; add "leader", "logs: elected" or "probe"`)
	}
	for _, operation := range []struct {
		name  string
		steps actions
	}{{"transfer", m.Transfer}, {"snapshot", m.Snapshot}, {"compact", m.Compact}, {"defrag", m.Defrag}, {"admin", m.Admin}} {
		if _, custom := f.Faults[operation.name]; custom && len(operation.steps) > 0 {
			return errors.New(prefix + "maintenance: " + operation.name + ` is also defined under "faults"; remove one of the two`)
		}
		operation.steps.addSteps(steps, prefix+"maintenance: "+operation.name)
	}
	return nil
}

// maintenance converts the steps of the file or of a role.
func (s *system) maintenance(given maintenance) harness.Maintenance {
	operation := func(name string, steps actions) func(context.Context, cluster.Cluster, cluster.Node) error {
		if len(steps) == 0 {
			return nil
		}
		return func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
			return s.maintain(ctx, c, name, steps, s.question(c, node))
		}
	}
	m := harness.Maintenance{
		Snapshot: operation("snapshot", given.Snapshot),
		Compact:  operation("compact", given.Compact),
		Defrag:   operation("defrag", given.Defrag),
		Admin:    operation("admin", given.Admin),
	}
	if len(given.Transfer) > 0 {
		m.Transfer = func(ctx context.Context, c cluster.Cluster, leader, successor cluster.Node) error {
			return s.transfer(ctx, c, given.Transfer, leader, successor)
		}
	}
	return m
}

// transfer is harness.Maintenance.Transfer. The successor's ID comes from the list of members, if there is one.
func (s *system) transfer(ctx context.Context, c cluster.Cluster, steps actions, leader, successor cluster.Node) error {
	q := s.question(c, leader)
	q.Member = member{Node: successor, Ports: s.addresses()[successor]}
	if s.Members != nil {
		_, ids, err := s.listed(ctx, c, leader)
		if err != nil {
			return err
		}
		q.Member.ID = ids[successor]
	}
	return s.maintain(ctx, c, "transfer", steps, q)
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
