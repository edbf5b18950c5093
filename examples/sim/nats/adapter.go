// Package nats connects an embedded NATS JetStream server and its official client to Rashomon.
package nats

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Target returns a cluster with one stream. The sync interval is "always" or a duration.
func Target(syncInterval string) harness.Target {
	target := harness.Target{Name: "nats", Ports: []string{"routes"}, Open: open, Defaults: harness.Defaults{Workload: "set"}}
	target.Claim.Allow = []string{"stale read"} // a stream's leader answers without asking a quorum
	target.Program = func(p cluster.Place) cluster.Program {
		config := fmt.Sprintf("server_name: %s, listen: %q\njetstream {store_dir: %q, sync_interval: %q}\n", p.Node, p.Listen, p.Data, syncInterval)
		config += fmt.Sprintf("cluster {name: test, listen: %q, advertise: %q, routes: [", p.Ports["routes"].Listen, p.Ports["routes"].Public)
		for _, ports := range p.Public {
			config += fmt.Sprintf("%q\n", "nats://"+ports["routes"])
		}
		return cluster.Program{Main: serve, Files: map[string][]byte{"nats.conf": []byte(config + "]}")}}
	}
	target.Ready = func(ctx context.Context, c cluster.Cluster) error {
		conn, err := open(ctx, c, c.Nodes()[0])
		if err != nil {
			return err
		}
		defer conn.Close()
		_, err = conn.(client).js().AddStream(&nats.StreamConfig{Name: "set", Subjects: []string{"set.*"}, Replicas: 3}, nats.Context(ctx))
		return err
	}
	return target
}

func serve(p cluster.Place) error {
	options := &server.Options{NoSigs: true}
	if err := options.ProcessConfigFile(p.Data + "/nats.conf"); err != nil {
		return err
	}
	s, err := server.NewServer(options)
	if err == nil {
		s.ConfigureLogger()
		s.Start()
		s.WaitForShutdown()
	}
	return err
}

type client struct{ conn *nats.Conn }

func open(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	deadline, _ := ctx.Deadline()
	conn, err := nats.Connect(c.Address(node), nats.NoReconnect(), nats.Timeout(time.Until(deadline)))
	return client{conn}, err
}

func (c client) js() nats.JetStreamContext { js, _ := c.conn.JetStream(); return js } // only options can fail
func (c client) Close() error              { c.conn.Close(); return nil }

func (c client) Add(ctx context.Context, element int64) error {
	_, err := c.js().Publish(fmt.Sprint("set.", element), nil, nats.Context(ctx))
	return err
}

func (c client) Elements(ctx context.Context) (elements []int64, err error) {
	info, err := c.js().StreamInfo("set", &nats.StreamInfoRequest{SubjectsFilter: ">"}, nats.Context(ctx))
	if err != nil || info.Cluster.Leader == "" { // a restarted server may answer before it has a leader
		return nil, cmp.Or(err, nats.ErrNoResponders)
	}
	for subject := range info.State.Subjects {
		element, _ := harness.ValueCodec{}.Decode(subject[len("set."):]) // garbage becomes 0, which no client adds
		elements = append(elements, element)
	}
	return elements, nil
}
