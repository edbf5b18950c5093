package docker

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cpuguy83/dockercfg"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// contextVariable names the Docker context to use in place of the current one.
const contextVariable = "DOCKER_CONTEXT"

// A dockerContext is an engine that the docker command knows by name.
type dockerContext struct {
	host string // empty for the default context
	tls  []client.Opt
}

// currentContext reads the context that the docker command would use.
func currentContext() (dockerContext, error) {
	path, _ := dockercfg.ConfigPath() // Without a home directory, there are no contexts.
	var config struct{ CurrentContext string }
	_ = textfile.ReadJSON(path, &config) // A pull reports an unreadable file.
	name := cmp.Or(os.Getenv(contextVariable), config.CurrentContext, "default")
	if name == "default" {
		return dockerContext{}, nil
	}
	store, id := filepath.Join(filepath.Dir(path), "contexts"), fmt.Sprintf("%x", sha256.Sum256([]byte(name)))
	var meta struct {
		Endpoints map[string]struct{ Host string }
	}
	if err := textfile.ReadJSON(filepath.Join(store, "meta", id, "meta.json"), &meta); err != nil {
		return dockerContext{}, fmt.Errorf("cannot read the Docker context %q (see docker context ls): %w", name, err)
	}
	found := dockerContext{host: meta.Endpoints["docker"].Host}
	if !strings.HasPrefix(found.host, "unix://") && !strings.HasPrefix(found.host, "tcp://") {
		return dockerContext{}, fmt.Errorf("the Docker context %q has the address %q, but only unix:// and tcp:// are supported", name, found.host)
	}
	var files [3]string
	for i, file := range []string{"ca.pem", "cert.pem", "key.pem"} {
		file = filepath.Join(store, "tls", id, "docker", file)
		if _, err := os.Stat(file); err == nil {
			files[i] = file
		}
	}
	if files != [3]string{} {
		found.tls = []client.Opt{client.WithTLSClientConfig(files[0], files[1], files[2])}
	}
	return found, nil
}
