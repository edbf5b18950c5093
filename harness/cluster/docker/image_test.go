package docker

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

// engineOf returns a connection that is closed with the test.
func engineOf(t *testing.T) *engine {
	t.Helper()
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	t.Cleanup(e.close)
	return e
}

// serverImage returns an image that serves on port 8080 when it is given no arguments.
func serverImage(t *testing.T, e *engine, more string) string {
	t.Helper()
	return imageOf(t, e, fmt.Sprintf("ENTRYPOINT [%q]\nCMD [\"echo\", \"image\", \":8080\", \"\"]\n%s", theirs, more))
}

func TestDefaultPort(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	e := engineOf(t)
	one, two, none := serverImage(t, e, "EXPOSE 8080 53/udp"), serverImage(t, e, "EXPOSE 9090 8080"), serverImage(t, e, "")
	nothing := func(cluster.Place) []string { return nil }
	peers := func(place cluster.Place) []string { return []string{place.Peers["n1"]} }
	for _, test := range []struct {
		name, image string
		args        func(cluster.Place) []string
		port, want  int
	}{
		{"exposed", one, nothing, 0, 8080},
		{"named", one, nothing, 81, 81},
		{"none exposed", none, nothing, 0, 7000},
		{"several exposed", two, nothing, 0, 8080},
		{"told its peers", one, peers, 0, 8080},
		{"told its peers, several exposed", two, peers, 0, 7000},
		{"told to listen", one, func(place cluster.Place) []string { return []string{place.Listen} }, 0, 7000},
		{"written for 7000", one, func(cluster.Place) []string { return []string{"--port=7000"} }, 0, 7000},
	} {
		n := &node{name: "n1", containers: &containers{engine: e, spec: cluster.Spec{
			Nodes: cluster.Names(1), Services: cluster.Services{Port: test.port},
			Program: func(place cluster.Place) cluster.Program {
				return cluster.Program{Args: test.args(place), Container: cluster.Container{Image: test.image}}
			},
		}}}
		if err := n.choosePorts(t.Context()); err != nil || n.ports[""] != test.want {
			t.Errorf("%s: got port %d, %v; want %d", test.name, n.ports[""], err, test.want)
		}
	}
}

// An image runs as it is, and is stopped with its own signal. A node that listens elsewhere is named.
func TestOrdinaryImage(t *testing.T) {
	image := serverImage(t, engineOf(t), "EXPOSE 8080\nSTOPSIGNAL SIGHUP")
	c := built(t, cluster.Spec{
		Nodes: cluster.Names(2), Faults: []cluster.Fault{cluster.StopFault, cluster.ClockFault},
		Services: cluster.Services{Hosts: map[string]cluster.Host{"n2": {Ports: map[string]int{"": 81}}}},
		Program: func(cluster.Place) cluster.Program {
			return cluster.Program{Container: cluster.Container{Image: image}}
		},
	})
	must(t, c.Start(t.Context(), "n1"))
	awaitServing(t, c, "n1")
	if problem := c.PortProblem(t.Context()); problem != "" {
		t.Errorf("a node that serves has the problem %q", problem)
	}
	must(t, c.Start(t.Context(), "n2"))
	eventually.Holds(t, "both ports are named", func() bool {
		return strings.HasPrefix(c.PortProblem(t.Context()), "n2 is expected on port 81, but listens on port 8080")
	})
	if status, err := c.Stop(t.Context(), "n1", time.Minute); status != "signal: hangup" || err != nil || c.State("n1") != cluster.Down {
		t.Errorf("got the status %q, %v and the state %s after a stop", status, err, c.State("n1"))
	}
}

// An image that exposes one port and serves on the usual one is reached, also in a node that starts later.
func TestFallbackToUsualPort(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	image := serverImage(t, engineOf(t), "EXPOSE 2112")
	c := built(t, cluster.Spec{Nodes: cluster.Names(2), Program: func(cluster.Place) cluster.Program {
		// The zero hides the number from the choice of the port.
		return cluster.Program{Args: []string{"echo", "image", ":07000", ""}, Container: cluster.Container{Image: image}}
	}})
	if port := c.nodes["n1"].ports[""]; port != 2112 {
		t.Fatalf("the guessed port is %d, want 2112", port)
	}
	must(t, c.Start(t.Context(), "n1"))
	eventually.Holds(t, "the port is corrected", func() bool { return c.PortProblem(t.Context()) == "" })
	awaitServing(t, c, "n1")
	must(t, c.Start(t.Context(), "n2"))
	awaitServing(t, c, "n2")
}

func TestPortProblem(t *testing.T) {
	for listeners, want := range map[string]string{
		"127.0.0.11:4000":                   "does not listen on any port yet",
		"0.0.0.0:9 [::]:9 172.18.0.2:10":    "listens on port 10, port 9; if clients",
		"127.0.0.1:80":                      "listens on 127.0.0.1:80; a loopback address",
		"127.0.0.1:80 0.0.0.0:9 0.0.0.0:80": "",
	} {
		if got := portProblem("n1", 80, strings.Fields(listeners)); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", listeners, got, want)
		}
	}
}
