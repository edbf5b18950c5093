// Package slim describes the small programs that replace the rashomon command where that would have to be
// compiled again: as a worker of the simulation, and as a built-in node in a container.
//
// They are builds of one main package. The tag rashomon_slim leaves out the Docker client, the netns
// world and every [Part]. A part's own tag puts it back. A build without tags lacks nothing.
package slim

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// Package is the main package.
const Package = rebuild.Module + "/targets/internal/slimworker"

// A Part is the build tag of code that only some trials need.
type Part string

// The parts.
const (
	Agent     Part = "rashomon_agent"   // what runs beside a node in a container
	Files     Part = "rashomon_files"   // target files
	Compose   Part = "rashomon_compose" // their key "compose"
	Redis     Part = "rashomon_redis"   // the target, and the steps of target files
	SQL       Part = "rashomon_sql"     // the targets, and the steps of target files
	Protocols Part = "rashomon_protocols"
	RaftRedis Part = "rashomon_raftredis"
	Etcd      Part = "rashomon_etcd"
	NATS      Part = "rashomon_nats"
	RabbitMQ  Part = "rashomon_rabbitmq"
	ZooKeeper Part = "rashomon_zookeeper"
)

// OfTarget has the part of each built-in target.
var OfTarget = map[string]Part{
	"raft": Protocols, "async": Protocols, "lww": Protocols, "paxos": Protocols, "2pc": Protocols, "3pc": Protocols,
	"redis": Redis, "raft-redis": RaftRedis, "postgres": SQL, "mariadb": SQL,
	"etcd": Etcd, "nats": NATS, "rabbitmq": RabbitMQ, "zookeeper": ZooKeeper,
}

// OfKey has the keys of target files that need a part in addition to [Files].
var OfKey = map[string]Part{"compose": Compose, "redis": Redis, "database": SQL}

// Missing returns the error of a worker that lacks the part.
func (p Part) Missing() error {
	return fmt.Errorf("this worker was built without the tag %s; if the target file has changed, run the command again", p)
}

// Replaces reports whether the running program is the rashomon command. Any other may have code of its own.
func Replaces() bool {
	info, known := debug.ReadBuildInfo()
	return known && info.Path == rebuild.Command
}

// Tags returns the value of -tags for a program with these parts.
func Tags(parts ...Part) string {
	tags := []string{"rashomon_slim"}
	for _, part := range parts {
		tags = append(tags, string(part))
	}
	slices.Sort(tags)
	return strings.Join(slices.Compact(tags), ",")
}

// Build builds [Package] with a result of [Tags], like [rebuild.Program.Build]. It keeps the running program's
// tags, and its variables such as GOEXPERIMENT.
func Build(ctx context.Context, tags string, kind rebuild.Kind, progress func(string)) (string, error) {
	root, err := rebuild.Sources(ctx)
	if err != nil {
		return "", err
	}
	var env []string
	if info, known := debug.ReadBuildInfo(); known {
		for _, s := range info.Settings {
			switch {
			case s.Key == "-tags":
				tags += "," + s.Value
			case strings.HasPrefix(s.Key, "GO") && s.Key != "GOOS" && s.Key != "GOARCH":
				env = append(env, s.Key+"="+s.Value)
			}
		}
	}
	kind.Env = slices.Concat(env, kind.Env)
	kind.Flags = append(slices.Clip(kind.Flags), "-tags="+tags)
	return rebuild.Program{Path: Package, In: root}.Build(ctx, kind, progress)
}
