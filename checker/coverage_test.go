package checker

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// An anomaly that the claim admits says nothing about faults that missed the system.
func TestUnreachableFaultsAndViolations(t *testing.T) {
	for want, expect := range map[Conformance][]string{Undecided: {"stale read", "lost commit"}, NotAsClaimed: nil} {
		run := script.Parse(t, served()+"p1 n2 read x -> 1 [60,61] ok\n p1 n2 read x -> 12 [310,311] ok\n partition n1 from 100 to 200\n recovery at 201\n final at 300\n done at 400\n")
		run.Manifest.Version, run.Manifest.Nemesis, run.Manifest.Claim.Expect = history.Version, "partition", expect
		run.Events = append(run.Events, history.Event{Time: 400 * time.Second, Type: history.Coverage, Activity: &history.Activity{Bypass: "n1>n2"}})
		result := Check(t.Context(), run, Register, Options{})
		if said := result.Vacuous + strings.Join(result.Notes, ""); result.Verdict != Invalid || result.AsClaimed != want || !strings.Contains(said, "could not reach") {
			t.Errorf("%s with %q, want %s", result.Judgement(), said, want)
		}
	}
}

func TestCoverageOfRecordedActivity(t *testing.T) {
	type tally = map[history.Counter]int64
	busy := tally{history.Packets: 900, history.DiskWrites: 50, history.DiskSyncs: 50}
	simulatedFile := history.Manifest{File: "a.yaml", World: "sim", Virtual: true}
	simulatedSystem := history.Manifest{OfSystem: true, World: "sim", Virtual: true}
	const all = "partition,kill,pause,latency,loss,flaky,slow,clock,powerloss,slowdisk"
	for _, test := range []struct {
		name, family string
		manifest     history.Manifest
		total        *history.Activity // nil: a run of an earlier release
		reach        counts.Reach
		vacuous      string
	}{
		{"earlier release", "powerloss", history.Manifest{}, nil, "", ""},
		{"nothing is observable", "partition", history.Manifest{}, &history.Activity{}, counts.Unobservable, ""},
		{"clocks are not observable", "clock", history.Manifest{}, &history.Activity{Counts: busy}, counts.Unobservable, ""},
		{"some traffic bypasses the links", "partition", history.Manifest{File: "a.yaml"},
			&history.Activity{Counts: busy, Bypass: "n2>n1", BypassAddress: "127.0.0.1:9"}, counts.Unreachable, "n2 connected to n1 directly at 127.0.0.1:9, bypassing fault injection. Make nodes dial and advertise only {{.Peers"},
		{"a bypass under all", "partition", history.Manifest{Nemesis: all}, &history.Activity{Counts: busy, Bypass: "n2>n1"}, counts.Unreachable, "Place.Peers"},
		{"a bypass without network faults", "powerloss", history.Manifest{}, &history.Activity{Counts: busy, Bypass: "n2>n1"}, counts.Reached, ""},
		{"data elsewhere", "powerloss", history.Manifest{File: "a.yaml", World: "process"},
			&history.Activity{Counts: tally{history.DiskWrites: 0}}, counts.Unreachable, "saw no writes. Make the program store its data in {{.Data}}"},
		{"a simulated file's data elsewhere", "powerloss", simulatedFile,
			&history.Activity{Counts: tally{history.DiskWrites: 0}}, counts.Unreachable, "Make the program store its data in {{.Data}}"},
		{"a simulated file's unused links", "partition", simulatedFile,
			&history.Activity{Counts: tally{history.Packets: 0}}, counts.Unreachable, "at {{.Peers.NODE}}, or remove network faults"},
		{"a simulated file's unused clocks", "clock", simulatedFile,
			&history.Activity{Counts: tally{history.ClockReads: 0}}, counts.Unreachable, "its clock. Remove clock"},
		{"a simulated Go target's data elsewhere", "powerloss", history.Manifest{World: "sim", Virtual: true},
			&history.Activity{Counts: tally{history.DiskWrites: 0}}, counts.Unreachable, "Store data in Place.Data"},
		{"a System's unused links", "partition", simulatedSystem,
			&history.Activity{Counts: tally{history.Packets: 0}}, counts.Unreachable, "in Node.Peers, or set System.Faults"},
		{"a System's bypass", "partition", history.Manifest{OfSystem: true, World: "process"},
			&history.Activity{Counts: busy, Bypass: "n2>n1"}, counts.Unreachable, "in Node.Peers, or give each node its own address (System.World"},
		{"a System's unused clocks", "clock", simulatedSystem,
			&history.Activity{Counts: tally{history.ClockReads: 0}}, counts.Unreachable, "its clock. Remove clock from System.Faults."},
		{"a System's data elsewhere", "powerloss", simulatedSystem,
			&history.Activity{Counts: tally{history.DiskWrites: 0}}, counts.Unreachable, "Store data in files under Node.Data"},
		{"a System's data outside a volume", "powerloss", history.Manifest{OfSystem: true, World: "docker"},
			&history.Activity{Counts: tally{history.DiskWrites: 0}}, counts.Unreachable, "Node.Data, or mount a volume"},
		{"only logs", "powerloss", history.Manifest{File: "a.yaml", World: "docker"},
			&history.Activity{Counts: busy, NoData: true, OtherFiles: []string{"a.log"}}, counts.Unreachable, "except to a.log. Name the data directory in the target file, as in data:"},
		{"a directory out of reach", "powerloss", history.Manifest{World: "process"},
			&history.Activity{Counts: busy, Outside: []string{"/var/lib/a"}}, counts.Unreachable, "process world cannot put /var/lib/a on the faulted disk"},
		{"a script", "powerloss", history.Manifest{Nemesis: "upgrade at 1s for 2s, powerloss at 5s", World: "docker"},
			&history.Activity{Counts: tally{history.DiskWrites: 0}}, counts.Unreachable, "Program.DataDirs"},
		{"a shrunk run that writes nothing", "powerloss", history.Manifest{Nemesis: "replay", Replayed: true},
			&history.Activity{Counts: tally{history.DiskWrites: 0}}, counts.Unreachable, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			run := script.Parse(t, served()+"p1 n2 read x -> 12 [310,311] ok\n partition n1 from 100 to 200\n recovery at 201\n final at 300\n done at 400\n")
			test.manifest.Version, test.manifest.Nodes = history.Version, run.Manifest.Nodes
			run.Manifest = test.manifest
			if run.Manifest.Nemesis == "" {
				run.Manifest.Nemesis = test.family
			}
			for i, e := range run.Events {
				if e.Family != "" && test.family != e.Family {
					run.Events[i].Family, run.Events[i].Links = test.family, nil
				}
			}
			run.Events = slices.Insert(run.Events, 0, history.Event{Time: 99 * time.Second, Type: history.Inject, Fault: 99, Family: "upgrade", Nodes: []string{"n3"}})
			if test.total != nil {
				run.Events = append(run.Events, history.Event{Time: 400 * time.Second, Type: history.Coverage, Activity: test.total})
			}
			result := Check(t.Context(), run, Register, Options{})
			if !strings.Contains(result.Vacuous, test.vacuous) || (result.AsClaimed == AsClaimed) != (test.vacuous == "") {
				t.Errorf("%s: %s; want vacuous to contain %q", result.Judgement(), result.Why(), test.vacuous)
			}
			var reach counts.Reach
			if len(result.Coverage) > 0 {
				reach = result.Coverage[0].Reach
			}
			if reach != test.reach {
				t.Errorf("coverage %+v, want %q", result.Coverage, test.reach)
			}
		})
	}
}

// A node whose clock could not be set makes the run vacuous, unless only "all" or "if-supported" asked for clock faults.
func TestRefusedClock(t *testing.T) {
	const all = "partition,kill,pause,latency,loss,flaky,slow,clock,powerloss,slowdisk"
	for _, kind := range []history.EventType{history.Skip, history.Trouble} {
		for nemesis, vacuous := range map[string]bool{"partition,clock": true, all: false, "partition,clock:if-supported": false, "partition,clock:jump,clock:if-supported": true} {
			run := script.Parse(t, served()+"p1 n2 read x -> 12 [310,311] ok\n partition n1 from 100 to 200\n recovery at 201\n final at 300\n done at 400\n")
			run.Manifest.Version, run.Manifest.Nemesis = history.Version, nemesis
			run.Events = append(run.Events,
				history.Event{Time: 400 * time.Second, Type: kind, Fault: 9, Family: "clock", Shape: "one", Reason: "n1 is a 32-bit program: unsupported operation"},
				history.Event{Time: 400 * time.Second, Type: history.Coverage})
			result := Check(t.Context(), run, Register, Options{})
			warned := strings.Contains(strings.Join(result.Notes, ""), "clock faults could not reach")
			if strings.Contains(result.Vacuous, "n1 is a 32-bit program.") != vacuous || warned == vacuous {
				t.Errorf("%s, %s: vacuous %q, warnings %q", kind, nemesis, result.Vacuous, result.Notes)
			}
		}
	}
}

// A power loss that destroys acknowledged updates has reached a system that keeps them in memory.
func TestPowerLossInMemory(t *testing.T) {
	for lastRead, want := range map[string]counts.Reach{"-> 12": counts.Unreachable, "": counts.Reached} {
		run := script.Parse(t, served()+"p1 n2 write y 1 [210,211] ok\n p1 n2 read y -> 1 [305,306] ok\n p1 n2 read x "+lastRead+" [310,311] ok\n recovery at 201\n final at 300\n done at 400\n")
		run.Manifest.Version, run.Manifest.Nemesis, run.Manifest.Claim.Expect = history.Version, "powerloss", []string{"stale read", "lost commit"}
		run.Events = slices.Insert(run.Events, 0, history.Event{Time: 99 * time.Second, Type: history.Inject, Fault: 1, Family: "powerloss", Nodes: []string{"n1"}})
		run.Events = append(run.Events, history.Event{Time: 400 * time.Second, Type: history.Coverage, Activity: &history.Activity{Counts: map[history.Counter]int64{history.DiskWrites: 0}}})
		result := Check(t.Context(), run, Register, Options{})
		if result.Coverage[0].Reach != want || (len(result.NotTested) == 0) != (want == counts.Reached) {
			t.Errorf("want %s, got %+v and the caveats %q", want, result.Coverage, result.NotTested)
		}
	}
}
