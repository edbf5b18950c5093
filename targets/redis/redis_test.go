package redis

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestParseOptions(t *testing.T) {
	for text, want := range map[string]Options{
		"":                               {},
		"reads=primary,timeouts=tuned":   {},
		"wait=0,min-replicas-to-write=0": {},
		"lease=2s":                       {},
		"reads=replica":                  {replicaReads: true},
		"wait=1,min-replicas-to-write=2": {wait: 1, minReplicas: 2},
		"appendfsync=always":             {appendFsync: "always"},
		"timeouts=default,lease=500ms":   {defaultTimes: true, lease: 500 * time.Millisecond},
		"image=redis:8,wait=1":           {image: "redis:8", wait: 1},
	} {
		got, err := ParseOptions(text)
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q: %v %s", text, err, diff)
		}
	}
	for text, want := range map[string]string{
		"reads=any":                `invalid option reads="any": want primary or replica`,
		"wait=64":                  `invalid option wait="64": want a number of replicas, from 0 to 63`,
		"min-replicas-to-write=-1": `invalid option min-replicas-to-write="-1": want a number of replicas, from 0 to 63`,
		"appendfsync":              `invalid option appendfsync="": want no, everysec or always`,
		"wait=1,wait=2":            `option wait is given twice`,
		"timeouts=0":               `invalid option timeouts="0": want tuned or default`,
		"lease=1us":                `invalid option lease="1us": want 10ms to 1h0m0s, in whole milliseconds`,
		"reads=replica,":           `unknown option "" (valid options include reads=replica, wait=1, min-replicas-to-write=1, appendfsync=always, timeouts=default, lease=2s, image=redis:8)`,
	} {
		if _, err := ParseOptions(text); err == nil || err.Error() != want {
			t.Errorf("%q: %v\nwant %s", text, err, want)
		}
	}
}

// What is accepted is printed so that it means the same again.
func FuzzParseOptions(f *testing.F) {
	for _, choice := range Choices {
		f.Add(choice)
	}
	f.Add(strings.Join(Choices, ","))
	f.Fuzz(func(t *testing.T, text string) {
		options, err := ParseOptions(text)
		if err != nil {
			return
		}
		again, err := ParseOptions(options.String())
		if diff := cmp.Diff(options, again, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q became %q: %v %s", text, options, err, diff)
		}
	})
}

// place is n2's of two nodes.
func place(data string) cluster.Place {
	return cluster.Place{
		Node: "n2", Data: data, Peers: map[cluster.Node]string{"n1": "", "n2": ""},
		Ports: map[string]cluster.Port{
			"server":   {Listen: "127.0.0.1:72", Public: "10.0.0.2:720"},
			"sentinel": {Listen: "127.0.0.1:82", Public: "10.0.0.2:820"},
		},
		Public: map[cluster.Node]map[string]string{
			"n1": {"server": "10.0.0.1:710", "sentinel": "10.0.0.1:810"},
			"n2": {"server": "10.0.0.2:720", "sentinel": "10.0.0.2:820"},
		},
	}
}

func TestConfigurations(t *testing.T) {
	s := &system{options: Options{minReplicas: 1, appendFsync: "always", defaultTimes: true}}
	if diff := cmp.Diff(`bind 127.0.0.1
port 72
protected-mode no
dir "/the \"data\""
replica-announce-ip 10.0.0.2
replica-announce-port 720
replicaof 10.0.0.1 710
appendonly yes
appendfsync always
min-replicas-to-write 1
repl-diskless-sync-delay 0
`, s.serverConfiguration(place(`/the "data"`))); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(`bind 127.0.0.1
port 82
protected-mode no
dir "/data"
sentinel announce-ip 10.0.0.2
sentinel announce-port 820
sentinel myid 40243476fcaaf8dca4d9eda7fde4232c5c18f75d
sentinel monitor rashomon 10.0.0.1 710 2
sentinel known-sentinel rashomon 10.0.0.1 810 40b3eab63f3f1d4fa48e09559401c5ed4efceaa6
sentinel known-replica rashomon 10.0.0.2 720
`, s.sentinelConfiguration(place("/data"))); diff != "" {
		t.Error(diff)
	}

	joins := place("/data") // and n1 may have left since the others began
	joins.Node, joins.Members, joins.Public["n3"] = "n3", []cluster.Node{"n2"}, map[string]string{"server": "10.0.0.3:730", "sentinel": "10.0.0.3:830"}
	if server := s.serverConfiguration(joins); !strings.Contains(server, "replicaof 10.0.0.2 720\n") {
		t.Errorf("who joins replicates from nobody, or who has left:\n%s", server)
	}
	if sentinel := s.sentinelConfiguration(joins); strings.Contains(sentinel, "monitor") {
		t.Errorf("the sentinel of who joins believes to know the primary:\n%s", sentinel)
	}
}

// Who writes a file may find it torn, and refuse it. Nobody may crash.
func TestClaim(t *testing.T) {
	for appendFsync, want := range map[string]bool{"": false, "no": true, "everysec": true, "always": true} {
		target := Target(Options{appendFsync: appendFsync})
		if got := slices.Contains(target.Claim.Expect, string(anomaly.NoRestart)); got != want {
			t.Errorf("appendfsync %q: admits that a server does not restart: %t, want %t", appendFsync, got, want)
		}
		forbids := func(line string) bool {
			return !slices.Contains(target.Claim.Expect, string(anomaly.LogPattern)) &&
				slices.ContainsFunc(target.LogPatterns, func(pattern *regexp.Regexp) bool { return pattern.MatchString(line) })
		}
		if !forbids("=== REDIS BUG REPORT START: Cut & paste starting from here ===") {
			t.Errorf("appendfsync %q: admits a crash", appendFsync)
		}
		if forbids("Bad file format reading the append only file appendonly.aof.1.incr.aof") == want {
			t.Errorf("appendfsync %q: may refuse a torn file: %t, and not say so", appendFsync, want)
		}
	}
}
