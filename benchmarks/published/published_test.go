package published

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

// tunedSeeds is the number of trials with the timing that suits a finding.
const tunedSeeds = 2

// A finding is a published bug or weakness, and the arguments of "rashomon run" that show it.
type finding struct {
	name, system, description string
	symptom                   string // matches the name of an anomaly
	environment               []string
	args                      string
	timing                    string // left out for the trial with default timing
	scripted                  bool   // whether timing has a schedule, without which there is nothing to try
}

const (
	patroniArgs   = " --nodes 3 --workload list-append --nemesis partition:leader --concurrency 6"
	patroniTiming = "--interval 24s --warmup 2s --duration 20s --recovery 5s --rate 60 --timeout 4s"
	lostCommits   = `lost commit|incompatible order`
)

var findings = []finding{
	{
		name: "etcd-divergence", system: "etcd 3.5.2", symptom: `duplicate id`, environment: []string{"ETCD_BACKEND_BATCH_INTERVAL=1ms"},
		description: "[Members diverge after a crash](https://github.com/etcd-io/etcd/blob/main/Documentation/postmortems/v3.5-data-inconsistency.md)",
		args:        "etcd:version=3.5.2 --nodes 3 --workload unique-ids --nemesis kill:follower --concurrency 60",
		timing:      "--interval 700ms --rate -1 --timeout 1s --duration 45s",
	},
	{
		name: "etcd-stale", system: "etcd 3.5.27", symptom: `stale read`, scripted: true,
		description: "[Stale linearizable reads](https://github.com/etcd-io/etcd/issues/20418)",
		args:        "etcd:version=3.5.27 --nodes 3 --concurrency 60",
		timing:      "--replay ../../docs/schedules/etcd-late-acks.jsonl --timeout 4s --duration 54s",
	},
	{
		name: "etcd-lock", system: "etcd 3.4.23", symptom: `lock held twice`,
		description: "[Locks do not guarantee mutual exclusion](https://github.com/etcd-io/etcd/issues/11457)",
		args:        "etcd:fencing=no,lease=1s --workload lock --nemesis partition:follower",
		timing:      "--interval 4s --timeout 1s",
	},
	{
		// Only the stream that was created last disappears, and the target creates that of kv last.
		name: "nats-stream", system: "NATS 2.10.22", symptom: `no recovery`,
		description: "[A stream disappears after crashes](https://github.com/nats-io/nats-server/issues/6888)",
		args:        "nats:version=2.10.22,sync_interval=always --nodes 3 --workload kv --nemesis kill:all",
		timing:      "--interval 3s --warmup 1s --duration 3s --timeout 1s --rate 200 --recovery 15s",
	},
	{
		name: "nats-power", system: "NATS 2.12.1", symptom: `lost commit|offset reused`,
		description: "[A power loss loses acknowledged messages](https://github.com/nats-io/nats-server/issues/7564)",
		args:        "nats:version=2.12.1 --nodes 3 --workload log --nemesis powerloss:all",
		timing:      "--interval 10s --warmup 5s --duration 8s --timeout 2s --rate 100 --recovery 10s",
	},
	{
		name: "redis-everysec", system: "Redis 7.0.15", symptom: `lost commit`,
		description: "[`everysec` loses about a second of writes](https://redis.io/docs/latest/operate/oss_and_stack/management/persistence/)",
		args:        "redis:appendfsync=everysec --nodes 3 --workload set --nemesis powerloss:all:unsynced",
		timing:      "--interval 5s --duration 10s --timeout 1s",
	},
	{
		name: "zookeeper-nosync", system: "ZooKeeper 3.8.0", symptom: `lost commit`,
		description: "[`forceSync=no` loses acknowledged writes](https://zookeeper.apache.org/doc/r3.8.0/zookeeperAdmin.html)",
		args:        "zookeeper:forceSync=no --world docker --nodes 3 --workload set --nemesis powerloss:all:unsynced",
		timing:      "--interval 5s --duration 5s --recovery 30s --timeout 1s",
	},
	{
		name: "rabbitmq-mirrors", system: "RabbitMQ 3.10.8", symptom: `lost commit`,
		description: "[Mirrored queues lose messages in a partition](https://aphyr.com/posts/315-call-me-maybe-rabbitmq)",
		args:        "rabbitmq:cluster_partition_handling=autoheal --world docker --nodes 3 --workload queue --nemesis partition:one",
		timing:      "--interval 8s --duration 8s --timeout 1s --rate 100 --recovery 10s",
	},
	{
		name: "mariadb-update", system: "MariaDB 10.11", symptom: `lost update`,
		description: "[Repeatable read loses updates](https://jepsen.io/analyses/mysql-8.0.34), as published for MySQL",
		args:        "mariadb --nodes 1 --workload list-append --nemesis none",
		timing:      "--duration 5s --timeout 1s",
	},
	{
		name: "galera-update", system: "Galera 26.4", symptom: `lost update`,
		description: "[Lost updates without any fault](https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2), as published for MariaDB 12.1.2; reproduced on 10.11",
		args:        "mariadb:replication=galera --nodes 3 --workload list-append --nemesis none",
		timing:      "--duration 5s --timeout 1s",
	},
	{
		name: "postgres-skew", system: "PostgreSQL 15", symptom: `G2-item`,
		description: "[Repeatable read allows write skew](https://www.postgresql.org/docs/15/transaction-iso.html)",
		args:        "postgres:isolation=repeatable-read --nodes 1 --workload write-skew --nemesis none --concurrency 12",
		timing:      "--duration 5s --timeout 4s",
	},
	{
		name: "postgres-fork", system: "PostgreSQL 15", symptom: `G-nonadjacent`,
		description: "[Long fork on standbys](https://jepsen.io/analyses/amazon-rds-for-postgresql-17.4)",
		args:        "postgres:isolation=repeatable-read,reads=standby,synchronous=yes --nodes 3 --workload long-fork --nemesis none --concurrency 30",
		timing:      "--rate -1 --duration 5s --timeout 4s",
	},
	{
		name: "patroni-async", system: "Patroni 3.0.2", symptom: lostCommits, timing: patroniTiming,
		description: "[An asynchronous failover loses commits](https://patroni.readthedocs.io/en/latest/replication_modes.html#asynchronous-mode-durability)",
		args:        "postgres:isolation=serializable,failover=patroni" + patroniArgs,
	},
	{
		name: "patroni-sync", system: "Patroni 3.0.2", symptom: lostCommits, timing: patroniTiming,
		description: "[A former primary takes over again](https://github.com/patroni/patroni/issues/2676) in `synchronous_mode`",
		args:        "postgres:isolation=serializable,failover=patroni,synchronous=yes" + patroniArgs,
	},
}

// BenchmarkPublished prints a table of how often each finding appears. It logs each command.
func BenchmarkPublished(b *testing.B) {
	command := filepath.Join(b.TempDir(), "rashomon")
	if output, err := exec.CommandContext(b.Context(), "go", "build", "-o", command, "../../cmd/rashomon").CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, output)
	}
	rows := []string{"| Name | System | Published finding | Tuned | Default timing |", "|---|---|---|---|---|"}
	for _, f := range findings {
		b.Run(f.name, func(b *testing.B) {
			tuned, untuned := 0, "not found"
			for seed := 1; seed <= tunedSeeds; seed++ {
				if f.appears(b, command, fmt.Sprintf("%s %s --seed %d", f.args, f.timing, seed)) {
					tuned++
				}
			}
			if f.scripted {
				untuned = "needs its schedule"
			} else if f.appears(b, command, f.args+" --seed 1") {
				untuned = "found"
			}
			b.ReportMetric(float64(tuned), "found")
			rows = append(rows, fmt.Sprintf("| `%s` | %s | %s | %d of %d | %s |", f.name, f.system, f.description, tuned, tunedSeeds, untuned))
		})
	}
	fmt.Println(strings.Join(rows, "\n"))
}

// appears runs one trial, and reports whether it has the symptom.
func (f finding) appears(b *testing.B, command, args string) bool {
	dir := b.TempDir()
	run := exec.CommandContext(b.Context(), command, append([]string{"run", "--dir", dir}, strings.Fields(args)...)...)
	run.Env = append(os.Environ(), f.environment...)
	output, _ := run.CombinedOutput() // The result has the verdict.
	var result checker.Result
	if text, err := os.ReadFile(filepath.Join(dir, history.ResultFile)); err != nil || json.Unmarshal(text, &result) != nil {
		b.Fatalf("rashomon run %s has no result:\n%s", args, output)
	}
	var names []string
	for _, violation := range result.Violations {
		names = append(names, string(violation.Anomaly))
	}
	slices.Sort(names)
	names = slices.Compact(names)
	b.Logf("rashomon run %s: %s %q", args, result.Verdict, names)
	return slices.ContainsFunc(names, regexp.MustCompile("^("+f.symptom+")$").MatchString)
}
