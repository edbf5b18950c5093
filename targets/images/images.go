// Package images finds container images of real systems, also where no registry
// can be reached: on a plane, behind a firewall, in a sandboxed CI machine.
//
//	image, err := images.Ensure(ctx, engine, "redis:7", os.Stderr)
//
// An image is known by its official reference, such as "redis:7". Who can pull it
// gets it. Who cannot gets a local equivalent with the same programs in PATH, made
// of Debian's packages.
//
// # How an equivalent is made
//
// One run of mmdebstrap downloads the packages with their dependencies, and
// unpacks them; its tar stream goes straight into the engine's import. There is
// no base image, no build container and no file in between.
//
// The packages are unpacked, not installed (mmdebstrap's variant "extract"). No
// maintainer script runs, neither as root on the user's machine nor in a chroot,
// and that takes a third of the processor time: for Redis 8 s instead of 25 s, at
// the same size. An alternative, one base and a "docker build" with apt-get per
// image, shares 100 MB on disk, and pays with all these scripts and with a network
// in the build container.
//
// What the scripts would have made is missing: most user names,
// the symbolic links of update-alternatives, /etc/ssl/certs, a package manager's
// state. Tests run every equivalent to show that it does without, but for RabbitMQ's,
// which takes longest to build. Versions are Debian's, and may be older than the
// official image's: etcd is 3.4.
//
// Of a server that is the program of a published Go module, any version can be had: see
// Published.
package images

import (
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/equivalent"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// A Definition says what stands in for an official image.
type Definition struct {
	// Image is the official reference.
	Image string
	// packages are Debian's. Their dependencies, a shell and coreutils come
	// with them.
	packages []string
	// command is the default command; empty if the image has none.
	command []string

	server rebuild.Published // there instead of Packages, and alone
	base   equivalent.Recipe
}

// Published returns the definition of a server's official image. The equivalent has the
// server's program, which the Go toolchain builds, and nothing else.
func Published(image string, server rebuild.Published) Definition {
	return Definition{Image: image, command: []string{server.Name}, server: server, base: equivalent.Recipe{Instructions: []string{
		fmt.Sprintf("LABEL io.rashomon.module=%s@v%s", server.Module, server.Version),
		"ENV PATH=/" + programs,
	}}}
}

// list returns all definitions, those of images that Ensure can build.
func list() []Definition {
	return xslices.Map(equivalent.List(), func(r equivalent.Recipe) Definition {
		return Definition{Image: r.Image, packages: r.Packages, command: r.Command, base: r}
	})
}

// recipe applies the exported fields, which the caller may have changed.
func (d Definition) recipe() equivalent.Recipe {
	r := d.base
	r.Image, r.Packages, r.Command = d.Image, d.packages, d.command
	return r
}

// Local returns the reference of the local equivalent. It changes when anything
// that the image is made of does, so an outdated one is never used.
func (d Definition) Local() string { return d.recipe().Local() }

// Equivalent returns the reference of an official image's local equivalent, or
// nothing if none is known. That it has been built is not said.
func Equivalent(image string) string { return equivalent.Of(image) }

// Container runs the image that a user chose, and nothing else; or else the usual
// image, its equivalent or, in a world without images, a program of that name.
func Container(usual, chosen string) cluster.Container {
	if chosen != "" {
		return cluster.Container{Image: chosen, Only: true}
	}
	return cluster.Container{Image: usual, Equivalent: Equivalent(usual)}
}

// programs is where a published server's is.
const programs = "usr/local/bin"
