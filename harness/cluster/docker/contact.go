package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/moby/moby/client"
)

// contactTimeout bounds the wait for an engine's first answer.
const contactTimeout = 10 * time.Second

// Contact returns why no Docker engine can be used, in a line: none is there, one
// accepts connections and does not answer for ten seconds, or its socket is for others
// only. It returns early when ctx ends.
func Contact(ctx context.Context) error {
	engine, err := Client(ctx)
	if err != nil {
		return err
	}
	return engine.Close()
}

// Client returns a client of the engine that this world uses, or the error of [Contact]. The
// caller must close it. If DOCKER_HOST or else DOCKER_CONTEXT is set, only that engine is tried.
// Otherwise Client uses the first that answers of: tc.host in ~/.testcontainers.properties, the current
// Docker context, the default socket, docker.host in that file, and the sockets of rootless Docker and
// Docker Desktop.
func Client(ctx context.Context) (*client.Client, error) {
	properties := readProperties()
	current, err := currentContext()
	if err != nil && os.Getenv(contextVariable) != "" && os.Getenv(client.EnvOverrideHost) == "" {
		return nil, err
	}
	var why error
	for _, host := range hosts(properties, current.host) {
		options := properties.tls()
		if host == current.host {
			options = append(options, current.tls...)
		}
		engine, err := greet(ctx, host, options...)
		if err == nil || ctx.Err() != nil || errors.Is(err, errSilent) {
			return engine, err
		}
		if why == nil || errors.Is(err, fs.ErrPermission) && !errors.Is(why, fs.ErrPermission) {
			why = err
		}
	}
	return nil, why
}

// defaultHost is a variable so that tests can hide the machine's engine.
var defaultHost = client.DefaultDockerHost

// hosts returns the addresses that Client tries, in order.
func hosts(properties properties, ofContext string) []string {
	if named := os.Getenv(client.EnvOverrideHost); named != "" {
		return []string{named}
	}
	if os.Getenv(contextVariable) != "" {
		return []string{cmp.Or(ofContext, defaultHost)}
	}
	all := slices.DeleteFunc([]string{properties["tc.host"], ofContext, defaultHost, properties["docker.host"]}, func(host string) bool { return host == "" })
	home, _ := os.UserHomeDir()
	for _, socket := range []string{
		filepath.Join(os.Getenv("XDG_RUNTIME_DIR"), "docker.sock"),
		filepath.Join(home, ".docker/run/docker.sock"),
		filepath.Join(home, ".docker/desktop/docker.sock"),
		filepath.Join("/run/user", strconv.Itoa(os.Getuid()), "docker.sock"),
	} {
		if _, err := os.Stat(socket); err == nil && filepath.IsAbs(socket) {
			all = append(all, "unix://"+socket)
		}
	}
	return all
}

var errSilent = errors.New("the Docker engine accepts connections but does not respond")

// greet returns a client once the engine there has answered, whatever that was.
func greet(ctx context.Context, host string, options ...client.Opt) (*client.Client, error) {
	advice := "start it, or set DOCKER_HOST"
	if os.Getenv(client.EnvOverrideHost) != "" {
		advice = "start it, or change DOCKER_HOST"
	}
	engine, err := client.New(append([]client.Opt{client.FromEnv, client.WithHost(host)}, options...)...)
	if err != nil {
		return nil, fmt.Errorf("invalid Docker engine address %s (%s): %w", host, advice, err)
	}
	if err := ping(ctx, engine, host, advice); err != nil {
		engine.Close()
		return nil, err
	}
	return engine, nil
}

func ping(ctx context.Context, engine *client.Client, host, advice string) error {
	bounded, cancel := context.WithTimeoutCause(ctx, contactTimeout, errSilent)
	defer cancel()
	if u, err := client.ParseHostURL(host); err == nil && u.Scheme == "unix" {
		conn, err := new(net.Dialer).DialContext(bounded, "unix", u.Host)
		if errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%w on the Docker socket %s (run sudo usermod -aG docker $USER to join the docker group, then log in again)", fs.ErrPermission, u.Host)
		}
		if err == nil {
			conn.Close()
		}
	}
	_, err := engine.Ping(bounded, client.PingOptions{})
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("interrupted while waiting for the Docker engine at %s: %w", host, context.Cause(ctx))
	case bounded.Err() != nil:
		return fmt.Errorf("%w at %s within %v (restart it, or set DOCKER_HOST)", errSilent, host, contactTimeout)
	case client.IsErrConnectionFailed(err):
		return fmt.Errorf("cannot connect to the Docker engine at %s (%s): %w", host, advice, err)
	}
	return nil
}
