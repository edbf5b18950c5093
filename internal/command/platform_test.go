package command

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/search/mix"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/targets/fromfile"
)

// A Go package gets the same world however it is described, and whether it is run or hunted.
func TestWorldOfPackageByPlatform(t *testing.T) {
	host := worldrules.Host
	t.Cleanup(func() { worldrules.Host = host })
	file := filepath.Join(t.TempDir(), "store.yaml")
	text := "name: store\ngo: example.com/store@v1.0.0\nclient:\n  read: {http: 'GET /{{.Key}}'}\n  write: {http: 'PUT /{{.Key}}', body: '{{.Value}}'}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	catalog := spec.Catalog{World: namedWorld, Target: func(name string) (harness.Target, error) {
		if name == "system" {
			return rashomontest.System{Package: "./store", Dial: dialNothing}.Target()
		}
		target, err := fromfile.Target(file)
		if name == "plain" {
			target = harness.Target{Name: name, Open: target.Open, Program: func(cluster.Place) cluster.Program { return cluster.Program{Package: "./store"} }}
		}
		return target, err
	}}
	for platform, want := range map[worldrules.Platform]string{
		{OS: "linux", Arch: "amd64"}: "sim", {OS: "linux", Arch: "arm64"}: "sim", {OS: "linux", Arch: "s390x"}: "process", {OS: "darwin", Arch: "arm64"}: "process",
	} {
		worldrules.Host = platform
		for _, name := range []string{"file", "system", "plain"} {
			trial := spec.Trial{Target: name, Workload: "register", Nemesis: "kill"}
			_, hunted, err := mix.Resolve(t.Context(), trial, catalog)
			if err != nil || hunted.World.Name() != want {
				t.Fatalf("%v: a hunt of %s got %v, %v; want %s", platform, name, hunted.World, err, want)
			}
			if reason := hunted.Target.WorldReason; strings.Contains(reason, "cannot simulate") != (want != "sim") {
				t.Errorf("%v: the reason for %s is %q", platform, name, reason)
			}
			if run, err := catalog.Resolve(t.Context(), trial); err != nil || name != "plain" && run.World.Name() != want {
				t.Errorf("%v: a run of %s got %v, %v; want %s", platform, name, run.World, err, want)
			}
			trial.World = "sim"
			if _, err := catalog.Resolve(t.Context(), trial); (err == nil) != (want == "sim") || err != nil && !strings.Contains(err.Error(), "cannot simulate") {
				t.Errorf("%v: --world sim for %s: %v", platform, name, err)
			}
		}
	}
}

// On a Mac, local processes cannot have the second port of the guide's first examples.
func TestPackageWithPortsRunsInDockerOnAMac(t *testing.T) {
	host := worldrules.Host
	t.Cleanup(func() { worldrules.Host = host })
	worldrules.Host = worldrules.Platform{OS: "darwin", Arch: "arm64"}
	file := filepath.Join(t.TempDir(), "store.yaml")
	text := "name: store\ngo: example.com/store@v1.0.0\nports: [raft]\nclient:\n  read: {http: 'GET /{{.Key}}'}\n  write: {http: 'PUT /{{.Key}}', body: '{{.Value}}'}\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	catalog := spec.Catalog{World: namedWorld, Target: func(name string) (harness.Target, error) {
		if name == "system" {
			return rashomontest.System{Package: "./store", Ports: []string{"raft"}, Dial: dialNothing}.Target()
		}
		return fromfile.Target(file)
	}}
	for _, name := range []string{"file", "system"} {
		trial := spec.Trial{Target: name, Workload: "register", Nemesis: "none"}
		_, hunted, huntErr := mix.Resolve(t.Context(), trial, catalog)
		run, runErr := catalog.Resolve(t.Context(), trial)
		if err := errors.Join(huntErr, runErr); err != nil {
			t.Fatal(err)
		}
		for _, got := range []harness.Trial{hunted, run} {
			if got.World.Name() != "docker" || !strings.Contains(got.Target.WorldReason, "extra ports") {
				t.Errorf("%s runs in %s, because %s", name, got.World.Name(), got.Target.WorldReason)
			}
		}
	}
}

func dialNothing(context.Context, string) (rashomontest.Client, error) {
	return nil, errors.ErrUnsupported
}
