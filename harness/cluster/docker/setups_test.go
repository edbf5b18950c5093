package docker

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/api/types/registry"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// serveEngine serves a fake engine on a Unix socket and returns its address.
func serveEngine(t *testing.T, socket string, pull http.HandlerFunc) string {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(socket), 0o755))
	listener, err := net.Listen("unix", socket)
	must(t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/images/create") || strings.Contains(r.URL.Path, "/containers/") && r.Method == http.MethodGet && !strings.HasSuffix(r.URL.Path, "/containers/json") {
			pull(w, r)
			return
		}
		io.WriteString(w, `{"Os":"linux","Arch":"amd64"}`)
	})}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return "unix://" + socket
}

// shortTempDir returns a directory whose name leaves room for the path of a Unix socket.
func shortTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "engine")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func TestEngineDiscovery(t *testing.T) {
	for _, test := range []struct {
		name             string
		sockets          []string // that answer; the first must be chosen
		named            string
		properties       string
		current, context string // the current Docker context, and DOCKER_CONTEXT; each is named like its socket
	}{
		{name: "default", sockets: []string{"default.sock", "run/docker.sock"}},
		{name: "rootless", sockets: []string{"run/docker.sock"}},
		{name: "desktop", sockets: []string{".docker/run/docker.sock"}},
		{name: "DOCKER_HOST", sockets: []string{"named.sock", "default.sock", "tc.sock"}, named: "named.sock", properties: "tc.host=unix://HOME/tc.sock"},
		{name: "tc.host", sockets: []string{"tc.sock", "default.sock"}, properties: "\uFEFFtc.host = unix\\://HOME/tc.sock \r\n#tc.host=none\r\n"},
		{name: "stale tc.host", sockets: []string{"default.sock"}, properties: "tc.host=unix://HOME/gone.sock"},
		{name: "current context", sockets: []string{"vm.sock", "default.sock"}, current: "vm.sock"},
		{name: "stale context", sockets: []string{"default.sock"}, current: "gone.sock"},
		{name: "DOCKER_CONTEXT", sockets: []string{"other.sock", "vm.sock", "tc.sock"}, current: "vm.sock", context: "other.sock", properties: "tc.host=unix://HOME/tc.sock"},
		{name: "DOCKER_HOST and a context", sockets: []string{"named.sock", "vm.sock"}, named: "named.sock", context: "vm.sock"},
		{name: "docker.host", sockets: []string{"other.sock", "run/docker.sock"}, properties: "docker.host: unix://HOME/other.sock"},
	} {
		t.Run(test.name, func(t *testing.T) {
			home := shortTempDir(t)
			t.Setenv("HOME", home)
			t.Setenv("XDG_RUNTIME_DIR", filepath.Join(home, "run"))
			t.Setenv("DOCKER_HOST", "")
			if test.named != "" {
				t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(home, test.named))
			}
			useContexts(t, home, test.current, test.context)
			defer func(host string) { defaultHost = host }(defaultHost)
			defaultHost = "unix://" + filepath.Join(home, "default.sock")
			must(t, os.WriteFile(filepath.Join(home, ".testcontainers.properties"), []byte(strings.ReplaceAll(test.properties, "HOME", home)), 0o644))
			for _, socket := range test.sockets {
				serveEngine(t, filepath.Join(home, socket), http.NotFound)
			}

			e, err := connect(t.Context())
			must(t, err)
			defer e.close()
			if got, want := e.api.DaemonHost(), "unix://"+filepath.Join(home, test.sockets[0]); got != want {
				t.Errorf("connected to %s, want %s", got, want)
			}
		})
	}
}

// useContexts writes the docker command's configuration. Each context leads to the socket of its name in home.
func useContexts(t *testing.T, home, current, named string) {
	t.Setenv("DOCKER_CONFIG", home)
	t.Setenv("DOCKER_CONTEXT", named)
	must(t, os.WriteFile(filepath.Join(home, "config.json"), fmt.Appendf(nil, `{"currentContext": %q}`, current), 0o644))
	for _, name := range []string{current, named} {
		dir := filepath.Join(home, "contexts", "meta", fmt.Sprintf("%x", sha256.Sum256([]byte(name))))
		must(t, os.MkdirAll(dir, 0o755))
		must(t, os.WriteFile(filepath.Join(dir, "meta.json"), fmt.Appendf(nil, `{"Endpoints": {"docker": {"Host": "unix://%s/%s"}}}`, home, name), 0o644))
	}
}

func TestUnknownContextIsRefused(t *testing.T) {
	t.Setenv("DOCKER_HOST", "")
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	t.Setenv("DOCKER_CONTEXT", "typo")
	if err := Contact(t.Context()); err == nil || !strings.Contains(err.Error(), `Docker context "typo"`) {
		t.Errorf("got %v, want an error that names the context", err)
	}
}

// useCredentialHelpers configures a working and a failing credential helper, and stored credentials.
func useCredentialHelpers(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"docker-credential-failing": "#!/bin/sh\necho token expired >&2\nexit 1\n",
		"docker-credential-working": "#!/bin/sh\necho '{\"Username\":\"helper\",\"Secret\":\"secret\"}'\n",
		"config.json": `{"credHelpers": {"127.0.0.1:1": "failing", "127.0.0.1:2": "working"},
			"auths": {"https://127.0.0.1:3/v1/": {"auth": "dXNlcjpwYXNz"}, "https://index.docker.io/v1/": {"identitytoken": "token"}}}`,
	} {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755))
	}
	t.Setenv("DOCKER_CONFIG", dir)
	t.Setenv("DOCKER_AUTH_CONFIG", "")
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}

func TestPullUsesOnlyItsRegistrysCredentials(t *testing.T) {
	useCredentialHelpers(t)
	sent := make(chan string, 1)
	t.Setenv("DOCKER_HOST", serveEngine(t, filepath.Join(shortTempDir(t), "docker.sock"), func(w http.ResponseWriter, r *http.Request) {
		sent <- r.Header.Get(registry.AuthHeader)
		http.NotFound(w, r)
	}))
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	for image, want := range map[string]registry.AuthConfig{
		"127.0.0.1:1/store": {},
		"127.0.0.1:2/store": {Username: "helper", Password: "secret"},
		"127.0.0.1:3/store": {Username: "user", Password: "pass"},
		"127.0.0.1:4/store": {},
		"store:1":           {IdentityToken: "token"},
	} {
		pullErr := e.pull(t.Context(), image)
		got, err := authconfig.Decode(<-sent)
		if err != nil || *got != want {
			t.Errorf("%s: sent %+v, %v; want %+v", image, got, err, want)
		}
		if pullErr == nil || strings.Contains(pullErr.Error(), "token expired") != (image == "127.0.0.1:1/store") {
			t.Errorf("%s: got error %v; only the failing helper's registry should mention it", image, pullErr)
		}
	}
}

func TestNoPullKeepsTrialsFromPulling(t *testing.T) {
	var pulls atomic.Int32
	socket := filepath.Join(shortTempDir(t), "docker.sock")
	listener, err := net.Listen("unix", socket)
	must(t, err)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/images/create") {
			pulls.Add(1)
		} else if strings.Contains(r.URL.Path, "/images/") {
			http.NotFound(w, r)
			return
		}
		io.WriteString(w, `{"Os":"linux","Arch":"amd64"}`)
	})}
	go server.Serve(listener)
	defer server.Close()
	t.Setenv("DOCKER_HOST", "unix://"+socket)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	missing := cluster.Container{Image: "127.0.0.1:1/store"}

	t.Setenv("RASHOMON_NO_PULL", "1")
	_, err = e.imageOf(t.Context(), missing, nil)
	if err == nil || !strings.HasSuffix(err.Error(), "RASHOMON_NO_PULL is set") || pulls.Load() != 0 {
		t.Errorf("got %d pulls and error %v; want no pull, and an error that names the variable", pulls.Load(), err)
	}
	t.Setenv("RASHOMON_NO_PULL", "")
	if _, err = e.imageOf(t.Context(), missing, nil); err != nil || pulls.Load() != 1 {
		t.Errorf("without the variable, got %d pulls and error %v; want one pull", pulls.Load(), err)
	}
}

func TestImageBuildIgnoresCredentialHelpers(t *testing.T) {
	needEngine(t)
	useCredentialHelpers(t)
	e, err := connect(t.Context())
	must(t, err)
	defer e.close()
	name := "rashomon-test:" + string(newSession())
	must(t, e.buildImage(t.Context(), name, map[string][]byte{"/Dockerfile": []byte("FROM scratch\nCOPY file /\n"), "/file": []byte(name)}))
	_, err = e.api.ImageRemove(context.WithoutCancel(t.Context()), name, client.ImageRemoveOptions{PruneChildren: true})
	must(t, err)

	err = e.buildImage(t.Context(), name, map[string][]byte{"/Dockerfile": []byte("FROM scratch\nCOPY missing /\n")})
	if err == nil || !strings.Contains(err.Error(), "missing") {
		t.Errorf("a failed build returned %v", err)
	}
}

// The prefix applies to the user's images of Docker Hub, and not to the helper image.
func TestHubPrefix(t *testing.T) {
	e := engineOf(t)
	const prefix = "127.0.0.1:1/mirror"
	local, name := imageOf(t, e, ""), "rashomon-test/"+string(newSession())+":1"
	_, err := e.api.ImageTag(t.Context(), client.ImageTagOptions{Source: local, Target: prefix + "/" + name})
	must(t, err)
	defer e.api.ImageRemove(t.Context(), prefix+"/"+name, client.ImageRemoveOptions{})
	t.Setenv("TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX", prefix)
	for asked, want := range map[string]string{name: prefix + "/" + name, local: local} {
		if got, err := e.imageOf(t.Context(), cluster.Container{Image: asked}, nil); got != want || err != nil {
			t.Errorf("got %s, %v for the image %s, want %s", got, err, asked, want)
		}
	}
	if _, err := e.imageOf(t.Context(), cluster.Container{Image: "missing:1"}, nil); err == nil || !strings.Contains(err.Error(), prefix+"/missing:1") {
		t.Errorf("got %v, want a failed pull from the mirror", err)
	}
	if got := withHubPrefix("registry.example/store:1"); got != "registry.example/store:1" {
		t.Errorf("an image of another registry became %s", got)
	}
	c := built(t, cluster.Spec{Nodes: cluster.Names(1), Program: func(cluster.Place) cluster.Program { return cluster.Program{Args: idle} }})
	holder, err := c.engine.api.ContainerInspect(t.Context(), c.nodes["n1"].holder, client.ContainerInspectOptions{})
	must(t, err)
	if got := holder.Container.Config.Image; got != c.image {
		t.Errorf("the holder runs %s, want %s", got, c.image)
	}
	if value, set := os.LookupEnv("TESTCONTAINERS_RYUK_DISABLED"); set && !ryukWasSet {
		t.Errorf("TESTCONTAINERS_RYUK_DISABLED has been set to %q", value)
	}
}

var _, ryukWasSet = os.LookupEnv("TESTCONTAINERS_RYUK_DISABLED")

// A companion is reached only from the cluster's network, whatever ports its image exposes.
func TestCompanionsPublishNoPorts(t *testing.T) {
	testtier.Nightly(t, "tests a further way to describe a container")
	needEngine(t)
	e, err := connect(t.Context())
	must(t, err)
	t.Cleanup(e.close)
	image := imageOf(t, e, "EXPOSE 7000")
	c := built(t, cluster.Spec{Nodes: cluster.Names(1), Program: echo, Services: cluster.Services{
		Companions: map[string]cluster.Program{"front": {Path: theirs, Args: []string{"echo", "front", ":7000", ""}, Container: cluster.Container{Image: image}}},
	}})
	must(t, c.Start(t.Context(), "n1"))
	must(t, c.AwaitCompanions(t.Context()))
	front, err := e.api.ContainerInspect(t.Context(), c.session.name("companion-front"), client.ContainerInspectOptions{})
	must(t, err)
	if host := front.Container.HostConfig; len(host.PortBindings) > 0 || host.PublishAllPorts {
		t.Errorf("the companion publishes %v", host.PortBindings)
	}
}

func TestShippedBeside(t *testing.T) {
	self, err := os.Executable()
	must(t, err)
	content, err := os.ReadFile(self)
	must(t, err)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	program, link := filepath.Join(dir, "rashomon"), filepath.Join(t.TempDir(), "link")
	must(t, os.WriteFile(program, content, 0o755))
	must(t, os.Symlink(program, link))
	if _, err := shippedBeside(link, "linux", "arm64"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a shipped binary: %v", err)
	}

	shipped := program + "-linux-arm64"
	must(t, os.Symlink(self, shipped))
	if got, err := shippedBeside(link, "linux", "arm64"); got != shipped || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, shipped)
	}

	other, err := exec.LookPath("gofmt")
	if err != nil {
		testtier.Missing(t, err)
	}
	must(t, os.Symlink(other, program+"-linux-amd64"))
	if _, err := shippedBeside(link, "linux", "amd64"); err == nil || !strings.Contains(err.Error(), "another release") {
		t.Errorf("with another program: %v", err)
	}
}
