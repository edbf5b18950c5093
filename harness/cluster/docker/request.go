package docker

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// This file says what becomes of each setting of a testcontainers request. Settings that it does not
// mention stay with the node's own container.

// A refusal is a setting that a node cannot have.
type refusal struct {
	set          bool
	name, reason string
}

func refuse(refusals ...refusal) error {
	set := xslices.Filter(refusals, func(r refusal) bool { return r.set })
	return errors.Join(xslices.Map(set, func(r refusal) error { return fmt.Errorf("a node cannot have %s: %s", r.name, r.reason) })...)
}

// checkRequest refuses the fields on which testcontainers would act before a hook could.
//
//nolint:staticcheck // Deprecated fields must not be dropped either.
func checkRequest(r *testcontainers.GenericContainerRequest) error {
	const reaper, credentials = "rashomon removes its containers itself", "testcontainers ignores it; use docker login or DOCKER_AUTH_CONFIG"
	return refuse(
		refusal{r.Reuse, "Reuse", "every trial needs new nodes"},
		refusal{len(r.HostAccessPorts) > 0, "HostAccessPorts", `add "host.docker.internal:host-gateway" to the HostConfig's ExtraHosts instead`},
		refusal{r.SkipReaper, "SkipReaper", reaper},
		refusal{r.ReaperImage != "", "ReaperImage", reaper},
		refusal{len(r.ReaperOptions) > 0, "ReaperOptions", reaper},
		refusal{r.RegistryCred != "", "RegistryCred", credentials},
		refusal{len(r.AuthConfigs) > 0, "AuthConfigs", credentials},
	)
}

// check refuses the settings with which faults would not work.
func (d draft) check() error {
	mode, restart := d.host.NetworkMode, d.host.RestartPolicy
	return refuse(
		refusal{mode.IsHost() || mode.IsNone() || mode.IsContainer(), fmt.Sprintf("NetworkMode %q", mode), "network faults need an address for each node"},
		refusal{d.config.NetworkDisabled, "NetworkDisabled", "clients must reach it"},
		refusal{len(d.host.Links) > 0, "Links", "put the other containers on the node's network instead"},
		refusal{d.host.PidMode != "", "PidMode", "process faults need a PID namespace for each node"},
		refusal{restart.Name != "" && !restart.IsNone(), "RestartPolicy", "the trial decides when a node restarts, and reports a crash"},
		refusal{d.config.Tty, "Tty", "its standard output and error are saved separately"},
	)
}

// applyDeprecatedConfig and applyDeprecatedHostConfig apply the fields that testcontainers applies only
// if a request has no modifier.
//
//nolint:staticcheck // Deprecated fields must not be dropped either.
func applyDeprecatedConfig(r testcontainers.ContainerRequest, config *container.Config) {
	config.Hostname, config.WorkingDir, config.User = r.Hostname, r.WorkingDir, r.User
}

//nolint:staticcheck // Deprecated fields must not be dropped either.
func applyDeprecatedHostConfig(r testcontainers.ContainerRequest, host *container.HostConfig) {
	host.CapAdd, host.CapDrop, host.Binds, host.ExtraHosts = slices.Clone(r.CapAdd), slices.Clone(r.CapDrop), slices.Clone(r.Binds), slices.Clone(r.ExtraHosts)
	host.NetworkMode, host.Resources, host.Privileged, host.ShmSize = r.NetworkMode, r.Resources, r.Privileged, r.ShmSize
}

// networkSettings are the settings of a request that go to the node's holder, which owns its network.
type networkSettings struct {
	Network                           string // empty for the cluster's own
	Endpoint                          network.EndpointSettings
	Hostname, Domainname              string
	Ports                             network.PortMap
	ExtraHosts, DNSOptions, DNSSearch []string
	DNS                               []netip.Addr
	Sysctls                           map[string]string
}

// takeNetwork removes the network's settings from the draft and returns them. Name is the container name that the user chose.
func (d draft) takeNetwork(name string, networks []string) (networkSettings, error) {
	s := networkSettings{
		Hostname: d.config.Hostname, Domainname: d.config.Domainname, Ports: d.host.PortBindings,
		ExtraHosts: d.host.ExtraHosts, DNS: d.host.DNS, DNSOptions: d.host.DNSOptions, DNSSearch: d.host.DNSSearch, Sysctls: map[string]string{},
	}
	networks = slices.Concat(networks, d.request.Networks, slices.Collect(maps.Keys(d.endpoints)), []string{string(d.host.NetworkMode)})
	networks = slices.DeleteFunc(networks, func(name string) bool {
		return slices.Contains([]string{"", "default", testcontainers.Bridge, testcontainers.Podman, testcontainers.ReaperDefault}, name)
	})
	slices.Sort(networks)
	networks = slices.Compact(networks)
	switch len(networks) {
	case 0:
	case 1:
		s.Network = networks[0]
	default:
		return s, refuse(refusal{true, fmt.Sprintf("several Networks %q", networks), "a partition could not isolate it"})
	}
	if endpoint := d.endpoints[s.Network]; endpoint != nil {
		s.Endpoint = *endpoint
		s.Endpoint.NetworkID = "" // Testcontainers fills it in only for a network that it is to join.
	}
	aliases := slices.Concat(s.Endpoint.Aliases, []string{name})
	for _, more := range d.request.NetworkAliases {
		aliases = append(aliases, more...)
	}
	slices.Sort(aliases)
	s.Endpoint.Aliases = slices.DeleteFunc(slices.Compact(aliases), func(alias string) bool { return alias == "" })

	d.host.Sysctls = maps.Clone(d.host.Sysctls)
	for key, value := range d.host.Sysctls {
		if strings.HasPrefix(key, "net.") {
			s.Sysctls[key] = value
			delete(d.host.Sysctls, key)
		}
	}
	d.config.Hostname, d.config.Domainname, d.config.ExposedPorts = "", "", nil
	d.host.PortBindings, d.host.PublishAllPorts = nil, false
	d.host.ExtraHosts, d.host.DNS, d.host.DNSOptions, d.host.DNSSearch = nil, nil, nil, nil
	clear(d.endpoints)
	return s, nil
}

// firstPort returns the first TCP port that the request exposes, or 0.
func (d draft) firstPort() int {
	for _, text := range d.request.ExposedPorts {
		if ports, err := network.ParsePortRange(text); err == nil && ports.Proto() == network.TCP {
			return int(ports.Start())
		}
	}
	return 0
}

// hostMount takes the place of a volume's name for what is not a volume of the node's own. No volume has this name.
const hostMount = "/"

// storage returns the draft's mounts as a Container's Volumes and Tmpfs, and the names of its volumes.
func (d draft) storage() (storage cluster.Container, named []string) {
	storage = cluster.Container{Image: d.config.Image, Volumes: map[string]string{}, Settings: cluster.Settings{Tmpfs: map[string]string{}}}
	mounts := slices.Clone(d.host.Mounts)
	for dir := range d.host.Tmpfs {
		mounts = append(mounts, mount.Mount{Type: mount.TypeTmpfs, Target: dir})
	}
	for _, bind := range d.host.Binds {
		source, rest, _ := strings.Cut(bind, ":")
		target, options, _ := strings.Cut(rest, ":")
		m := mount.Mount{Type: mount.TypeVolume, Source: source, Target: target, ReadOnly: slices.Contains(strings.Split(options, ","), "ro")}
		if strings.Contains(source, "/") {
			m.Type = mount.TypeBind
		}
		mounts = append(mounts, m)
	}
	for _, m := range mounts {
		dir, isVolume := path.Clean(m.Target), m.Type == mount.TypeVolume
		switch {
		case m.Type == mount.TypeTmpfs:
			storage.Settings.Tmpfs[dir] = ""
		case !isVolume || m.ReadOnly:
			storage.Volumes[dir] = hostMount
		case m.Source == "":
			storage.Volumes[dir] = anonymousVolume
		default:
			storage.Volumes[dir] = m.Source
		}
		if isVolume && m.Source != "" && (m.VolumeOptions == nil || m.VolumeOptions.DriverConfig == nil) {
			named = append(named, m.Source)
		}
	}
	return storage, named
}

// anonymousVolume takes the place of the name of a volume that has none.
const anonymousVolume = "?"
