package compose

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// Every key that compose-go parses is in one of the tables below, itself or through a key above it.
// A key of a service is named by its path without list indexes and map keys, such as
// "volumes.volume.subpath". A key outside the services starts with a slash.

// applied are the keys that a trial applies. partlyApplied has notes for some of their values.
var applied = []string{
	"/name", "/configs.content", "/configs.environment", "/configs.external", "/configs.file", "/configs.name",
	"/networks.driver", "/networks.enable_ipv4", "/networks.ipam.config.gateway", "/networks.ipam.config.subnet", "/networks.name",
	"/secrets.content", "/secrets.environment", "/secrets.external", "/secrets.file", "/secrets.name",
	"/volumes.driver", "/volumes.driver_opts", "/volumes.external", "/volumes.name",
	"build.additional_contexts", "build.args", "build.context", "build.dockerfile", "build.dockerfile_inline", "build.entitlements",
	"build.extra_hosts", "build.network", "build.no_cache", "build.no_cache_filter", "build.privileged", "build.pull", "build.secrets",
	"build.ssh", "build.target",
	"cap_add", "cap_drop", "command", "configs.gid", "configs.mode", "configs.source", "configs.target", "configs.uid", "container_name",
	"depends_on.condition", "depends_on.required", "depends_on.restart",
	"deploy.replicas", "deploy.resources.limits.cpus", "deploy.resources.limits.memory", "deploy.resources.limits.pids",
	"deploy.restart_policy.condition", "deploy.restart_policy.max_attempts",
	"entrypoint", "env_file", "environment", "expose", "extends", "extra_hosts", "group_add",
	"healthcheck.disable", "healthcheck.interval", "healthcheck.retries", "healthcheck.start_period", "healthcheck.test", "healthcheck.timeout",
	"hostname", "image", "links", "mem_limit", "name", "network_mode", "networks.aliases", "networks.ipv4_address", "networks.ipv6_address",
	"ports.host_ip", "ports.mode", "ports.name", "ports.protocol", "ports.published", "ports.target", "profiles", "pull_policy", "restart", "scale",
	"secrets.gid", "secrets.mode", "secrets.source", "secrets.target", "secrets.uid", "shm_size", "stop_grace_period", "stop_signal", "tmpfs", "ulimits", "user",
	"volumes.bind.create_host_path", "volumes.read_only", "volumes.source", "volumes.target", "volumes.tmpfs.mode", "volumes.tmpfs.size",
	"volumes.type", "volumes.volume.subpath", "working_dir",
}

// refused are keys of a service that a trial cannot take over, and without which the system would
// hardly work, with what to do.
var refused = map[string]string{
	"external_links": "a trial cannot reach outside containers; define the dependency as a service",
	"models":         "define the model server as a service",
	"net":            "use networks instead",
	"post_start":     "move the hook into the service's command",
	"pre_start":      "move the hook into a one-off service and add that to depends_on",
	"provider":       "use image instead",
	"use_api_socket": "containers in a trial have no access to the Docker API",
	"volumes_from":   "list the shared volumes in both services",
}

// missed are other keys that are not taken over, by what is so instead.
var missed = map[string][]string{
	"this resource limit or priority is not applied": {"blkio_config", "cpu_period", "cpu_quota", "cpu_rt_period", "cpu_rt_runtime", "cpu_shares", "cpus", "cpuset",
		"mem_reservation", "mem_swappiness", "memswap_limit", "oom_kill_disable", "oom_score_adj", "pids_limit", "storage_opt",
		"build.shm_size", "build.ulimits", "deploy.resources.reservations", "deploy.resources.limits.generic_resources"},
	"the container default is used":     {"cgroup", "cgroup_parent", "ipc", "pid", "runtime", "security_opt", "sysctls", "umask", "userns_mode", "uts"},
	"no devices are attached":           {"device_cgroup_rules", "devices", "gpus", "deploy.resources.limits.devices"},
	"the container runs unprivileged":   {"privileged"},
	"the root file system is writable":  {"read_only"},
	"the default DNS settings are used": {"dns", "dns_opt", "dns_search", "domainname", "networks.use_service_name_alias"},
	"the address is assigned automatically": {"mac_address", "networks.link_local_ips", "networks.mac_address",
		"/networks.ipam.config.aux_addresses", "/networks.ipam.config.ip_range", "/networks.ipam.driver", "/networks.ipam.options"},
	"all services share one new IPv4 bridge network": {"networks.driver_opts", "networks.gw_priority", "networks.interface_name", "networks.priority",
		"/networks.driver_opts", "/networks.enable_ipv6", "/networks.external", "/networks.internal"},
	"the image for Docker's default platform is used": {"platform", "build.platforms"},
	"local volumes are used":                          {"volume_driver"},
	"a new volume starts with the image's files":      {"volumes.volume.nocopy"},
	"the files are copied into the container":         {"volumes.bind.propagation", "volumes.bind.recursive", "volumes.image"},
	"the file is used as it is": {"/configs.driver", "/configs.driver_opts", "/configs.template_driver",
		"/secrets.driver", "/secrets.driver_opts", "/secrets.template_driver"},
	"the pause before a restart doubles from 0.1 to 3.2 s":       {"deploy.restart_policy.delay", "deploy.restart_policy.window"},
	"the built image gets no other names":                        {"build.tags"},
	"jobs are not run; use a service that another one waits for": {"/jobs"},
}

// withoutEffect are keys about things that a trial does not do, such as labeling a container.
var withoutEffect = []string{
	"/configs.labels", "/models", "/networks.attachable", "/networks.labels", "/secrets.labels", "/volumes.labels",
	"annotations", "attach", "build.cache_from", "build.cache_to", "build.isolation", "build.labels", "build.provenance", "build.sbom",
	"cpu_count", "cpu_percent", "credential_spec", "deploy.endpoint_mode", "deploy.labels", "deploy.mode", "deploy.placement",
	"deploy.rollback_config", "deploy.update_config", "develop", "dockerfile", "healthcheck.start_interval", "init", "isolation", "label_file",
	"labels", "log_driver", "log_opt", "logging", "ports.app_protocol", "pre_stop", "pull_refresh_after", "stdin_open",
	"tty", "volumes.bind.selinux", "volumes.consistency", "volumes.volume.labels",
}

// insteadOf returns what happens in place of a key in missed, or "".
func insteadOf(key string) string {
	for instead, keys := range missed {
		if slices.Contains(keys, key) {
			return instead
		}
	}
	return ""
}

func isListed(key string) bool {
	return slices.Contains(applied, key) || refused[key] != "" || insteadOf(key) != "" || slices.Contains(withoutEffect, key)
}

// keyOf returns the name of a field in a Compose file, or "" if it is not a key.
func keyOf(field reflect.StructField) string {
	key, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
	if key == "-" || strings.HasPrefix(key, "#") {
		return ""
	}
	return key
}

// keysOf returns the sorted keys that are set in a service or project. It does not look below a listed key.
func keysOf(value any, prefix string) []string {
	keys := map[string]bool{}
	var visit func(v reflect.Value, path string)
	visit = func(v reflect.Value, path string) {
		switch kind := v.Kind(); {
		case v.IsZero() || (kind == reflect.Map || kind == reflect.Slice) && v.Len() == 0 || path == "/services":
		case isListed(path):
			keys[path] = true
		case kind == reflect.Pointer && v.Elem().Kind() == reflect.Struct:
			visit(v.Elem(), path)
		case kind == reflect.Map || kind == reflect.Slice:
			for _, element := range v.Seq2() {
				visit(element, path)
			}
		case kind == reflect.Struct:
			for field, inner := range v.Fields() {
				switch key := keyOf(field); {
				case field.Anonymous:
					visit(inner, path)
				case key != "" && path == prefix:
					visit(inner, path+key)
				case key != "":
					visit(inner, path+"."+key)
				}
			}
		default: // A later version of compose-go has added it.
			keys[path] = true
		}
	}
	visit(reflect.ValueOf(value), prefix)
	return slices.Sorted(maps.Keys(keys))
}

// notes tell which keys are not taken over that somebody may miss, and what is so instead.
func notes(of *types.Project) (all []string) {
	places := map[string][]string{} // by note
	var unused []string
	add := func(place, note string) {
		if !slices.Contains(places[note], place) {
			places[note] = append(places[note], place)
		}
	}
	addKeys := func(place string, keys []string) {
		for _, key := range keys {
			switch name := strings.TrimPrefix(key, "/"); {
			case insteadOf(key) != "":
				add(place, name+": "+insteadOf(key))
			case slices.Contains(withoutEffect, key):
				unused = append(unused, name)
			case !isListed(key):
				add(place, name+": this key is not supported")
			}
		}
	}
	addKeys("the top level", keysOf(of, "/"))
	for _, name := range of.ServiceNames() {
		addKeys(name, keysOf(of.Services[name], ""))
		for _, note := range partlyApplied(of.Services[name], of) {
			add(name, note)
		}
	}
	for _, note := range slices.Sorted(maps.Keys(places)) {
		all = append(all, fmt.Sprintf("compose: ignored in %s: %s", strings.Join(places[note], ", "), note))
	}
	slices.Sort(unused)
	if len(unused) > 0 {
		all = append(all, "compose: these keys have no effect in a trial: "+strings.Join(slices.Compact(unused), ", "))
	}
	return all
}

// partlyApplied returns notes on the values of applied keys that a trial ignores.
func partlyApplied(service types.ServiceConfig, of *types.Project) (all []string) {
	note := func(applies bool, what string) {
		if applies {
			all = append(all, what)
		}
	}
	note(!slices.Contains([]string{"", types.PullPolicyBuild, types.PullPolicyMissing, types.PullPolicyIfNotPresent}, service.PullPolicy),
		"pull_policy: an image is pulled only if it is missing")
	if deploy := service.Deploy; deploy != nil && deploy.Resources.Limits != nil {
		note(deploy.Resources.Limits.NanoCPUs != 0 || deploy.Resources.Limits.Pids != 0, "deploy.resources.limits: only the memory limit is applied")
	}
	for _, volume := range service.Volumes {
		named := of.Volumes[volume.Source]
		note(bool(named.External) || len(named.DriverOpts) > 0, "volumes: external volumes and volumes with driver_opts start empty")
		note(named.Driver != "" && named.Driver != "local", "volumes.driver: local volumes are used")
		note(volume.ReadOnly && volume.Type == types.VolumeTypeVolume, "volumes.read_only: volumes are writable")
	}
	for _, file := range givenTo(service, of) {
		note(file.UID+file.GID != "" || file.Mode != nil, "configs and secrets: files are owned by root and world-readable")
	}
	for _, port := range service.Ports {
		note(port.Mode != "" && port.Mode != "ingress", "ports.mode: ports are published on 127.0.0.1")
		note(!slices.Contains([]string{"", "0.0.0.0", "127.0.0.1"}, port.HostIP), "ports.host_ip: ports are published on 127.0.0.1")
	}
	for other, dependency := range service.DependsOn {
		linked := slices.ContainsFunc(service.Links, func(link string) bool { return link == other || strings.HasPrefix(link, other+":") })
		note(dependency.Restart && !linked, "depends_on.restart: a service keeps running when another one restarts")
	}
	for name := range service.Networks {
		network := of.Networks[name]
		note(network.Driver != "" && network.Driver != "bridge" || network.EnableIPv4 != nil && !*network.EnableIPv4,
			"networks: all services share one new IPv4 bridge network")
	}
	for _, other := range of.Services {
		meet := slices.ContainsFunc(slices.Collect(maps.Keys(other.Networks)), func(name string) bool { _, both := service.Networks[name]; return both })
		note(len(service.Networks) > 0 && len(other.Networks) > 0 && !meet, "networks: services in separate networks can reach each other")
	}
	return all
}
