// Package images finds container images of real systems, also where no registry
// can be reached: on a plane, behind a firewall, in a sandboxed CI machine.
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
// What the scripts would have made is missing: user names (processes run as root),
// the symbolic links of update-alternatives, /etc/ssl/certs, a package manager's
// state. Tests run every equivalent to show that it does without, but for RabbitMQ's,
// which takes longest to build. Versions are Debian's, and may be older than the
// official image's: etcd is 3.4.
//
// Of a server that is the program of a published Go module, any version can be had: see
// Published.
package images

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
)

// A Definition says what stands in for an official image.
type Definition struct {
	// Image is the official reference.
	Image string
	// Packages are Debian's. Their dependencies, a shell and coreutils come
	// with them.
	Packages []string
	// Command is the default command; empty if the image has none.
	Command []string

	server       rebuild.Published // there instead of Packages, and alone
	instructions []string          // of a Dockerfile, which complete the image's configuration
}

// Published returns the definition of a server's official image. The equivalent has the
// server's program, which the Go toolchain builds, and nothing else.
func Published(image string, server rebuild.Published) Definition {
	return Definition{Image: image, Command: []string{server.Name}, server: server, instructions: []string{
		fmt.Sprintf("LABEL io.rashomon.module=%s@v%s", server.Module, server.Version),
		"ENV PATH=/" + programs,
	}}
}

// List returns all definitions, those of images that Ensure can build.
func List() []Definition {
	return []Definition{
		{
			Image:    "redis:7",
			Packages: []string{"redis-server", "redis-sentinel", "redis-tools"},
			// As in the official image, who reaches the port may use it.
			Command:      []string{"redis-server", "--protected-mode", "no"},
			instructions: []string{"WORKDIR /data", "EXPOSE 6379"},
		},
		{
			Image:        "quay.io/coreos/etcd:v3.5.21",
			Packages:     []string{"etcd-server", "etcd-client"},
			Command:      []string{"etcd"},
			instructions: []string{"EXPOSE 2379", "EXPOSE 2380"},
		},
		{
			Image:    "eclipse-temurin:17-jre",
			Packages: []string{"openjdk-17-jre-headless", "default-jre-headless"},
			// default-java is default-jre-headless's symbolic link to the runtime
			// of whatever architecture.
			instructions: []string{
				"ENV JAVA_HOME=/usr/lib/jvm/default-java",
				"ENV PATH=/usr/lib/jvm/default-java/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
			},
		},
		{
			// The command is the caller's: Debian has no program that starts it.
			Image:    "zookeeper:3.8",
			Packages: []string{"libzookeeper-java", "liblog4j1.2-java", "openjdk-17-jre-headless", "default-jre-headless"},
			instructions: []string{
				"ENV PATH=/usr/lib/jvm/default-java/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				"EXPOSE 2181", "EXPOSE 2888", "EXPOSE 3888",
			},
		},
		{
			Image:    "rabbitmq:3.10",
			Packages: []string{"rabbitmq-server"},
			Command:  []string{"rabbitmq-server"},
			instructions: []string{
				"ENV PATH=/usr/lib/rabbitmq/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				"EXPOSE 5672",
			},
		},
		{
			// util-linux has setpriv, as the server refuses to be root.
			Image:    "postgres:15",
			Packages: []string{"postgresql-15", "util-linux"},
			instructions: []string{
				postgresEntrypoint(), `CMD ["postgres"]`, "ENV PGDATA=/var/lib/postgresql/data",
				"ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				"EXPOSE 5432",
			},
		},
		{
			// Patroni with etcd and PostgreSQL.
			Image:    "ghcr.io/zalando/spilo-15:3.0-p1",
			Packages: []string{"patroni", "etcd-server", "postgresql-15", "util-linux"},
			instructions: []string{
				"ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				"EXPOSE 5432",
			},
		},
		{
			Image:        "mariadb:10.11",
			Packages:     []string{"mariadb-server-core", "galera-4"},
			instructions: []string{"EXPOSE 3306"},
		},
		{
			// OpenLDAP has no official image. This one has Debian's paths. Callers run slapd in place of its entrypoint.
			// It has OpenLDAP 2.4.57, whereas the equivalent, which is the one that was tested, has 2.5.13.
			Image:        "osixia/openldap:1.5.0",
			Packages:     []string{"slapd"},
			instructions: []string{"EXPOSE 389"},
		},
	}
}

// Local returns the reference of the local equivalent. It changes when anything
// that the image is made of does, so an outdated one is never used.
func (d Definition) Local() string {
	recipe := fmt.Sprintf("%q", slices.Concat(d.arguments(""), d.changes()))
	name, _, _ := strings.Cut(path.Base(d.Image), ":")
	return fmt.Sprintf("rashomon/%s:local-%.4x", name, sha256.Sum256([]byte(recipe)))
}

// Equivalent returns the reference of an official image's local equivalent, or
// nothing if none is known. That it has been built is not said.
func Equivalent(image string) string {
	for _, d := range List() {
		if d.Image == image {
			return d.Local()
		}
	}
	return ""
}

// Container runs the image that a user chose, and nothing else; or else the usual
// image, its equivalent or, in a world without images, a program of that name.
func Container(usual, chosen string) cluster.Container {
	if chosen != "" {
		return cluster.Container{Image: chosen, Only: true}
	}
	return cluster.Container{Image: usual, Equivalent: Equivalent(usual)}
}

// changes returns the image's configuration as Dockerfile instructions.
func (d Definition) changes() []string {
	changes := slices.Concat([]string{"LABEL io.rashomon.image=1"}, d.instructions)
	if len(d.Command) > 0 {
		command, _ := json.Marshal(d.Command) // strings always marshal
		changes = append(changes, "CMD "+string(command))
	}
	return changes
}

const suite = "bookworm" // of Debian: its stable release 12, with updates and security

// programs is where a published server's is.
const programs = "usr/local/bin"

// arguments returns mmdebstrap's.
func (d Definition) arguments(architecture string) []string {
	// base-files brings /tmp and the like; dash is the shell.
	packages := slices.Concat([]string{"base-files", "dash", "coreutils"}, d.Packages)
	return []string{
		"--variant=extract",
		"--architectures=" + architecture,
		"--include=" + strings.Join(packages, ","),
		// The docker world records these versions in each run.
		`--extract-hook=for name in ` + strings.Join(d.Packages, " ") + `; do dpkg-deb --show "$1"/var/cache/apt/archives/"$name"_*.deb; done >"$1"/etc/rashomon-packages || true`,
		suite, "-",
	}
}
