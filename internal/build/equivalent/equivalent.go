// Package equivalent has the recipes and the names of the local images that stand in for official ones. It needs no Docker
// client. Package targets/images builds them.
package equivalent

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
)

// StopSignalLabel takes the place of STOPSIGNAL, which older engines refuse in an import.
const StopSignalLabel = "io.rashomon.stop-signal"

// A Recipe says how to make the equivalent of an image.
type Recipe struct {
	Image        string
	Packages     []string // Debian's, whose versions each run records
	Tools        []string // further packages, for users' scripts and health checks
	Setup        []string // shell commands, run in the directory of the unpacked files
	Command      []string
	Instructions []string // of a Dockerfile
}

// List returns all recipes.
func List() []Recipe {
	return []Recipe{
		{
			Image:        "redis:7",
			Packages:     []string{"redis-server", "redis-sentinel", "redis-tools"},
			Tools:        []string{"bash", "sed"},
			Setup:        redisSetup,
			Command:      []string{"redis-server"},
			Instructions: []string{`ENTRYPOINT ["` + entrypoint + `"]`, "WORKDIR /data", "EXPOSE 6379"},
		},
		{
			Image:        "quay.io/coreos/etcd:v3.5.21",
			Packages:     []string{"etcd-server", "etcd-client"},
			Command:      []string{"etcd"},
			Instructions: []string{"EXPOSE 2379", "EXPOSE 2380"},
		},
		{
			Image:    "eclipse-temurin:17-jre",
			Packages: []string{"openjdk-17-jre-headless", "default-jre-headless"},
			// default-java is default-jre-headless's symbolic link to the runtime
			// of whatever architecture.
			Instructions: []string{
				"ENV JAVA_HOME=/usr/lib/jvm/default-java",
				"ENV PATH=/usr/lib/jvm/default-java/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
			},
		},
		{
			// The command is the caller's: Debian has no program that starts it.
			Image:    "zookeeper:3.8",
			Packages: []string{"libzookeeper-java", "liblog4j1.2-java", "openjdk-17-jre-headless", "default-jre-headless"},
			Instructions: []string{
				"ENV PATH=/usr/lib/jvm/default-java/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				"EXPOSE 2181", "EXPOSE 2888", "EXPOSE 3888",
			},
		},
		{
			Image:    "rabbitmq:3.10",
			Packages: []string{"rabbitmq-server"},
			Command:  []string{"rabbitmq-server"},
			Instructions: []string{
				"ENV PATH=/usr/lib/rabbitmq/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				"EXPOSE 5672",
			},
		},
		{
			// util-linux has setpriv, as the server refuses to be root.
			Image:    "postgres:15",
			Packages: []string{"postgresql-15", "util-linux"},
			Tools:    []string{"bash", "sed", "gzip", "zstd"},
			Setup:    postgresSetup,
			Instructions: []string{
				`ENTRYPOINT ["` + entrypoint + `"]`, `CMD ["postgres"]`, "ENV PGDATA=/var/lib/postgresql/data",
				"ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				"EXPOSE 5432", "LABEL " + StopSignalLabel + "=SIGINT",
			},
		},
		{
			// Patroni with etcd and PostgreSQL.
			Image:    "ghcr.io/zalando/spilo-15:3.0-p1",
			Packages: []string{"patroni", "etcd-server", "postgresql-15", "util-linux"},
			Instructions: []string{
				"ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
				"EXPOSE 5432",
			},
		},
		{
			Image:        "mariadb:10.11",
			Packages:     []string{"mariadb-server-core", "galera-4"},
			Instructions: []string{"EXPOSE 3306"},
		},
		{
			// OpenLDAP has no official image. This one has Debian's paths. Callers run slapd in place of its entrypoint.
			// It has OpenLDAP 2.4.57, whereas the equivalent, which is the one that was tested, has 2.5.13.
			Image:        "osixia/openldap:1.5.0",
			Packages:     []string{"slapd"},
			Instructions: []string{"EXPOSE 389"},
		},
	}
}

// Local returns the reference of the local equivalent. It changes when anything
// that the image is made of does, so an outdated one is never used.
func (r Recipe) Local() string {
	recipe := fmt.Sprintf("%q", slices.Concat(r.Arguments(""), r.Changes()))
	name, _, _ := strings.Cut(path.Base(r.Image), ":")
	return fmt.Sprintf("rashomon/%s:local-%.4x", name, sha256.Sum256([]byte(recipe)))
}

// Of returns the reference of an official image's local equivalent, or
// nothing if none is known. That it has been built is not said.
func Of(image string) string {
	for _, r := range List() {
		if r.Image == image {
			return r.Local()
		}
	}
	return ""
}

// Changes returns the image's configuration as Dockerfile instructions.
func (r Recipe) Changes() []string {
	changes := slices.Concat([]string{"LABEL io.rashomon.image=1"}, r.Instructions)
	if len(r.Command) > 0 {
		command, _ := json.Marshal(r.Command) // strings always marshal
		changes = append(changes, "CMD "+string(command))
	}
	return changes
}

const suite = "bookworm" // of Debian: its stable release 12, with updates and security

// Arguments returns mmdebstrap's.
func (r Recipe) Arguments(architecture string) []string {
	// base-files brings /tmp and the like; dash is the shell. Testcontainers looks for a listening port with awk and grep.
	packages := slices.Concat([]string{"base-files", "dash", "coreutils", "mawk", "grep"}, r.Packages, r.Tools)
	arguments := []string{
		"--variant=extract",
		"--architectures=" + architecture,
		"--include=" + strings.Join(packages, ","),
		// The docker world records these versions in each run.
		`--extract-hook=for name in ` + strings.Join(r.Packages, " ") + `; do dpkg-deb --show "$1"/var/cache/apt/archives/"$name"_*.deb; done >"$1"/etc/rashomon-packages || true`,
		// The package's own script, which would make this link, is not run.
		`--extract-hook=ln -sf mawk "$1"/usr/bin/awk`,
	}
	if len(r.Setup) > 0 {
		arguments = append(arguments, `--extract-hook=set -e; cd "$1"; `+strings.Join(r.Setup, "\n"))
	}
	return append(arguments, suite, "-")
}
