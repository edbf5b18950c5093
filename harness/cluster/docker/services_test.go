package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/client"
	"github.com/vishvananda/netlink"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/forward"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

func dirWith(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o666))
	}
	return dir
}

func listenOnLoopback(t *testing.T) (net.Listener, int) {
	t.Helper()
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	return listener, int(netip.MustParseAddrPort(listener.Addr().String()).Port())
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

// One cluster uses every feature that Compose files need of the engine.
func TestServices(t *testing.T) {
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	t.Cleanup(e.close)
	defer holdImages()()
	base, err := e.image(t.Context(), own, nil)
	must(t, err)
	dir := dirWith(t, map[string]string{"kept": "yes", "ignored": "no", ".dockerignore": "ignored", "Dockerfile": `ARG BASE
FROM ${BASE} AS base
FROM scratch AS wanted
COPY --from=base ` + binary + ` /node
ENTRYPOINT ["/node"]
COPY . /src
EXPOSE 7100 53/udp
HEALTHCHECK --interval=1h CMD ["/node", "check", "db:7100"]
FROM wanted
EXPOSE 7101`})
	build := cluster.Build{Context: dir, Dockerfile: filepath.Join(dir, "Dockerfile"), Args: map[string]string{"BASE": base}, Target: "wanted"}
	t.Cleanup(func() {
		_, err := e.api.ImageRemove(context.WithoutCancel(t.Context()), buildTag(build), client.ImageRemoveOptions{PruneChildren: true})
		must(t, unlessGone(err))
	})
	free, published := listenOnLoopback(t)
	subnet := netip.MustParsePrefix(fmt.Sprintf("198.18.%d.0/28", os.Getpid()%256)) // reserved for tests
	static := subnet.Addr().Next().Next()                                           // which the engine would hand out first
	data := map[string]string{data: "seeded"}
	must(t, free.Close())
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	fail := func(name, how string) { t.Errorf("%s: %s", name, how); stop() }
	c := built(t, cluster.Spec{
		Nodes: cluster.Names(2), Faults: []cluster.Fault{cluster.ClientFault, cluster.DiskFault},
		Program: func(place cluster.Place) cluster.Program {
			program := echo(place)
			if place.Node == "n1" {
				program.Container = cluster.Container{Image: "built", Volumes: data}
			}
			return program
		},
		Services: cluster.Services{
			Names: map[cluster.Node]string{"n1": "db"}, Builds: map[string]cluster.Build{"built": build}, Subnet: cluster.Subnet{Prefix: subnet, Required: true},
			Hosts: map[string]cluster.Host{
				"n1": {Ports: map[string]int{"": cluster.ExposedPort}},
				"n2": {Ports: map[string]int{"": 7200}, Address: static, Published: []cluster.PublishedPort{{Host: published, Node: 7200, Required: true}}},
			},
			Companions: map[string]cluster.Program{
				"seed":  {Args: []string{"job", "/data/value", "0"}, Container: cluster.Container{Volumes: data}},
				"early": {Args: []string{"check", static.String() + ":7200"}},
			},
			Restarts: map[string]int{"early": 60, "n2": 1}, Checks: map[string]cluster.Check{"n1": {}},
			After: map[string]map[string]cluster.Stage{"n1": {"seed": cluster.Completed}, "n2": {"n1": cluster.Healthy}},
		},
		Lost: fail, Exited: fail,
	})
	wantError(t, e.collision(t.Context(), subnet), "another trial")
	must(t, c.Start(ctx, "n1"))
	eventually.Holds(t, "the early job has failed", func() bool { return c.startup.LastFailure("early") != "" })
	must(t, c.Start(ctx, "n2"))
	awaitServing(t, c, "n2")
	if said, err := request(c.Address("n2"), "exit 1", time.Minute); err == nil {
		t.Fatalf("n2 did not exit: %q", said)
	}
	awaitServing(t, c, "n2")
	must(t, c.AwaitCompanions(ctx))
	must(t, c.startup.AwaitStage(ctx, "early", cluster.Completed))

	expect(t, c, "n1", "ask n2", "pong from n2")
	expect(t, c, "n1", "cat /src/kept", "yes")
	expect(t, c, "n1", "cat /src/ignored", "open /src/ignored: no such file or directory")
	expect(t, c, "n1", "cat /data/value", "done")
	if said, err := request(free.Addr().String(), "ping", time.Minute); said != "pong from n2" {
		t.Errorf("at the published port: %q, %v", said, err)
	}
	must(t, c.SetLinks(ctx, []cluster.Link{{From: cluster.Clients, To: "n2"}}, cluster.Condition{Cut: cluster.Reset}))
	if said, err := request(free.Addr().String(), "ping", time.Minute); err == nil {
		t.Errorf("the published port bypasses the cut: %q", said)
	}
}

func TestPublishedPortIsTaken(t *testing.T) {
	_, taken := listenOnLoopback(t)
	var reports []string
	publish := func(required bool) error {
		c := &containers{forwards: forward.NewTable(proxy.NewNetwork()), nodes: nodes{"n1": {}}, spec: cluster.Spec{
			Nodes: cluster.Names(1), Progress: func(line string) { reports = append(reports, line) },
			Services: cluster.Services{Hosts: map[string]cluster.Host{"n1": {Published: []cluster.PublishedPort{{Host: taken, Node: 1, Required: required}}}}},
		}}
		defer c.forwards.Close()
		return c.publishPorts(t.Context())
	}
	wantError(t, publish(true), fmt.Sprintf("cannot publish port %d", taken))
	if err := publish(false); err != nil || len(reports) != 1 {
		t.Errorf("an optional port: %v, reports %q", err, reports)
	}
}

func TestAllocate(t *testing.T) {
	subnet := cluster.Subnet{Prefix: netip.MustParsePrefix("10.0.0.0/29"), Gateway: netip.MustParseAddr("10.0.0.1")}
	for _, test := range []struct {
		nodes        int
		static, want string
	}{
		{3, "10.0.0.2", "map[n1:10.0.0.3 n2:10.0.0.2 n3:10.0.0.4]"},
		{5, "10.0.0.6", "n5:10.0.0.5"},
		{6, "10.0.0.6", "too small for 6"},
		{2, "10.0.0.1", "both the gateway and n2"},
		{2, "10.0.0.7", "not a host address"},
	} {
		addresses, err := allocate(subnet, cluster.Names(test.nodes), map[string]cluster.Host{"n2": {Address: netip.MustParseAddr(test.static)}})
		if got := fmt.Sprint(addresses, err); !strings.Contains(got, test.want) {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}

func TestRouteCollision(t *testing.T) {
	routes := []netlink.Route{{}}
	for _, text := range []string{"0.0.0.0/1", "10.1.0.0/16"} {
		_, to, err := net.ParseCIDR(text)
		must(t, err)
		routes = append(routes, netlink.Route{Dst: to})
	}
	must(t, routeCollision(routes, netip.MustParsePrefix("10.2.0.0/24")))
	wantError(t, routeCollision(routes, netip.MustParsePrefix("10.1.2.0/24")), "route to 10.1.0.0/16")
}

func TestBuildContext(t *testing.T) {
	dir := dirWith(t, map[string]string{"a.log": "", "b.log": "", "main.go": "", "Dockerfile": "FROM x", ".dockerignore": "*.log\n!b.log\nDockerfile\n"})
	sources, err := buildContext(cluster.Build{Context: dir, Dockerfile: filepath.Join(dir, "Dockerfile")})
	must(t, err)
	defer sources.Close()
	var names []string
	for reader := tar.NewReader(sources); ; {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)
		names = append(names, header.Name)
	}
	slices.Sort(names)
	if !slices.Equal(names, []string{dockerignore, sentDockerfile, "b.log", "main.go"}) {
		t.Errorf("the context has %q", names)
	}
	wantError(t, awaitBuild(strings.NewReader(`{"stream":"no compiler\n"}{"errorDetail":{"message":"exit 1"}}`)), "no compiler")
}

func TestVolumeSharedWithCompletedJobsIsPrivate(t *testing.T) {
	mounts := func(volumes ...string) cluster.Program {
		program := cluster.Program{Container: cluster.Container{Volumes: map[string]string{}}}
		for _, volume := range volumes {
			program.Container.Volumes["/"+volume] = volume
		}
		return program
	}
	programs := map[cluster.Node]cluster.Program{"n1": mounts("data", "socket", "certs"), "n2": mounts("certs")}
	shared := containerrules.ConcurrentVolumes(programs, cluster.Services{
		Companions: map[string]cluster.Program{"job": mounts("data", "certs"), "sidecar": mounts("socket")},
		After:      map[string]map[string]cluster.Stage{"n1": {"job": cluster.Completed, "sidecar": cluster.Started}},
	})
	if shared["data"] || !shared["socket"] || !shared["certs"] {
		t.Errorf("shared: %v", shared)
	}
	_, err := dataDirs(programs["n1"], nil, map[string]bool{"data": true})
	wantError(t, err, "give each node its own volume")
}
