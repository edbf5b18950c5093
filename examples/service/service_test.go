package service_test

import (
	"context"
	"flag"
	"strconv"
	"testing"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/postgres"

	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/rashomontest/containers"
)

var bug = flag.Bool("bug", false, "let the servers answer from their caches when the database fails")

func TestService(t *testing.T) { rashomontest.Run(t, service(t, *bug)) }

func service(t *testing.T, bug bool) rashomontest.System {
	ensurePostgres(t)
	database := containers.Module(func(ctx context.Context, _ rashomontest.Node, node testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
		return postgres.Run(ctx, "postgres:15", postgres.BasicWaitStrategies(), node)
	})
	args := func(n rashomontest.Node) []string {
		url := "postgres://postgres:postgres@" + n.PeersOf("db")[0].Address + "/postgres"
		return []string{"-listen", n.Listen, "-db", url, "-fall-back-to-cache=" + strconv.FormatBool(bug)}
	}
	return rashomontest.System{Dial: dial, Roles: []rashomontest.Role{
		{Name: "db", Nodes: 1, Containers: database, Dependency: true},
		{Name: "api", Nodes: 3, Package: "./cmd/api", Args: args, Serves: true},
	}}
}
