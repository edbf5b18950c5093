// Package etcd connects an embedded etcd server and its official client to Rashomon.
package etcd

import (
	"context"
	"fmt"
	"regexp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	etcd "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

// Target returns a cluster whose members have the given extra lines in their configuration file.
func Target(config string) harness.Target {
	return harness.Target{
		Name: "etcd", Ports: []string{"peer"}, Open: open, Elected: regexp.MustCompile(`became leader at term (\d+)`),
		Program: func(p cluster.Place) cluster.Program {
			return cluster.Program{Main: serve, Files: map[string][]byte{"etcd.yaml": []byte(addresses(p) + config)}}
		},
		Ready: func(ctx context.Context, c cluster.Cluster) error {
			conn, err := open(ctx, c, c.Nodes()[0])
			if err != nil {
				return err
			}
			defer conn.Close()
			return conn.(client).Write(ctx, "ready", 1)
		},
	}
}

func addresses(p cluster.Place) string {
	yaml := fmt.Sprintf("name: %s\ndata-dir: %s/etcd\ninitial-cluster: ", p.Node, p.Data)
	for node, ports := range p.Public {
		yaml += node + "=http://" + ports["peer"] + ","
	}
	yaml += fmt.Sprintf("\nlisten-client-urls: http://%s\nadvertise-client-urls: http://%[1]s\n", p.Listen)
	return yaml + fmt.Sprintf("listen-peer-urls: http://%s\ninitial-advertise-peer-urls: http://%s\n", p.Ports["peer"].Listen, p.Ports["peer"].Public)
}

func serve(p cluster.Place) error {
	config, err := embed.ConfigFromFile(p.Data + "/etcd.yaml")
	if err != nil {
		return err
	}
	server, err := embed.StartEtcd(config)
	if err != nil {
		return err
	}
	return <-server.Err()
}

type client struct{ *etcd.Client }

func open(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
	conn, err := etcd.New(etcd.Config{Endpoints: []string{c.Address(node)}, Logger: zap.NewNop()})
	return client{conn}, err
}

func (c client) Read(ctx context.Context, key string) (int64, bool, error) {
	reply, err := c.Get(ctx, key)
	if err != nil || len(reply.Kvs) == 0 {
		return 0, false, err
	}
	value, err := harness.ValueCodec{}.Decode(string(reply.Kvs[0].Value))
	return value, true, err
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.Put(ctx, key, fmt.Sprint(value))
	return err
}

func (c client) CompareAndSet(ctx context.Context, key string, old, value int64) (bool, error) {
	unchanged := etcd.Compare(etcd.Value(key), "=", fmt.Sprint(old))
	reply, err := c.Txn(ctx).If(unchanged).Then(etcd.OpPut(key, fmt.Sprint(value))).Commit()
	return err == nil && reply.Succeeded, err
}
