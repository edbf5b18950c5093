package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// maxHostName is the limit of a name in DNS.
const maxHostName = 253

// hostOf is how the others find the service.
func hostOf(service types.ServiceConfig, of *types.Project) cluster.Host {
	host := cluster.Host{Name: service.Hostname, Knows: slices.Sorted(slices.Values(service.ExtraHosts.AsList(":")))}
	if name := cmp.Or(service.ContainerName, of.Name+"-"+service.Name+"-1"); len(name) <= maxHostName {
		host.Aliases = append(host.Aliases, name)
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
	for _, key := range keysOf(service, "") {
		if refused[key] != "" {
			problems = append(problems, fmt.Errorf("uses %s, which is not supported: %s", key, refused[key]))
		}
	}
	if service.NetworkMode != "" && service.NetworkMode != "bridge" {
		problems = append(problems, fmt.Errorf("uses network_mode: %s, but every container in a trial needs its own address; remove network_mode", service.NetworkMode))
	}
	if service.Entrypoint != nil && len(service.Entrypoint)+len(service.Command) == 0 {
		problems = append(problems, errors.New("has an empty entrypoint and no command"))
	}
	setCommand(&program, service)
	files := map[string][]byte{}
	program.Container = cluster.Container{Files: files, Image: service.Image, Only: true, Settings: settingsOf(service)}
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
	problems = append(problems, addVolumes(&program, service, of)...)
	return program, problems
}

// setCommand gives the program the service's command and environment.
func setCommand(program *cluster.Program, service types.ServiceConfig) {
	program.Path, program.Args, program.Env = "", service.Command, nil
	if command := slices.Concat(service.Entrypoint, service.Command); service.Entrypoint != nil && len(command) > 0 {
		program.Path, program.Args = command[0], command[1:]
	}
	for name, value := range service.Environment {
		if value != nil {
			program.Env = append(program.Env, name+"="+*value)
		}
	}
	slices.Sort(program.Env)
}

func settingsOf(service types.ServiceConfig) cluster.Settings {
	s := cluster.Settings{
		User: service.User, GroupAdd: service.GroupAdd, WorkDir: service.WorkingDir,
		CapAdd: service.CapAdd, CapDrop: service.CapDrop, Memory: int64(service.MemLimit), ShmSize: int64(service.ShmSize),
	}
	if deploy := service.Deploy; deploy != nil && deploy.Resources.Limits != nil {
		s.Memory = cmp.Or(int64(deploy.Resources.Limits.MemoryBytes), s.Memory)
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
		file.Target = cmp.Or(file.Target, file.Source)
		if !path.IsAbs(file.Target) {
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
func addVolumes(program *cluster.Program, service types.ServiceConfig, of *types.Project) (problems []error) {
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
			container.Settings.Tmpfs[volume.Target] = tmpfsOptions(volume)
		case types.VolumeTypeVolume:
			if volume.Source == "" {
				container.Volumes[volume.Target] = fmt.Sprintf("of-%s-%d", service.Name, i)
				continue
			}
			problems = append(problems, mountNamed(container.Volumes, volume, of))
		default:
			problems = append(problems, fmt.Errorf("has a volume of the unsupported type %s (want volume, bind or tmpfs)", volume.Type))
		}
	}
	return problems
}

func tmpfsOptions(volume types.ServiceVolumeConfig) string {
	var options []string
	if volume.ReadOnly {
		options = append(options, "ro")
	}
	tmpfs := valueOf(volume.Tmpfs)
	if tmpfs.Size > 0 {
		options = append(options, fmt.Sprintf("size=%d", tmpfs.Size))
	}
	if tmpfs.Mode != 0 {
		options = append(options, fmt.Sprintf("mode=%o", tmpfs.Mode))
	}
	return strings.Join(options, ",")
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
		size += int(info.Size())
		if !info.Mode().IsRegular() || size > mountLimit {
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

func valueOf[T any](pointer *T) (value T) {
	if pointer != nil {
		value = *pointer
	}
	return value
}
