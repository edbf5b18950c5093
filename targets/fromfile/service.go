package fromfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/images"
)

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
		"mem_reservation", "mem_swappiness", "memswap_limit", "oom_kill_disable", "oom_score_adj", "pids_limit", "storage_opt"},
	"the container default is used":                   {"cgroup", "cgroup_parent", "ipc", "pid", "runtime", "security_opt", "sysctls", "umask", "userns_mode", "uts"},
	"no devices are attached":                         {"device_cgroup_rules", "devices", "gpus"},
	"the container runs unprivileged":                 {"privileged"},
	"the root file system is writable":                {"read_only"},
	"the default DNS settings are used":               {"dns", "dns_opt", "dns_search", "domainname"},
	"the address is assigned automatically":           {"mac_address"},
	"the image for Docker's default platform is used": {"platform"},
	"local volumes are used":                          {"volume_driver"},
}

// notes tell which keys are not taken over that somebody may miss, and what is so instead.
func notes(of *types.Project) (all []string) {
	services := map[string][]string{} // by note
	for _, name := range slices.Sorted(maps.Keys(of.Services)) {
		service := of.Services[name]
		has := keysOf(service)
		for instead, keys := range missed {
			for _, key := range keys {
				if has[key] {
					services[key+": "+instead] = append(services[key+": "+instead], name)
				}
			}
		}
		for _, note := range nested(service, of) {
			if !slices.Contains(services[note], name) {
				services[note] = append(services[note], name)
			}
		}
	}
	for _, note := range slices.Sorted(maps.Keys(services)) {
		all = append(all, fmt.Sprintf("compose: ignored in %s: %s", strings.Join(services[note], ", "), note))
	}
	return all
}

// nested are the notes on what stands within keys that are taken over.
func nested(service types.ServiceConfig, of *types.Project) (all []string) {
	note := func(applies bool, what string) {
		if applies {
			all = append(all, what)
		}
	}
	note(service.GetScale() != 1, "scale: only one container runs; define a separate service for each node")
	if deploy := service.Deploy; deploy != nil && deploy.Resources.Limits != nil {
		note(deploy.Resources.Limits.NanoCPUs != 0 || deploy.Resources.Limits.Pids != 0, "deploy.resources.limits: only the memory limit is applied")
	}
	for _, volume := range service.Volumes {
		named := of.Volumes[volume.Source]
		note(bool(named.External) || len(named.DriverOpts) > 0, "volumes: external volumes and volumes with driver_opts start empty")
	}
	for _, file := range givenTo(service, of) {
		note(file.UID+file.GID != "" || file.Mode != nil, "configs and secrets: files are owned by root and world-readable")
	}
	return all
}

// keysOf are the keys that the service has.
func keysOf(service types.ServiceConfig) map[string]bool {
	var values map[string]json.RawMessage
	text, err := json.Marshal(service)
	if err == nil {
		err = json.Unmarshal(text, &values)
	}
	if err != nil {
		panic(err) // of the library: it has read the same
	}
	keys := map[string]bool{}
	for key := range values {
		keys[key] = true
	}
	return keys
}

// hostOf is how the others find the service.
func hostOf(service types.ServiceConfig) cluster.Host {
	host := cluster.Host{Name: service.Hostname, Knows: slices.Sorted(slices.Values(service.ExtraHosts.AsList(":")))}
	if service.ContainerName != "" {
		host.Aliases = append(host.Aliases, service.ContainerName)
	}
	for _, network := range service.Networks {
		if network != nil {
			host.Aliases = append(host.Aliases, network.Aliases...)
		}
	}
	slices.Sort(host.Aliases)
	return host
}

// programOf returns how a service is run, and everything that prevents it. Some problems may be nil.
func programOf(service types.ServiceConfig, of *types.Project) (program cluster.Program, problems []error) {
	has := keysOf(service)
	for _, key := range slices.Sorted(maps.Keys(refused)) {
		if has[key] {
			problems = append(problems, fmt.Errorf("uses %s, which is not supported: %s", key, refused[key]))
		}
	}
	if service.NetworkMode != "" && service.NetworkMode != "bridge" {
		problems = append(problems, fmt.Errorf("uses network_mode: %s, but every container in a trial needs its own address; remove network_mode", service.NetworkMode))
	}
	command := slices.Concat(service.Entrypoint, service.Command)
	switch {
	case service.Entrypoint == nil:
		program.Args = service.Command
	case len(command) == 0:
		problems = append(problems, errors.New("has an empty entrypoint and no command"))
	default:
		program.Path, program.Args = command[0], command[1:]
	}
	for name, value := range service.Environment {
		if value != nil {
			program.Env = append(program.Env, name+"="+*value)
		}
	}
	slices.Sort(program.Env)
	files := map[string][]byte{}
	program.Container = cluster.Container{Files: files, Image: service.Image, Equivalent: images.Equivalent(service.Image), Only: true, Settings: settingsOf(service)}
	for _, file := range givenTo(service, of) {
		switch {
		case bool(file.from.External):
			problems = append(problems, fmt.Errorf("uses the external config or secret %s, which is not supported: load it from a file", file.Source))
		case file.from.File == "":
			files[file.Target] = []byte(file.from.Content)
		default:
			problems = append(problems, mount(files, file.from.File, file.Target))
		}
	}
	problems = append(problems, addVolumes(&program, service)...)
	return program, problems
}

func settingsOf(service types.ServiceConfig) cluster.Settings {
	s := cluster.Settings{
		User: service.User, GroupAdd: service.GroupAdd, WorkDir: service.WorkingDir,
		CapAdd: service.CapAdd, CapDrop: service.CapDrop, Memory: int64(service.MemLimit), ShmSize: int64(service.ShmSize),
	}
	if deploy := service.Deploy; deploy != nil && deploy.Resources.Limits != nil {
		s.Memory = int64(deploy.Resources.Limits.MemoryBytes)
	}
	for name, limit := range service.Ulimits {
		if s.Ulimits == nil {
			s.Ulimits = map[string][2]int64{}
		}
		s.Ulimits[name] = [2]int64{int64(limit.Soft + limit.Single), int64(limit.Hard + limit.Single)}
	}
	return s
}

// A given file is a config or a secret.
type given struct {
	types.FileReferenceConfig // of which Target is absolute
	from                      types.FileObjectConfig
}

// givenTo are the service's configs and secrets.
func givenTo(service types.ServiceConfig, of *types.Project) (all []given) {
	add := func(dir string, file types.FileReferenceConfig, from types.FileObjectConfig) {
		if file.Target = cmp.Or(file.Target, file.Source); !path.IsAbs(file.Target) {
			file.Target = path.Join(dir, file.Target)
		}
		all = append(all, given{file, from})
	}
	for _, config := range service.Configs {
		add("/", types.FileReferenceConfig(config), types.FileObjectConfig(of.Configs[config.Source]))
	}
	for _, secret := range service.Secrets {
		add("/run/secrets", types.FileReferenceConfig(secret), types.FileObjectConfig(of.Secrets[secret.Source]))
	}
	return all
}

// addVolumes adds what the service mounts.
func addVolumes(program *cluster.Program, service types.ServiceConfig) (problems []error) {
	container := &program.Container
	container.Volumes, container.Settings.Tmpfs = map[string]string{}, map[string]string{}
	for _, memory := range service.Tmpfs {
		at, options, _ := strings.Cut(memory, ":")
		container.Settings.Tmpfs[path.Clean(at)] = options
	}
	for i, volume := range service.Volumes {
		switch volume.Type {
		case types.VolumeTypeBind:
			if startsEmpty(volume) {
				container.Files[volume.Target+"/"] = nil
				if !volume.ReadOnly { // an empty directory is there for the service's data
					container.Volumes[volume.Target] = fmt.Sprintf("of-%s-%d", service.Name, i)
				}
				continue
			}
			problems = append(problems, mount(container.Files, volume.Source, volume.Target))
		case types.VolumeTypeTmpfs:
			container.Settings.Tmpfs[volume.Target] = ""
			if volume.Tmpfs != nil && volume.Tmpfs.Size > 0 {
				container.Settings.Tmpfs[volume.Target] = fmt.Sprintf("size=%d", volume.Tmpfs.Size)
			}
		case types.VolumeTypeVolume:
			container.Volumes[volume.Target] = volume.Source
			if volume.Source == "" {
				container.Volumes[volume.Target] = fmt.Sprintf("of-%s-%d", service.Name, i)
			}
		default:
			problems = append(problems, fmt.Errorf("has a volume of the unsupported type %s (want volume, bind or tmpfs)", volume.Type))
		}
	}
	return problems
}

// startsEmpty reports whether a bind mount is of an empty directory, or of one that Compose would create.
func startsEmpty(volume types.ServiceVolumeConfig) bool {
	entries, err := os.ReadDir(volume.Source)
	return err == nil && len(entries) == 0 || errors.Is(err, fs.ErrNotExist) && volume.Bind != nil && bool(volume.Bind.CreateHostPath)
}

// mountLimit bounds what one service mounts of this machine, in bytes.
const mountLimit = 64 << 20

// mount adds a file, or all that is in a directory.
func mount(files map[string][]byte, source, target string) error {
	size := 0
	for _, content := range files {
		size += len(content)
	}
	if real, err := filepath.EvalSymlinks(source); err == nil { // which the walk does not do
		source = real
	}
	err := filepath.WalkDir(source, func(name string, entry fs.DirEntry, err error) error {
		within, wrong := filepath.Rel(source, name)
		if wrong != nil {
			return wrong
		}
		to := path.Join(target, filepath.ToSlash(within))
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			files[to+"/"] = nil
			return nil
		}
		info, err := os.Stat(name)
		if err != nil {
			return err
		}
		if size += int(info.Size()); !info.Mode().IsRegular() || size > mountLimit {
			return fmt.Errorf("only regular files can be mounted, up to %d MiB in total", mountLimit>>20)
		}
		files[to], err = os.ReadFile(name)
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot mount %s: %w (files that the service writes need no mount)", source, err)
	}
	return nil
}
