package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/datadir"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/tracer"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/node/inputs"
	"github.com/rashomon-io/rashomon/internal/node/logs"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// containerPath is Docker's PATH for an image that sets none.
const containerPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// An imageStore has the images that a simulation has used.
type imageStore struct {
	byName   map[string]*imagefiles.Image
	software []history.Software
}

// image returns the image of a program. Getting it takes real time.
func (sys *system) image(program cluster.Program) (image *imagefiles.Image, err error) {
	sys.builder.mu.Lock()
	defer sys.builder.mu.Unlock()
	spec, name := sys.simulation.spec, program.Container.Image
	image = sys.images.byName[name]
	if image != nil {
		return image, nil
	}
	sys.simulation.outside(func(ctx context.Context) {
		image, err = imagefiles.Get(ctx, program.Container, spec.Services.Builds, spec.Progress)
	})
	if err != nil {
		return nil, err
	}
	sys.images.byName[name], sys.images.software = image, append(sys.images.software, history.Software{Image: name, Digest: image.ID})
	sys.host.inputs.AddValue("the image "+name, image.ID)
	return image, nil
}

// A container is the state of a machine that runs an image.
type container struct {
	disk     *files.Disk
	host     cluster.Host
	untested func(what string)
	inputs   *inputs.Recorder
	shared   sharedVolumes
	provided []string // further variables of the simulation

	image   *imagefiles.Image // of the next start
	mounted *imagefiles.Image
	// These apply to each process of the present start.
	env      []string
	workDir  string
	uid, gid uint32
	groups   []uint32
}

// A containerDisk is the storage of a container. After a wipe, the next start mounts the image again.
type containerDisk struct {
	*files.Disk
	container *container
}

func (d containerDisk) Harm(harm cluster.Harm) error {
	if harm == cluster.Wiped {
		d.container.mounted = nil
	}
	return d.Disk.Harm(harm)
}

// mount replaces the machine's files by those of the image. The data directories keep their contents.
func (c *container) mount(program cluster.Program) error {
	dirs, err := c.shared.dataDirs(program, c.image.Volumes)
	if err == nil {
		err = c.disk.MountImage(c.image.Files, dirs)
	}
	if err == nil {
		err = c.shared.mount(c.disk, program, c.untested)
	}
	if err != nil {
		return err
	}
	c.mounted = c.image
	settings := program.Container.Settings
	var ignored []string
	for _, setting := range []struct {
		name  string
		given bool
	}{{"cap_drop", len(settings.CapDrop) > 0}, {"shm_size", settings.ShmSize > 0}, {"ulimits", len(settings.Ulimits) > 0}} {
		if setting.given {
			ignored = append(ignored, setting.name)
		}
	}
	if len(ignored) > 0 {
		c.untested("the simulation does not enforce the containers' " + plural.And(ignored))
	}
	for _, name := range slices.Sorted(maps.Keys(program.Container.Files)) {
		c.inputs.AddValue(name+" in "+c.host.Name, string(program.Container.Files[name]))
	}
	return c.disk.AddFiles(program.Container.Files)
}

// prepareStart writes the files of a program, and completes its configuration.
func (c *container) prepareStart(config *tracer.Config, program cluster.Program) (err error) {
	if c.mounted != c.image {
		if err := c.mount(program); err != nil {
			return err
		}
	}
	var entrypoint []string // nil means the image's
	if program.Path != "" {
		entrypoint = []string{program.Path}
	}
	config.Args = c.image.CommandLine(entrypoint, program.Args)
	if len(config.Args) == 0 {
		return fmt.Errorf("image %s has no default command; set the program that nodes run", program.Container.Image)
	}
	config.StopSignal = runpolicy.Signal(cmp.Or(program.StopSignal, c.image.StopSignal))
	if config.StopSignal == 0 {
		return fmt.Errorf("image %s has the unknown STOPSIGNAL %q", program.Container.Image, c.image.StopSignal)
	}
	settings := program.Container.Settings
	var home string
	if c.uid, c.gid, home, err = c.image.LookUpUser(cmp.Or(settings.User, c.image.User)); err != nil {
		return err
	}
	if c.groups, err = c.image.Groups(cmp.Or(settings.User, c.image.User), settings.GroupAdd); err != nil {
		return err
	}
	defaults := []string{containerPath, "HOSTNAME=" + c.host.Name, "HOME=" + home, logs.AntithesisFile(files.AntithesisDevice).Variable()}
	c.env, c.workDir = tracedEnv(defaults, c.image.Env, program.Env, c.provided), path.Join("/", cmp.Or(settings.WorkDir, c.image.WorkDir))

	absolute := datadir.Files(program)
	maps.DeleteFunc(absolute, func(name string, _ []byte) bool { return !path.IsAbs(name) })
	relative := cluster.Program{Files: maps.Clone(program.Files), Init: cluster.Init{Files: maps.Clone(program.Init.Files)}}
	for _, given := range []map[string][]byte{relative.Files, relative.Init.Files} {
		maps.DeleteFunc(given, func(name string, _ []byte) bool { return path.IsAbs(name) })
	}
	absolute[c.workDir+"/"] = nil
	if err := errors.Join(c.disk.MountEmpty(slices.Sorted(maps.Keys(settings.Tmpfs))), c.disk.AddFiles(absolute)); err != nil {
		return err
	}
	if config.Kernel.Files, err = c.disk.Start(relative, config.Kernel.Stderr, config.Kernel.Stderr); err != nil {
		return err
	}
	return c.enter(config)
}

// enter gives a program the container's names, user, environment and working directory. After an error, its files are released.
func (c *container) enter(config *tracer.Config) error {
	config.Env, config.Contained, config.Kernel.Host = c.env, true, c.host.Name
	for _, known := range c.host.Knows {
		name, address, _ := strings.Cut(known, ":")
		config.ExtraHosts += address + " " + name + "\n"
	}
	config.Groups = c.groups
	config.Kernel.Files.SetOwner(c.uid, c.gid)
	return enterDir(config.Kernel.Files, c.workDir)
}

// containers is a simulation whose nodes run images.
type containers struct{ *simulation }

var (
	_ cluster.Executor   = containers{}
	_ worlds.Accompanied = containers{}
)

// Images returns the images that the nodes and companions have run.
func (c containers) Images() []history.Software { return slices.Clone(c.system.images.software) }

// AwaitCompanions implements cluster.Accompanied.
func (c containers) AwaitCompanions(ctx context.Context) error { return c.startup.AwaitCompanions(ctx) }

// Health reports whether a node's health check has succeeded. If it has failed, ending is the end of an error message that says how.
func (c containers) Health(name cluster.Node) (healthy bool, ending string) {
	return c.startup.Healthy(name), c.startup.LastFailure(name)
}
