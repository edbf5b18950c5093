package containers_test

import (
	"context"
	_ "embed"
	"strconv"
	"testing"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/etcd"

	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/containers"
	"github.com/rashomon-io/rashomon/targets/images"
)

//go:embed slapd.sh
var startSlapd string

func TestCompare(t *testing.T) {
	cp, ap := systems(t)
	rashomontest.Compare(t, cp, ap)
}

func systems(t *testing.T) (cp, ap rashomontest.System) {
	etcdImage, ldapImage := image(t, "quay.io/coreos/etcd:v3.5.21"), image(t, "osixia/openldap:1.5.0")
	cp = rashomontest.System{
		Name: "etcd", Dial: dialEtcd, Nodes: 3, Faults: "partition",
		Containers: containers.Module(func(ctx context.Context, n rashomontest.Node, node testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
			return etcd.Run(ctx, etcdImage, etcd.WithAdditionalArgs("--name", n.Name, "--data-dir", n.Data,
				"--listen-peer-urls", "http://0.0.0.0:2380", "--initial-advertise-peer-urls", "http://"+n.Name+":2380",
				"--initial-cluster", n.JoinPeers(",", "%[1]s=http://%[1]s:2380")), node)
		}),
	}
	// Every OpenLDAP node accepts writes. It requires synchronized clocks, so there are no clock faults.
	ap = rashomontest.System{
		Name: "openldap", Dial: dialLDAP, NoFailover: true, Guarantees: []string{"last writer wins", "converges"},
		Image: ldapImage, Port: 389, Command: "sh",
		Args: func(n rashomontest.Node) []string {
			return []string{"-c", startSlapd, "slapd.sh", strconv.Itoa(n.ID), n.Data}
		},
	}
	return cp, ap
}

// image returns the name of a published image or, where no registry can be reached, of a local equivalent.
// Your own test can use the published name as it is.
func image(t *testing.T, name string) string {
	engine, err := docker.Client(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = engine.Close() }()
	if name, err = images.Ensure(t.Context(), engine, name, t.Output()); err != nil {
		t.Fatal(err)
	}
	return name
}
