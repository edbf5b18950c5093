package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

const (
	// hostOverride names the host at which testcontainers, and so every wait strategy, looks for published ports.
	hostOverride = "TESTCONTAINERS_HOST_OVERRIDE"
	// desktopHost is the name by which Docker Desktop's containers reach the loopback of the user's machine.
	desktopHost = "host.docker.internal"
)

var loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})

// A location is where this process runs, relative to the engine.
type location struct {
	daemon   string       // the engine's URL
	desktop  bool         // the engine is Docker Desktop
	gateway  netip.Addr   // of this process's container; invalid unless that is one of the engine's
	override string       // the value of hostOverride
	resolved netip.Addr   // the address of override, or else of a remote engine
	bridges  []netip.Addr // the engine's own addresses in its networks
}

// publishing returns the address on which the engine publishes ports, and the host at which this process reaches
// them. That is never all interfaces.
func (l location) publishing() (bind netip.Addr, host string) {
	switch {
	case l.resolved.IsUnspecified(), l.overrideIsForwarded():
		return loopback, l.override
	case l.resolved.IsValid():
		return l.resolved, l.resolved.String()
	case l.gateway.IsValid() && l.desktop:
		return loopback, desktopHost
	case l.gateway.IsValid():
		return l.gateway, l.gateway.String()
	}
	return loopback, loopback.String()
}

// overrideIsForwarded reports whether the override leads out of the engine's virtual machine, to the loopback of
// the user's machine. On Linux, the same names stand for a bridge.
func (l location) overrideIsForwarded() bool {
	names := []string{desktopHost, "host.containers.internal", "host.lima.internal", "host.rancher-desktop.internal"}
	return slices.Contains(names, l.override) && !slices.Contains(l.bridges, l.resolved)
}

// remoteHost returns the host of an engine that is reached over a network, or "".
func remoteHost(daemon string) string {
	u, err := url.Parse(daemon)
	if err != nil || u.Scheme != "tcp" || u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback() {
		return ""
	}
	return u.Hostname()
}

// choosePublishing sets e.bind and e.host.
func (e *engine) choosePublishing(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	l := location{daemon: e.api.DaemonHost(), desktop: e.desktop, override: os.Getenv(hostOverride)}
	switch remote := remoteHost(l.daemon); {
	case l.override == "" && remote != "":
		addresses, failed := net.DefaultResolver.LookupNetIP(ctx, "ip4", remote)
		if failed != nil {
			return fmt.Errorf("the engine's host %s has no IPv4 address on which to publish ports; set %s to one: %w", remote, hostOverride, failed)
		}
		l.resolved = addresses[0].Unmap()
	case l.override == "":
		l.gateway, err = e.ownGateway(ctx)
	default:
		addresses, failed := net.DefaultResolver.LookupNetIP(ctx, "ip4", l.override)
		if failed != nil {
			return fmt.Errorf("%s=%q has no IPv4 address; set it to a host name or address of the engine's machine, or unset it: %w", hostOverride, l.override, failed)
		}
		l.resolved = addresses[0].Unmap()
		l.bridges, err = e.bridges(ctx)
	}
	e.bind, e.host = l.publishing()
	return err
}

// bridges returns the gateways of the engine's networks.
func (e *engine) bridges(ctx context.Context) (gateways []netip.Addr, err error) {
	networks, err := e.api.NetworkList(ctx, client.NetworkListOptions{})
	for _, network := range networks.Items {
		for _, config := range network.IPAM.Config {
			gateways = append(gateways, cmp.Or(config.Gateway, config.Subnet.Addr().Next()))
		}
	}
	return gateways, err
}

// ownGateway returns the gateway of the engine's container in whose network this process runs, if there is one.
// A file such as /.dockerenv would not show that: the engine may run in the same container, or the container
// in the host's network.
func (e *engine) ownGateway(ctx context.Context) (netip.Addr, error) {
	running, err := e.api.ContainerList(ctx, client.ContainerListOptions{})
	return gatewayOf(running.Items, ownInterfaces()), err
}

// ownInterfaces returns the hardware address for each IP address of this process, as far as it may see them.
func ownInterfaces() map[string]string {
	hardware := map[string]string{}
	interfaces, _ := net.Interfaces()
	for _, own := range interfaces {
		addresses, _ := own.Addrs()
		for _, address := range addresses {
			ip, _, _ := strings.Cut(address.String(), "/")
			hardware[ip] = own.HardwareAddr.String()
		}
	}
	return hardware
}

// gatewayOf returns the gateway of the container that has one of the interfaces, or the zero address.
func gatewayOf(running []container.Summary, interfaces map[string]string) netip.Addr {
	for _, c := range running {
		if c.NetworkSettings == nil {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(c.NetworkSettings.Networks)) {
			endpoint := c.NetworkSettings.Networks[name]
			if endpoint == nil || !endpoint.Gateway.IsValid() {
				continue
			}
			hardware, found := interfaces[endpoint.IPAddress.String()]
			if found && hardware == endpoint.MacAddress.String() {
				return endpoint.Gateway
			}
		}
	}
	return netip.Addr{}
}

// explainBinding adds advice to the error of a container whose ports could not be published.
func (e *engine) explainBinding(err error) error {
	if e.bind == loopback || !strings.Contains(err.Error(), e.bind.String()) {
		return err
	}
	return fmt.Errorf("%w; set %s to an address of the engine's machine that this process can reach", err, hostOverride)
}
