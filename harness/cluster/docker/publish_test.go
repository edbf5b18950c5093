package docker

import (
	"net/netip"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
)

func TestPublishing(t *testing.T) {
	ip := netip.MustParseAddr
	bridge := ip("172.17.0.1")
	for _, test := range []struct {
		location   location
		bind, host string
	}{
		{location{daemon: "unix:///var/run/docker.sock"}, "127.0.0.1", "127.0.0.1"},
		{location{daemon: "tcp://localhost:2375"}, "127.0.0.1", "127.0.0.1"},
		{location{daemon: "tcp://127.0.0.1:2375"}, "127.0.0.1", "127.0.0.1"},
		{location{daemon: "tcp://192.0.2.7:2375", resolved: ip("192.0.2.7")}, "192.0.2.7", "192.0.2.7"},
		{location{daemon: "tcp://engine.example:2376", resolved: ip("192.0.2.8")}, "192.0.2.8", "192.0.2.8"},
		{location{daemon: "tcp://engine.example:2376", override: "ports.example", resolved: ip("192.0.2.9")}, "192.0.2.9", "192.0.2.9"},
		{location{gateway: bridge}, "172.17.0.1", "172.17.0.1"},
		{location{desktop: true}, "127.0.0.1", "127.0.0.1"},
		{location{desktop: true, gateway: bridge}, "127.0.0.1", desktopHost},
		{location{override: "127.0.0.2", resolved: ip("127.0.0.2")}, "127.0.0.2", "127.0.0.2"},
		{location{override: "0.0.0.0", resolved: ip("0.0.0.0")}, "127.0.0.1", "0.0.0.0"},
		{location{override: "vm.example", resolved: ip("192.0.2.7")}, "192.0.2.7", "192.0.2.7"},
		{location{override: desktopHost, resolved: ip("192.0.2.7"), bridges: []netip.Addr{bridge}}, "127.0.0.1", desktopHost},
		{location{override: desktopHost, resolved: bridge, bridges: []netip.Addr{bridge}}, "172.17.0.1", "172.17.0.1"},
	} {
		bind, host := test.location.publishing()
		if bind.String() != test.bind || host != test.host {
			t.Errorf("%+v: published on %v and reached at %s; want %s and %s", test.location, bind, host, test.bind, test.host)
		}
	}
}

func TestGatewayOf(t *testing.T) {
	endpoint := &network.EndpointSettings{
		IPAddress: netip.MustParseAddr("172.18.0.2"), Gateway: netip.MustParseAddr("172.18.0.1"), MacAddress: network.HardwareAddr{2, 0, 0, 0, 0, 1},
	}
	running := []container.Summary{{}, {NetworkSettings: &container.NetworkSettingsSummary{
		Networks: map[string]*network.EndpointSettings{"host": {}, "job": endpoint},
	}}}
	if got := gatewayOf(running, map[string]string{"172.18.0.2": "02:00:00:00:00:01"}); got != endpoint.Gateway {
		t.Errorf("in the container: got %v, want %v", got, endpoint.Gateway)
	}
	if got := gatewayOf(running, map[string]string{"172.18.0.2": "02:00:00:00:00:02"}); got.IsValid() {
		t.Errorf("with the same address in another network: got %v, want none", got)
	}
}
