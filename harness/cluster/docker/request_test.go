package docker

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/api/types/registry"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/wait"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/eventually"
)

type tcRequest = testcontainers.GenericContainerRequest

// fromRequest returns a runFunc that only fills in a request.
func fromRequest(fill func(cluster.Place, *tcRequest)) runFunc {
	return func(_ context.Context, place cluster.Place, option testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
		var r tcRequest
		fill(place, &r)
		return nil, option.Customize(&r)
	}
}

// buildCustom builds a cluster of custom nodes that is closed with the test.
func buildCustom(t *testing.T, spec cluster.Spec, run runFunc) (*containers, error) {
	t.Helper()
	spec.Logs = t.TempDir()
	if spec.Program == nil {
		spec.Program = func(cluster.Place) cluster.Program { return cluster.Program{} }
	}
	c, err := WorldOf(run).Build(t.Context(), spec)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { must(t, c.Close()) })
	return c.(*containers), nil
}

// A journal records events from several goroutines. It is a log consumer and a logger too.
type journal struct {
	mu      sync.Mutex
	entries []string
}

func (j *journal) Printf(format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.entries = append(j.entries, fmt.Sprintf(format, args...))
}

func (j *journal) Accept(line testcontainers.Log) { j.Printf("%s", bytes.TrimSpace(line.Content)) }

func (j *journal) Write(text []byte) (int, error) { j.Printf("%s", text); return len(text), nil }

func (j *journal) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return strings.Join(j.entries, ", ")
}

type renaming map[string]string

func (renaming) Description() string                       { return "renaming" }
func (r renaming) Substitute(image string) (string, error) { return r[image], nil }

func hostConfig(change func(*container.HostConfig)) func(*tcRequest) {
	return func(r *tcRequest) { r.HostConfigModifier = change }
}

// refusedSettings are requests that fail, by what the error must name.
//
//nolint:staticcheck // The deprecated fields are under test.
var refusedSettings = map[string]func(*tcRequest){
	"Reuse":           func(r *tcRequest) { r.Reuse, r.Name = true, "kept" },
	"HostAccessPorts": func(r *tcRequest) { r.HostAccessPorts = []int{80} },
	"provider":        func(r *tcRequest) { r.ProviderType = -1 },
	"SkipReaper":      func(r *tcRequest) { r.SkipReaper = true },
	"ReaperImage":     func(r *tcRequest) { r.ReaperImage = "other" },
	"ReaperOptions":   func(r *tcRequest) { r.ReaperOptions = []testcontainers.ContainerOption{nil} },
	"RegistryCred":    func(r *tcRequest) { r.RegistryCred = "secret" },
	"AuthConfigs":     func(r *tcRequest) { r.AuthConfigs = map[string]registry.AuthConfig{"a": {}} },
	"NetworkMode":     func(r *tcRequest) { r.NetworkMode = "host" },
	"Networks":        func(r *tcRequest) { r.Networks = []string{"one", "two"} },
	"PidMode":         hostConfig(func(h *container.HostConfig) { h.PidMode = "host" }),
	"Links":           hostConfig(func(h *container.HostConfig) { h.Links = []string{"a:b"} }),
	"RestartPolicy":   hostConfig(func(h *container.HostConfig) { h.RestartPolicy.Name = container.RestartPolicyAlways }),
	"Tty":             func(r *tcRequest) { r.ConfigModifier = func(c *container.Config) { c.Tty = true } },
	"NetworkDisabled": func(r *tcRequest) { r.ConfigModifier = func(c *container.Config) { c.NetworkDisabled = true } },
	"does not exist":  func(r *tcRequest) { r.Networks = []string{"rashomon-test-missing"} },
	"has no image":    func(r *tcRequest) { r.Image = "" },
	"panic: oops":     func(*tcRequest) { panic("oops") },
}

func TestRefusedSettings(t *testing.T) {
	e := engineOf(t)
	image := serverImage(t, e, "")
	describe := func(run runFunc) error {
		c := &containers{engine: e, session: newSession(), run: &nodeCode{start: run}, spec: cluster.Spec{Nodes: cluster.Names(1)}, nodes: nodes{}}
		c.nodes["n1"] = &node{containers: c, name: "n1"}
		return c.describeNodes(t.Context())
	}
	must(t, describe(fromRequest(func(_ cluster.Place, r *tcRequest) { r.Image = image })))
	for name, change := range refusedSettings {
		err := describe(fromRequest(func(_ cluster.Place, r *tcRequest) { r.Image = image; change(r) }))
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want an error with %q", err, name)
		}
	}
	for want, run := range map[string]runFunc{
		"did not use the option": func(context.Context, cluster.Place, testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
			return nil, nil
		},
		// This modifier runs after that of the node's option, and its setting must not be dropped.
		"PidMode": func(ctx context.Context, _ cluster.Place, option testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
			return testcontainers.Run(ctx, image, option, testcontainers.WithHostConfigModifier(func(c *container.HostConfig) { c.PidMode = "host" }))
		},
		"pass the node's option last": func(ctx context.Context, _ cluster.Place, option testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
			var replaceModifier testcontainers.CustomizeRequestOption = func(r *testcontainers.GenericContainerRequest) error {
				r.ConfigModifier = func(*container.Config) {}
				return nil
			}
			return testcontainers.Run(ctx, image, option, replaceModifier)
		},
	} {
		if err := describe(run); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

// The engine is asked for the image again, here at a port where nothing listens.
func TestPullSettings(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	e := engineOf(t)
	name := "127.0.0.1:1/" + string(newSession()) + ":1"
	_, err := e.api.ImageTag(t.Context(), client.ImageTagOptions{Source: serverImage(t, e, ""), Target: name})
	must(t, err)
	defer func() { _, _ = e.api.ImageRemove(t.Context(), name, client.ImageRemoveOptions{}) }()
	for field, change := range pullSettings {
		_, err := buildCustom(t, cluster.Spec{Nodes: cluster.Names(1)}, fromRequest(func(_ cluster.Place, r *tcRequest) { r.Image = name; change(r) }))
		if err == nil || !strings.Contains(err.Error(), "127.0.0.1:1") {
			t.Errorf("%s: got %v, want a failed pull", field, err)
		}
	}
}

var pullSettings = map[string]func(*tcRequest){
	"AlwaysPullImage": func(r *tcRequest) { r.AlwaysPullImage = true },
	"ImagePlatform":   func(r *tcRequest) { r.ImagePlatform = "linux/s390x" },
}

// fullRequest sets every field of a container that a node can have. TestAppliedSettings looks for each.
//
//nolint:staticcheck // The deprecated fields are under test.
func fullRequest(image, dir, net string, events *journal) (r tcRequest) {
	r.Image, r.ImageSubstitutors = "renamed", []testcontainers.ImageSubstitutor{renaming{"renamed": image}}
	r.Entrypoint, r.Cmd = []string{theirs, "echo"}, []string{"full", ":8081", ""}
	r.Env, r.Labels = map[string]string{"COLOR": "red"}, map[string]string{"team": "storage"}
	r.ExposedPorts = []string{"53/udp", "8081/tcp", "80"}
	r.Mounts, r.Tmpfs = testcontainers.Mounts(testcontainers.VolumeMount(net+"-volume", "/volume")), map[string]string{"/scratch": "size=1m"}
	r.Binds = []string{dir + ":/bound:ro"}
	r.Files = []testcontainers.ContainerFile{{Reader: strings.NewReader("copied"), ContainerFilePath: "/etc/store/store.conf", FileMode: 0o644}}
	r.WaitingFor = wait.ForAll(wait.ForLog("full serves"), wait.ForListeningPort("8081/tcp"))
	r.Name, r.Hostname, r.WorkingDir, r.User = "named", "host", "/bound", "12:34"
	r.ExtraHosts, r.Networks, r.NetworkAliases = []string{"extra:127.0.0.9"}, []string{net}, map[string][]string{net: {"alias"}}
	r.Privileged, r.AutoRemove, r.ShmSize, r.Resources.Memory = true, true, 1<<20, 512<<20
	r.CapAdd, r.CapDrop = []string{"CAP_IPC_LOCK"}, []string{"CAP_MKNOD"}
	r.ConfigModifier = func(config *container.Config) { config.StopSignal = "SIGINT" }
	r.HostConfigModifier = func(host *container.HostConfig) { host.Sysctls = map[string]string{"net.core.somaxconn": "77"} }
	r.EndpointSettingsModifier = func(endpoints map[string]*network.EndpointSettings) {
		endpoints[net].Aliases = append(endpoints[net].Aliases, "endpoint")
	}
	r.LifecycleHooks = []testcontainers.ContainerLifecycleHooks{{PostReadies: []testcontainers.ContainerHook{func(context.Context, testcontainers.Container) error {
		events.Printf("hooked")
		return nil
	}}}}
	r.LogConsumerCfg, r.Logger = &testcontainers.LogConsumerConfig{Consumers: []testcontainers.LogConsumer{events}}, events
	r.Started, r.ProviderType = true, testcontainers.ProviderDocker
	return r
}

func TestAppliedSettings(t *testing.T) {
	e := engineOf(t)
	image, dir, net, events := serverImage(t, e, "EXPOSE 8080"), t.TempDir(), "rashomon-test-"+string(newSession()), &journal{}
	must(t, os.Chmod(dir, 0o755))
	must(t, os.WriteFile(filepath.Join(dir, "file"), []byte("bound"), 0o644))
	_, err := e.api.NetworkCreate(t.Context(), net, client.NetworkCreateOptions{})
	must(t, err)
	t.Cleanup(func() {
		_, err := e.api.NetworkRemove(context.Background(), net, client.NetworkRemoveOptions{})
		must(t, err)
	})
	spec, run := cluster.Spec{Nodes: cluster.Names(1)}, fromRequest(func(_ cluster.Place, r *tcRequest) { *r = fullRequest(image, dir, net, events) })
	c, err := buildCustom(t, spec, run)
	must(t, err)
	n := c.nodes["n1"]
	for range 2 { // All of it holds after a restart too.
		must(t, c.Kill(t.Context(), "n1"))
		must(t, c.Start(t.Context(), "n1"))
		awaitServing(t, c, "n1")
		for question, want := range map[string]string{
			"ping": "pong from full", "env COLOR": "red", "cat file": "bound", "cat /etc/store/store.conf": "copied",
			"cat /proc/sys/net/core/somaxconn": "77", "write /scratch/a b": "<nil>", "put value": "<nil>",
		} {
			expect(t, c, "n1", question, want)
		}
		answers := map[string]string{"who": "12 34 ", "host extra": "host [127.0.0.9]"}
		for _, name := range []string{"n1", "named", "alias", "endpoint"} {
			answers["host "+name] = fmt.Sprint("host ", []netip.Addr{n.ip})
		}
		for question, want := range answers {
			if got, err := request(c.Address("n1"), question, engineTimeout); !strings.HasPrefix(got, want) {
				t.Errorf("%s: got %q, %v; want %q", question, got, err, want)
			}
		}
	}
	inspected, err := n.custom.own.Inspect(t.Context())
	must(t, err)
	host := inspected.HostConfig
	_, mapped := n.custom.own.MappedPort(t.Context(), "53/udp")
	got := fmt.Sprint(inspected.Config.Labels["team"], " ", n.stopSignal, host.Privileged, host.ShmSize, host.Memory, host.CapAdd, host.CapDrop,
		inspected.NetworkSettings.Networks[net] != nil, mapped, slices.ContainsFunc(inspected.Mounts, func(m container.MountPoint) bool { return m.Name == net+"-volume" }))
	if want := "storage SIGINTtrue 1048576 536870912 [CAP_IPC_LOCK] [CAP_MKNOD] true <nil> true"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	eventually.Holds(t, "each start is logged, consumed and hooked once", func() bool {
		text := events.String()
		return strings.Count(text, "Container started") == 2 && strings.Count(text, "hooked") == 2 && strings.Count(text, ", full serves") == 2
	})
	if _, err := buildCustom(t, spec, run); err == nil || !strings.Contains(err.Error(), "another trial has nodes in the network") {
		t.Errorf("got %v for a second cluster in the network", err)
	}
	must(t, c.Close())
	if _, err := e.api.VolumeInspect(t.Context(), net+"-volume", client.VolumeInspectOptions{}); !errdefs.IsNotFound(err) {
		t.Errorf("the volume has outlived the cluster: %v", err)
	}
}

// dockerfileRequests returns two builds, which together set every field of FromDockerfile that a node can have.
//
//nolint:staticcheck // The deprecated fields are under test.
func dockerfileRequests(dir string, sources []byte, repo string, output *journal) [2]testcontainers.FromDockerfile {
	return [2]testcontainers.FromDockerfile{
		{Context: dir, Dockerfile: "Other", Repo: repo, Tag: "removed", BuildArgs: map[string]*string{"COLOR": new("red")}, BuildLogWriter: output},
		{ContextArchive: bytes.NewReader(sources), Repo: repo, Tag: "kept", KeepImage: true, PrintBuildLog: true,
			BuildOptionsModifier: func(options *client.ImageBuildOptions) { options.Target = "first" }},
	}
}

func TestFromDockerfile(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	e := engineOf(t)
	dockerfile := []byte("FROM " + serverImage(t, e, "EXPOSE 8080") + " AS first\nENV COLOR=first\nFROM first\nARG COLOR\nENV SHADE=$COLOR\n")
	dir, repo, output := t.TempDir(), "rashomon-test-"+string(newSession()), &journal{}
	must(t, os.WriteFile(filepath.Join(dir, "Other"), bytes.Replace(dockerfile, []byte("ENV COLOR=first\n"), nil, 1), 0o644))
	sources, err := archive(map[string][]byte{"/Dockerfile": dockerfile}, 0o755)
	must(t, err)
	c, err := buildCustom(t, cluster.Spec{Nodes: cluster.Names(2)}, fromRequest(func(place cluster.Place, r *tcRequest) {
		r.FromDockerfile = dockerfileRequests(dir, sources.Bytes(), repo, output)[slices.Index(cluster.Names(2), place.Node)]
		r.WaitingFor = wait.ForLog("serves")
	}))
	must(t, err)
	must(t, together(func() error { return c.Start(t.Context(), "n1") }, func() error { return c.Start(t.Context(), "n2") }))
	expect(t, c, "n1", "env SHADE", "red")
	expect(t, c, "n2", "env COLOR", "first")
	expect(t, c, "n2", "env SHADE", "")
	if !strings.Contains(output.String(), "ARG COLOR") {
		t.Errorf("the build's log is %q", output)
	}
	must(t, c.Close())
	if _, err := e.api.ImageInspect(t.Context(), repo+":removed"); !errdefs.IsNotFound(err) {
		t.Errorf("the image has outlived the cluster: %v", err)
	}
	kept, err := e.api.ImageInspect(t.Context(), repo+":kept")
	if err != nil || len(kept.RepoTags) != 1 {
		t.Errorf("the kept image has the names %q: %v", kept.RepoTags, err)
	}
	_, err = e.api.ImageRemove(t.Context(), repo+":kept", client.ImageRemoveOptions{PruneChildren: true})
	must(t, err)
}

// A field that a new version of testcontainers adds must get a test above.
func TestEveryFieldIsAppliedOrRefused(t *testing.T) {
	tested := []tcRequest{fullRequest("image", "dir", "net", &journal{})}
	for _, build := range dockerfileRequests("dir", nil, "repo", &journal{}) {
		tested = append(tested, tcRequest{ContainerRequest: testcontainers.ContainerRequest{FromDockerfile: build}})
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[tcRequest]()) {
		applied := slices.ContainsFunc(tested, func(r tcRequest) bool { return !reflect.ValueOf(r).FieldByIndex(field.Index).IsZero() })
		if !applied && refusedSettings[field.Name] == nil && pullSettings[field.Name] == nil {
			t.Errorf("no test applies or refuses %s", field.Name)
		}
	}
}
