package simlimits

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestFatalRefusal(t *testing.T) {
	const call = "the system call bpf"
	refuse := func(p *Process) { p.Refuse(Refused, call, "function not implemented") }
	complain := func(p *Process) { p.Wrote("load: Function not implemented\n") }
	wait := func(*Process) { time.Sleep(3 * time.Second) }
	work := (*Process).Continued
	serve := func(p *Process) {
		for range maxCalls + 1 {
			p.Continued()
		}
	}
	probe := func(p *Process) { p.Refuse(Missing, "to open /proc/self/smaps", "/proc/self/smaps") }
	type steps []func(*Process)
	for name, test := range map[string]struct {
		starting, serving steps
		want              string
	}{
		"aborts at once":             {nil, steps{refuse}, call},
		"prints the error":           {nil, steps{refuse, work, complain, probe, work}, call},
		"falls back":                 {nil, steps{refuse, work}, ""},
		"warns and serves":           {nil, steps{refuse, complain, serve}, ""},
		"has survived it":            {nil, steps{refuse, wait, refuse, complain}, ""},
		"has survived it at start":   {steps{refuse}, steps{refuse, complain}, ""},
		"reads /proc for its report": {nil, steps{probe}, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := &Process{Log: new(Log)}
			for _, step := range test.starting {
				step(p)
			}
			time.Sleep(time.Millisecond)
			ready := time.Now()
			for _, step := range test.serving {
				step(p)
			}
			if got := p.Fatal(ready); got != test.want {
				t.Errorf("a program that %s: Fatal = %q, want %q", name, got, test.want)
			}
		})
	}
}

func TestDescribeNamesEarlierDeviations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, p := t.TempDir(), &Process{Log: new(Log), Node: "n2"}
		origin := time.Now().Add(time.Second)
		p.Refuse(Missing, "to open /sys/devices")
		p.Imitate("the socket option SO_MARK")
		time.Sleep(2 * time.Second)
		p.Refuse(Refused, "the system call bpf")
		time.Sleep(2 * time.Second)
		p.Refuse(Refused, "the system call keyctl")
		if err := p.Log.Write(dir, origin); err != nil {
			t.Fatal(err)
		}
		const want = "refused the system call bpf on n2, only imitated the socket option SO_MARK on n2"
		if got := Describe(dir, 2*time.Second); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
