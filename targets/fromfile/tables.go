package fromfile

import (
	"context"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
	"github.com/rashomon-io/rashomon/workloads/sqltxn"
)

// A tableClient also implements workloads.TxnClient, on a table that makeTables makes.
type tableClient struct {
	*direct
	database *database
}

// A registerClient also implements workloads.RegisterClient, on another one.
type registerClient struct{ tableClient }

var (
	_ workloads.TxnClient      = tableClient{}
	_ workloads.RegisterClient = registerClient{}
)

// withRegisters returns a client that has them, unless the file has its own.
func (t tableClient) withRegisters() harness.Client {
	if t.steps.haveRegisters() {
		return t
	}
	return registerClient{t}
}

// reaches returns a client of the database to which the node leads, and a context as begin does.
func (t tableClient) reaches(ctx context.Context, op history.Kind, key string, values ...int64) (context.Context, context.CancelFunc, *sqltxn.Client, error) {
	ctx, end, at, err := t.begin(ctx, op, key, values)
	if err != nil {
		return ctx, end, nil, err
	}
	client, err := t.transactions(t.database, at)
	return ctx, end, client, harness.Definite(err)
}

// Transact implements workloads.TxnClient.
func (t tableClient) Transact(ctx context.Context, transaction []workloads.MicroOp) ([][]int64, error) {
	ctx, end, client, err := t.reaches(ctx, history.Transact, "")
	defer end()
	if err != nil {
		return nil, err
	}
	return client.Transact(ctx, transaction)
}

// Read implements workloads.RegisterClient.
func (r registerClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	ctx, end, client, err := r.reaches(ctx, history.Read, key)
	defer end()
	if err != nil {
		return 0, false, err
	}
	return client.Read(ctx, key)
}

// Write implements workloads.RegisterClient.
func (r registerClient) Write(ctx context.Context, key string, value int64) error {
	ctx, end, client, err := r.reaches(ctx, history.Write, key, value)
	defer end()
	if err != nil {
		return err
	}
	return client.Write(ctx, key, value)
}

// CompareAndSet implements workloads.RegisterClient.
func (r registerClient) CompareAndSet(ctx context.Context, key string, old, new int64) (swapped bool, err error) {
	ctx, end, client, err := r.reaches(ctx, history.CompareAndSet, key, old, new)
	defer end()
	if err != nil {
		return false, err
	}
	return client.CompareAndSet(ctx, key, old, new)
}

// answers returns nil if each of the nodes leads to a database that answers.
func (s *system) answers(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) error {
	d := s.direct(c, "")
	defer d.Close()
	for _, node := range nodes {
		at, err := s.leadsTo(ctx, d, s.question(c, node))
		if err == nil {
			err = at.PingContext(ctx)
		}
		if err != nil {
			return fmt.Errorf("database: %s: %w", node, err)
		}
	}
	return nil
}

// makeTables is harness.Target.Prepare.
func (s *system) makeTables(ctx context.Context, c cluster.Cluster) error {
	if s.LeaderOnly {
		return s.described.AnyServes(c, func(node cluster.Node) error { return s.makeTablesAt(ctx, c, node) })
	}
	return s.makeTablesAt(ctx, c, s.described.Serving(c)[0])
}

func (s *system) makeTablesAt(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	d := s.direct(c, node)
	defer d.Close()
	at, err := s.leadsTo(ctx, d, d.at)
	if err != nil {
		return fmt.Errorf("database: %s: %w", node, err)
	}
	own, err := fill(s.Database.Prepare, d.at)
	if err != nil {
		return err
	}
	at.dialect.Create = slices.Concat(at.dialect.Create, own)
	if err := at.dialect.Prepare(ctx, at.DB); err != nil {
		return fmt.Errorf("database: create the tables and run prepare: %w", err)
	}
	return nil
}

// leadsTo returns the database to which a node's clients go.
func (s *system) leadsTo(ctx context.Context, d *direct, from question) (connection, error) {
	probe := readiness(d.cluster, history.Read)
	from.Op, from.Key = probe.Kind, probe.Key
	at, err := d.follow(ctx, from)
	if err != nil {
		return connection{}, err
	}
	return d.connect(s.Database, at)
}
