package fromfile

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/netns"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// The test binary is also a node that advertises the address it listens on, and a client of that.
func init() {
	switch {
	case len(os.Args) == 5 && os.Args[1] == "test-advertiser":
		fmt.Fprintln(os.Stderr, advertise(os.Args[2], os.Args[3], os.Args[4] == "follow"))
		os.Exit(1)
	case len(os.Args) == 3 && os.Args[1] == "test-follower":
		address, err := advertised(os.Args[2])
		if err == nil {
			_, err = advertised(address)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
}

// advertise connects to the seed, or to the address that the seed advertises, and then serves.
func advertise(listen, seed string, follow bool) error {
	for seed != listen {
		address, err := advertised(seed) // the connection stays open
		if err == nil && follow {
			_, err = advertised(address)
		}
		if err == nil {
			break
		}
		time.Sleep(5 * time.Millisecond)
	}
	listener, err := net.Listen("tcp", listen)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/address", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, listen) })
	mux.HandleFunc("/redirect", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "http://"+r.FormValue("to")+"/address", http.StatusTemporaryRedirect)
	})
	mux.HandleFunc("PUT /k", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("GET /k", http.NotFound)
	return http.Serve(listener, mux)
}

func advertised(address string) (string, error) {
	response, err := (&http.Client{Transport: new(http.Transport)}).Get("http://" + address + "/address")
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func resolveFile(t *testing.T, content string, trial spec.Trial) (harness.Trial, error) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	trial.Target = filepath.Join(t.TempDir(), "store.yaml")
	content = "name: store\nclient: {read: {http: GET /k}, write: {http: PUT /k}}\n" + strings.ReplaceAll(content, "SELF", self)
	if err := os.WriteFile(trial.Target, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
	world := func(trial spec.Trial, target harness.Target) (cluster.World, error) {
		named := map[string]cluster.World{"process": process.World(), "netns": netns.World()}
		return cmp.Or(named[trial.World], target.World, process.World()), nil
	}
	return spec.Catalog{Target: Target, World: world}.Resolve(t.Context(), trial)
}

func requireNamespaces(t *testing.T) {
	t.Helper()
	if err := netns.World().Supports(t.Context(), cluster.LossFault); err != nil {
		testtier.Missing(t, err)
	}
}

func TestDefaultWorld(t *testing.T) {
	testtier.RealTime(t, "runs processes")
	requireNamespaces(t)
	for _, test := range []struct {
		file  string
		trial spec.Trial
		want  string // the world and the reason, or part of the error
	}{
		{`program: [s, "{{.Listen}}", a.Host, "{{/* .IP */}}"]`, spec.Trial{}, "process: "},
		{`program: [s, '{{if eq .Node "n2"}}{{$.Hosts.n1}}{{end}}']`, spec.Trial{}, "netns: the target file uses .Hosts"},
		{"program: [s]\nfiles: {conf: '{{(print .IP)}}'}", spec.Trial{}, "netns: the target file uses .IP"},
		{"program: [s]\nport: 6379", spec.Trial{}, "netns: the target file gives every node the port 6379"},
		{"program: [s]\ntrial: {world: netns}", spec.Trial{}, "netns: the target file names it"},
		{"program: [s]", spec.Trial{Nemesis: "kill,loss"}, "netns: the process world cannot inject loss faults"},
		{"program: [s]", spec.Trial{Nemesis: "kill,loss", World: "process"}, "process: "},
		{"program: [s]\nport: 0", spec.Trial{}, "port: 0 is out of range"},
		{"program: [s]\ntrial: {world: sim}", spec.Trial{}, "sim: the target file names it"},
		{"program: [s]\nport: 80\ntrial: {world: process}", spec.Trial{}, "requires --world netns, docker or sim"},
	} {
		trial, err := resolveFile(t, test.file, test.trial)
		switch {
		case err != nil && (strings.HasPrefix(test.want, "process") || !strings.Contains(err.Error(), test.want)):
			t.Errorf("%s: got %v, want %q", test.file, err, test.want)
		case err == nil && trial.World.Name()+": "+trial.Target.WorldReason != test.want:
			t.Errorf("%s: got %s: %s, want %q", test.file, trial.World.Name(), trial.Target.WorldReason, test.want)
		}
	}
}

// The readiness check is a program that follows an advertised address, so it passes only inside the network.
func TestBypassMovesTrialToNamespaces(t *testing.T) {
	testtier.RealTime(t, "runs a trial in network namespaces")
	requireNamespaces(t)
	const brief = 50 * time.Millisecond
	for _, test := range []struct{ peers, asked, want string }{
		{"follow", "", "netns"},
		{"follow", "process", "process"},
		{"stay", "", "process"},
	} {
		trial, err := resolveFile(t,
			`program: [SELF, test-advertiser, "{{.Listen}}", "{{.Peers.n1}}", `+test.peers+"]\n"+`ready: {run: [SELF, test-follower, "{{.Address}}"], answer: ok}`,
			spec.Trial{World: test.asked, Nodes: 2, Nemesis: "partition", Quiet: brief, Duration: brief, Recovery: brief, Timeout: time.Second, Timeouts: harness.Timeouts{Recovery: time.Second}})
		if err != nil {
			t.Fatal(err)
		}
		if world, err := harness.ChooseWorld(t.Context(), trial); err != nil || world.Name() != test.want {
			t.Fatalf("%+v: ChooseWorld returned %v, %v", test, world, err)
		}
		if test.want != "netns" {
			continue
		}
		trial.Dir = t.TempDir()
		if run, _, err := harness.Run(t.Context(), trial); err != nil || run.Manifest.World != test.want {
			t.Errorf("%+v: ran in %q: %v", test, run.Manifest.World, err)
		}
	}
}

func TestListeningOnTheAdvertisedAddressSelectsNetns(t *testing.T) {
	testtier.RealTime(t, "starts processes")
	requireNamespaces(t)
	const file = `ports: [raft]
start-restarts: 0
program: [SELF, test-advertiser, "{{.Ports.raft.Public}}", "{{.Ports.raft.Public}}", stay]`
	trial, err := resolveFile(t, file, spec.Trial{Nodes: 2})
	if err != nil {
		t.Fatal(err)
	}
	if world, err := harness.ChooseWorld(t.Context(), trial); err != nil || world.Name() != "netns" {
		t.Errorf("got %v, %v", world, err)
	}
}
