package paxos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/node/env"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestMain(m *testing.M) { nodetest.Main(m, Node) }

// What an acceptor has said it stands by, also after it was killed, and after its log was
// replaced by its summary.
func TestAcceptor(t *testing.T) {
	disk := env.OfProcess(cluster.Place{Data: t.TempDir()}).Disk
	var a *acceptor
	restart := func() {
		opened, err := openAcceptor(disk, "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { opened.log.Close() })
		a = opened
	}
	restart()
	for _, test := range []struct{ request, want string }{
		{"prepare x 5", "promised 0 {}"},
		{"prepare x 5", "higher 5"}, // a ballot is promised once
		{"prepare x 4", "higher 5"},
		{"accept x 4 4 {}", "higher 5"},
		{"restart", ""},
		{"accept x 4 4 {}", "higher 5"},
		{`accept x 5 5 {"x":1}`, "accepted"},
		{`accept x 5 5 {"x":1}`, "accepted"}, // sent twice
		{"prepare y 1", "promised 0 {}"},
		{"prepare x 7", `promised 5 {"x":1}`},
		{`accept x 8 13 {"x":2}`, "accepted"}, // it need not have promised it
		{"restart", ""},
		{"prepare x 13", "higher 13"}, // promised together with accepting
		{"summary", ""},
		{"restart", ""},
		{"prepare x 13", "higher 13"},
		{"prepare x 14", `promised 8 {"x":2}`},
		{"prepare y 1", "higher 1"},

		{"prepare x", "refused prepare takes 2 words"},
		{"prepare x 20 {}", "refused prepare takes 2 words"},
		{"accept x 20 20", "refused accept takes 4 words"},
		{"accept x 20 z {}", `refused strconv.ParseInt: parsing "z": invalid syntax`},
		{"prepare x 15", `promised 8 {"x":2}`},
	} {
		switch test.request {
		case "restart":
			restart()
		case "summary":
			if err := a.log.Replace(a.summary); err != nil {
				t.Fatal(err)
			}
		default:
			if got := a.answer(strings.Fields(test.request)); got != test.want {
				t.Errorf("%s: %s, want %s", test.request, got, test.want)
			}
		}
	}
}

// A large log is replaced while it is used, however often the node starts.
func TestAcceptorsLogIsBounded(t *testing.T) {
	data := t.TempDir()
	large := strings.Repeat("x", maxLog/4)
	var a *acceptor
	for i := range 6 {
		if i%3 == 0 {
			var err error
			if a, err = openAcceptor(env.OfProcess(cluster.Place{Data: data}).Disk, ""); err != nil {
				t.Fatal(err)
			}
			defer a.log.Close()
		}
		if reply := a.answer([]string{"accept", "x", "1", "1", large}); reply != "accepted" {
			t.Fatal(reply)
		}
	}
	if votes, err := os.Stat(filepath.Join(data, "votes")); err != nil || votes.Size() > maxLog {
		t.Errorf("the log has %d bytes, %v", votes.Size(), err)
	}
}

// Nodes propose ballots of their own, each above all that they have heard of.
func TestBallots(t *testing.T) {
	nodes := cluster.Names(3)
	for ballot := range int64(20) {
		var next []int64
		for _, node := range nodes {
			p := proposer{self: node, nodes: nodes}
			next = append(next, p.after(ballot))
		}
		if slices.Sort(next); next[0] <= ballot || len(slices.Compact(next)) < len(nodes) {
			t.Errorf("after %d: %v", ballot, next)
		}
	}
}

func TestOptions(t *testing.T) {
	for _, text := range []string{"", "proposers=2,backoff=none,leader=yes,bug=own-value"} {
		options, err := ParseOptions(text)
		if err != nil || options.String() != text {
			t.Errorf("%q becomes %q, %v", text, options, err)
		}
	}
}

// All workloads are served, by each node of a cluster.
func TestConforms(t *testing.T) {
	t.Parallel()
	for _, options := range []Options{{}, {proposers: 2, Leader: true}} {
		t.Run(options.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				target := Target(options)
				c := nodetest.StartIn(t, sim.World(), target, 3)
				c.Conforms(target)
				if !options.Leader {
					return
				}
				c.Eventually(func(ctx context.Context) error {
					if leader, err := leader(ctx, c); leader != "n2" || err != nil {
						return fmt.Errorf("%q leads, %v", leader, err)
					}
					return nil
				})
			})
		})
	}
}

// Among real processes, all is well, and OwnValue is caught without any fault.
func TestTrial(t *testing.T) {
	testtier.RealTime(t, "runs trials among processes")
	t.Parallel()
	for bug, want := range map[Bug]checker.Verdict{"": checker.Valid, ownValue: checker.Invalid} {
		t.Run(string(bug), func(t *testing.T) {
			t.Parallel()
			_, result := nodetest.Run(t, harness.Trial{
				Target: Target(Options{bug: bug}), World: process.World(), Workload: workloads.Register{}, Nodes: 3, Timeout: 5 * time.Second,
				Quiet: 300 * time.Millisecond, Operations: 500, Duration: time.Minute, Recovery: 300 * time.Millisecond,
			})
			if result.Verdict != want {
				t.Errorf("%s %s, want %s: %v", result.Verdict, result.Reason, want, result.Violations)
			}
		})
	}
}
