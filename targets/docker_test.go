package targets_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// inContainers skips the test, with the reason, where the docker world cannot
// inject these faults.
func inContainers(t *testing.T, faults ...cluster.Fault) cluster.World {
	t.Helper()
	testtier.RealTime(t, "builds the command for containers")
	world := docker.World()
	for _, fault := range append(faults, cluster.KillFault) {
		if err := world.Supports(t.Context(), fault); err != nil {
			testtier.Missing(t, "world docker, fault ", fault, ": ", err)
		}
	}
	return world
}

// Raft is sound under all faults at once. Reads under a lease are sound under all but clock
// faults, which TestCaughtByScript shows to break them.
func TestInContainers(t *testing.T) {
	t.Parallel()
	world := inContainers(t, cluster.ClockFault, cluster.LossFault)
	for target, faults := range map[string]string{
		"raft":             "all,overlap",
		"raft:reads=lease": "partition,kill,pause,latency,loss,flaky,slow,overlap",
	} {
		t.Run(target, func(t *testing.T) {
			if target != "raft" {
				testtier.Nightly(t, "is a second trial of these faults in containers")
			}
			t.Parallel()
			nodetest.WantAsClaimed(t, trySound(t, world, target, faults, workloads.Register{}))
		})
	}
}

// Redis acknowledges before it replicates, and loses what it acknowledged.
func TestRedisLosesCommits(t *testing.T) {
	t.Parallel()
	dockertest.InWorlds(t, "redis:7", programs["redis"], func(t *testing.T, world cluster.World) {
		result := deposedPrimary.run(t, world, "redis")
		nodetest.WantAnomaly(t, result, anomaly.LostCommit)
		nodetest.WantAsClaimed(t, result)
	})
}

// programs are what systems need as processes.
var programs = map[string][]string{
	"redis": {"redis-server", "redis-cli"}, "etcd": {"etcd"}, "zookeeper": {"java", "/usr/share/java/zookeeper.jar"},
}

// What etcd and ZooKeeper say of themselves: a follower's own state is old, and a
// lock outlives its holder's lease, or session, nowhere but in the holder's mind.
func TestFollowersAreBehind(t *testing.T) {
	testtier.Nightly(t, "repeats with real servers what simulated ones show")
	t.Parallel()
	for _, c := range []struct {
		name, options string
		scenario      forced
		anomaly       anomaly.Name
	}{
		{"etcd", "reads=serializable", isolatedFollower(true), anomaly.StaleRead},
		{"zookeeper", "reads=plain,timeouts=default", isolatedFollower(true), anomaly.StaleRead},
		{"etcd", "lease=1s", isolatedLockHolder, anomaly.HeldTwice},
		{"zookeeper", "session=1s", isolatedLockHolder, anomaly.HeldTwice},
	} {
		t.Run(c.name+" "+c.options, func(t *testing.T) {
			t.Parallel()
			world := processes
			if c.name == "zookeeper" { // whose processes hold elections past the links
				world = dockertest.Containers(t, "zookeeper:3.8")
			} else {
				nodetest.Installed(t, programs[c.name])
			}
			result := c.scenario.run(t, world, c.name+":"+c.options)
			if lock := result.Lock; lock != nil && lock.Corrupted > 0 {
				t.Errorf("%d uses that no fence kept apart", lock.Corrupted)
			}
			nodetest.WantAnomaly(t, result, c.anomaly)
			nodetest.WantAsClaimed(t, result)
		})
	}
}
