package assertions

import (
	"fmt"
	"strings"
	"testing"
)

func TestScanAntithesis(t *testing.T) {
	event := func(kind, message string, hit, mustHit, condition bool) string {
		return fmt.Sprintf(`{"antithesis_assert":{"assert_type":%q,"message":%q,"hit":%t,"must_hit":%t,"condition":%t,"location":{"file":"a/b/c.go","begin_line":3},"details":null}}`+"\n",
			kind, message, hit, mustHit, condition)
	}
	failed := event("always", "m", true, true, false)
	at := func(location string) string {
		return strings.Replace(failed, `"file":"a/b/c.go","begin_line":3`, location, 1)
	}
	java := at(`"class":"class","function":"function","file":"file","begin_line":0`)
	for name, c := range map[string]struct{ output, want string }{
		"always":               {event("always", "m", true, true, true), "[{always m 1 0   b/c.go:3 false}] 0"},
		"failed":               {failed, "[{always m 0 1 n1  b/c.go:3 false}] 0"},
		"unreachable":          {event("reachability", "m", true, false, false), "[{always m 0 1 n1  b/c.go:3 false}] 0"},
		"reachable":            {event("reachability", "m", true, true, true), "[{sometimes m 1 0   b/c.go:3 false}] 0"},
		"declared always":      {event("always", "m", false, true, false) + event("reachability", "n", false, false, false), "[] 0"},
		"declared sometimes":   {event("sometimes", "m", false, true, false), "[{sometimes m 0 1   b/c.go:3 false}] 0"},
		"the SDK's own":        {`{"antithesis_sdk":{}}` + "\n" + event("always", cgoAssertion, true, true, false), "[] 0"},
		"long details":         {strings.Replace(failed, "null}", `null,"other":"`+strings.Repeat("x", 2*maxLine)+`"}`, 1), "[{always m 0 1 n1  b/c.go:3 false}] 0"},
		"details":              {strings.Replace(failed, "null", `{"term":2}`, 1), `[{always m 0 1 n1 {"term":2} b/c.go:3 false}] 0`},
		"cut off by a kill":    {failed[:40], "[] 1"},
		"malformed at the end": {"{]\n", "[] 1"},
		"no object":            {"7\n", "[] 1"},
		"no hit":               {strings.Replace(failed, `"hit":true,`, "", 1), "[] 1"},
		"infinities of Python": {strings.Replace(failed, "null", `[Infinity, -Infinity, NaN, "\"NaN"]`, 1), `[{always m 0 1 n1 ["Infinity", "-Infinity", "NaN", "\"NaN"] b/c.go:3 false}] 0`},
		"infinities of C++":    {strings.Replace(failed, "null", `{"info":inf,"b":-nan}`, 1), `[{always m 0 1 n1 {"info":"inf","b":"-nan"} b/c.go:3 false}] 0`},
		"two in one line":      {strings.TrimSpace(failed) + failed + "\n", "[{always m 0 2 n1  b/c.go:3 false}] 0"},
		"BOM and CRLF":         {"\ufeff" + strings.TrimSpace(failed) + "\r\n", "[{always m 0 1 n1  b/c.go:3 false}] 0"},
		"malformed in between": {"{\n" + failed, "[{always m 0 1 n1  b/c.go:3 false}] 1"},
		"uninstrumented Java":  {java + strings.Replace(java, `"m"`, `"n"`, 1), "[{always m 0 1 n1   true} {always n 0 1 n1   true}] 0"},
		"no line":              {at(`"class":"a.Log","function":"append","file":"Log.java"`), "[{always m 0 1 n1  a.Log.append false}] 0"},
		"no file":              {at(`"function":"append","begin_line":3`), "[{always m 0 1 n1  append false}] 0"},
		"no location":          {at(""), "[{always m 0 1 n1   true}] 0"},
		"unknown type":         {event("never", "m", true, true, false), "[] 1"},
	} {
		tally := NewTally(nil, nil)
		err := tally.ScanAntithesis("n1", strings.NewReader(c.output))
		all, reasons := tally.Result()
		got := strings.ReplaceAll(fmt.Sprint(all, len(reasons)), " [] ", " ") // without the empty OtherNodes
		if err != nil || got != c.want {
			t.Errorf("%s: got %v, %q, %v; want %s", name, all, reasons, err, c.want)
		}
	}
}
