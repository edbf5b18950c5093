package main

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/protocol"
)

func TestListSelectsMutants(t *testing.T) {
	var out strings.Builder
	if err := run(t.Context(), &out, []string{"list", "hashicorp-figure-8"}); err != nil {
		t.Fatal(err)
	}
	if got := out.String(); strings.Count(got, "\n") != 1 || !strings.HasPrefix(got, "hashicorp-figure-8 ") {
		t.Errorf("got %q, want one line for the mutant", got)
	}
}

func TestBadArguments(t *testing.T) {
	for args, want := range map[string]string{
		"":                         "usage",
		"search":                   "usage",
		"hunt figure-9":            "unknown mutant",
		"hunt -seeds 0":            "positive",
		"hunt -checks logs":        "invalid -checks",
		"hunt -checks probe,probe": "invalid -checks",
	} {
		if err := run(t.Context(), &strings.Builder{}, strings.Fields(args)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want %q", args, err, want)
		}
	}
}

func TestDescribe(t *testing.T) {
	findings := []protocol.Finding{{Seed: 107, Anomaly: "lost write"}}
	for want, response := range map[string]protocol.Response{
		"7: lost write":          {Findings: findings},
		"missed; 1 excluded":     {Excluded: findings},
		"missed; 2 inconclusive": {Inconclusive: 2},
	} {
		if got := describe(protocol.Request{FirstSeed: 101}, response); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
