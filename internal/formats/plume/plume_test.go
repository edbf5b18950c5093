package plume

import (
	"fmt"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	for _, c := range []struct{ name, lines, want string }{
		{
			"interleaved transactions", "w(1,1,0,5);r(2,0,1,3);w(2,2,0,5);r(1,1,1,3);w(3,3,2,9);r(3,3,0,5)",
			`p0 ok [] [["w",1,1],["w",2,2],["r",3,3]]; p1 ok [] [["r",2,null],["r",1,1]]; p2 ok [] [["w",3,3]]`,
		},
		{
			"transaction 0 and negative IDs", "w(1,1,0,0);w(1,2,1,-7);w(2,1,0,0);w(2,2,1,-7)",
			`p0 ok [] [["w",1,1],["w",2,1]]; p1 ok [] [["w",1,2],["w",2,2]]`,
		},
		{
			"spaces, signs and long numbers", "W ( -1 , +9223372036854775807 , 0 , 007 )",
			`p0 ok [] [["w",-1,9223372036854775807]]`,
		},
		{
			"aborted writes before the initial state", "w(1,5,0,-1);w(1,6,0,-1);w(1,0,0,0);r(1,0,1,1)",
			`p0 fail [["w",1,5]] []; p0 fail [["w",1,6]] []; p1 ok [] [["r",1,null]]`,
		},
		{
			"a write of 0 that no read can have seen", "w(1,0,0,0);w(2,4,0,0);r(2,0,1,1)",
			`p0 ok [] [["w",1,0],["w",2,4]]; p1 ok [] [["r",2,null]]`,
		},
	} {
		h, err := Read(strings.NewReader(strings.ReplaceAll(c.lines, ";", "\n")), 0)
		var all []string
		for _, o := range h.Operations {
			all = append(all, fmt.Sprintf("p%d %s %s %s", o.Process, o.Outcome, o.Input, o.Output))
		}
		if got := strings.Join(all, "; "); err != nil || got != c.want {
			t.Errorf("%s: got %s, %v; want %s", c.name, got, err, c.want)
		}
	}
}

func TestReadErrors(t *testing.T) {
	const syntax = "is not a Plume operation"
	for text, want := range map[string]string{
		"w":                                  syntax,
		"w(1,1,0)":                           syntax,
		"w(1,,0,0)":                          syntax,
		"w(1,1,0,0,0)":                       syntax,
		"w(1,1,0,0))":                        syntax,
		"w(1,9223372036854775808,0,0)":       syntax,
		"r(1,0,1,1)\nw(1,0,0,0)\nw(2,4,0,0)": "a write of 0",
		"w(1,1,0,0)\nw(1,2,1,1)\nw(2,1,1,0)": "transaction 0 is in session 1 here",
	} {
		if _, err := Read(strings.NewReader(text), 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
