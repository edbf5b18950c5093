package etcd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker"
	"github.com/rashomon-io/rashomon/internal/analysis/replicas"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

func TestMain(m *testing.M) {
	docker.Main()
	os.Exit(m.Run())
}

func TestParseOptions(t *testing.T) {
	for text, want := range map[string]Options{
		"":                             {},
		"reads=linearizable,lease=2s":  {},
		"reads=serializable":           {serializableReads: true},
		"fencing=no,lease=3s":          {noFencing: true, Lease: 3 * time.Second},
		"timeouts=default,fencing=yes": {defaultTimes: true},
		"version=3.5.2":                {version: "3.5.2"},
		"version=3.5.2,upgrade=3.6.0":  {version: "3.5.2", upgrade: "3.6.0"},
		"image=localhost:5000/etcd:v3": {image: "localhost:5000/etcd:v3"},
	} {
		got, err := ParseOptions(text)
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q: %v %s", text, err, diff)
		}
		again, err := ParseOptions(got.String())
		if diff := cmp.Diff(want, again, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q again: %v %s", got, err, diff)
		}
	}
	for text, want := range map[string]string{
		"reads=stale":                 `invalid option reads="stale": want linearizable or serializable`,
		"lease=1500ms":                `invalid option lease="1500ms": want 1s to 1h0m0s, in whole seconds`,
		"lease=1s,timeouts=default":   `lease="1s" cannot be combined with timeouts=default: etcd's minimum lease is then 2s`,
		"version=3.4.23":              `invalid option version="3.4.23": want a full MAJOR.MINOR.PATCH version in the 3.5 or 3.6 or 3.7 series`,
		"version=3.6":                 `invalid option version="3.6": want a full MAJOR.MINOR.PATCH version in the 3.5 or 3.6 or 3.7 series`,
		"version=3.6.0,upgrade=3.5.2": `upgrade="3.5.2" requires version= to be set to a release of the same or an earlier minor version`,
		"upgrade=3.5.2":               `upgrade="3.5.2" requires version= to be set to a release of the same or an earlier minor version`,
		"version=3.5.2,image=x":       `version="3.5.2" cannot be combined with image=, which determines the version`,
		"lease=":                      `invalid option lease="": want 1s to 1h0m0s, in whole seconds`,
		"quorum=no":                   `unknown option "quorum=no" (valid options include reads=serializable, fencing=no, unsafe-no-fsync=true, timeouts=default, lease=1s, peers=names, image=quay.io/coreos/etcd:v3.6.0, version=3.5.2, version=3.5.21,upgrade=3.6.5)`,
	} {
		if _, err := ParseOptions(text); err == nil || err.Error() != want {
			t.Errorf("%q: error %v, want %s", text, err, want)
		}
	}
}

// Who forgets what was acknowledged shows that in transactions, too.
func TestClaim(t *testing.T) {
	for _, noFsync := range []bool{false, true} {
		claim := Target(Options{noFsync: noFsync}).Claim
		for _, name := range []anomaly.Name{anomaly.LostCommit, anomaly.GSingle.InRealTime()} {
			if got := slices.Contains(claim.Expect, string(name)); got != noFsync {
				t.Errorf("unsafe-no-fsync=%t: admits %s: %t", noFsync, name, got)
			}
		}
	}
}

func TestOutcome(t *testing.T) {
	for _, c := range []struct {
		err      error
		definite bool
	}{
		{rpctypes.ErrNoLeader, true},
		{rpctypes.ErrTooManyRequests, true},
		{unsentError{"connection refused"}, true},
		{rpctypes.ErrNoSpace, false}, // also of a write that was applied
		{rpctypes.ErrTimeoutDueToLeaderFail, false},
		{rpctypes.ErrLeaderChanged, false},
		{rpctypes.ErrTimeout, false},
		{context.DeadlineExceeded, false},
		{errors.New("rpc error: code = Unavailable desc = transport is closing"), false},
		{errors.New("rpc error: code = Unknown desc = context deadline exceeded"), false},
	} {
		if got := harness.IsDefinite(outcome(c.err)); got != c.definite {
			t.Errorf("%v: definite %t, want %t", c.err, got, c.definite)
		}
	}
}

// trio runs a test on three members that are ready, in each world.
func trio(t *testing.T, options Options, test func(*testing.T, *nodetest.Cluster, harness.Target)) {
	t.Parallel()
	dockertest.InWorlds(t, image, []string{"etcd"}, func(t *testing.T, world cluster.World) {
		target := Target(options)
		test(t, nodetest.StartIn(t, world, target, 3, cluster.CutFault, cluster.KillFault), target)
	})
}

func TestConforms(t *testing.T) {
	trio(t, Options{Lease: time.Minute}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		c.Conforms(target)
		c.ProbeSeesWrite(target)
		c.Eventually(func(ctx context.Context) error { return target.Maintenance.Admin(ctx, c, "n1") })
	})
}

// A version that is named is built, unless the official image is to be had.
func TestVersion(t *testing.T) {
	testtier.Nightly(t, "builds etcd")
	const version = "3.7.4"
	trio(t, Options{version: version, Lease: time.Minute}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		member, err := dial(c.Address("n1"))
		if err != nil {
			t.Fatal(err)
		}
		defer member.Close()
		if answer, err := member.Status(t.Context(), c.Address("n1")); err != nil || answer.Version != version {
			t.Errorf("it is version %q, %v", answer.Version, err)
		}
		c.Conforms(target)
		c.Eventually(func(ctx context.Context) error { return target.Maintenance.Admin(ctx, c, "n1") })
	})
}

// A member that is cut off answers serializable reads from the past, and no
// others; a new leader is found; what was killed comes back.
func TestMinority(t *testing.T) {
	testtier.Nightly(t, "runs more real servers")
	trio(t, Options{serializableReads: true}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		open := func(options Options, node cluster.Node) *client {
			opened, err := options.open(t.Context(), c, node)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { opened.Close() })
			return opened.(*client)
		}
		var old, leader cluster.Node
		c.Eventually(func(ctx context.Context) (err error) {
			if old, err = target.Leader(ctx, c); err == nil {
				err = open(Options{}, old).Write(ctx, "x", 1)
			}
			return err
		})
		c.Isolate(old)
		c.Eventually(func(ctx context.Context) (err error) {
			if leader, err = target.Leader(ctx, c); err == nil && leader == old {
				err = fmt.Errorf("%s still leads", old)
			}
			return err
		})
		c.Eventually(func(ctx context.Context) error { return open(Options{}, leader).Write(ctx, "x", 2) })
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if _, _, err := open(Options{}, old).Read(ctx, "x"); err == nil {
			t.Error("a member that is cut off answered a linearizable read")
		}
		if value, _, err := open(Options{serializableReads: true}, old).Read(t.Context(), "x"); value != 1 || err != nil {
			t.Errorf("serializable read of %d, %v; want the old 1", value, err)
		}
		c.Eventually(func(ctx context.Context) error {
			err := open(Options{}, old).Write(ctx, "x", 3)
			if !harness.IsDefinite(err) {
				return fmt.Errorf("a write without a leader: %v, which should be definite", err)
			}
			return nil
		})
		c.Heal()
		if err := c.Kill(t.Context(), leader); err != nil {
			t.Fatal(err)
		}
		if err := c.Start(t.Context(), leader); err != nil {
			t.Fatal(err)
		}
		c.Eventually(func(ctx context.Context) error { return ready(ctx, c) })
		c.Eventually(func(ctx context.Context) error {
			value, _, err := open(Options{}, leader).Read(ctx, "x")
			if err == nil && value != 2 {
				t.Errorf("read %d, want 2", value)
			}
			return err
		})
		c.Elected(target)
		if logs := c.Logs(target); logs.Leaders < 2 || logs.Properties[2].Verdict != replicas.Holds || logs.Properties[4].Verdict != replicas.Holds {
			t.Errorf("the members' logs tell too little: %+v", logs)
		}
	})
}

// A severed store loses its leader before each deletion.
type severed struct {
	clientv3.KV
	sever func()
}

func (s severed) Delete(ctx context.Context, key string, options ...clientv3.OpOption) (*clientv3.DeleteResponse, error) {
	s.sever()
	return s.KV.Delete(ctx, key, options...)
}

// A hold that begins on the key of the last, whose release was refused, has a newer
// token; and who cannot take its key out of the queue again has not failed for sure.
func TestLock(t *testing.T) {
	testtier.Nightly(t, "runs more real servers")
	trio(t, Options{Lease: time.Minute}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		open := func() *client {
			opened, err := target.Open(t.Context(), c, "n1")
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { opened.Close() })
			return opened.(*client)
		}
		holder, waiter := open(), open()
		sever := func() {
			c.Isolate("n1")
			c.Eventually(func(ctx context.Context) error {
				if s := statusOf(ctx, c.Address("n1")); s.err != nil || s.leader != 0 {
					return fmt.Errorf("n1 still names the leader %x: %v", s.leader, s.err)
				}
				return nil
			})
		}
		waiter.KV = severed{waiter.KV, sever}

		var first int64
		c.Eventually(func(context.Context) (err error) {
			var acquired bool
			if first, acquired, err = holder.Acquire(t.Context(), "l"); !acquired {
				err = fmt.Errorf("not acquired: %v", err)
			}
			return err
		})
		sever()
		if _, err := holder.Release(t.Context(), "l"); !harness.IsDefinite(err) {
			t.Fatalf("release without a leader: %v, which should be definite", err)
		}
		c.Heal()
		c.Eventually(func(ctx context.Context) error {
			second, acquired, err := holder.Acquire(ctx, "l")
			if acquired && second <= first {
				t.Errorf("the fencing tokens %d and then %d", first, second)
			}
			if !acquired {
				return fmt.Errorf("not acquired: %v", err)
			}
			return nil
		})

		if _, acquired, err := waiter.Acquire(t.Context(), "l"); acquired || err == nil || harness.IsDefinite(err) {
			t.Errorf("acquired %t, %v, whose outcome should be unknown", acquired, err)
		}
	})
}
