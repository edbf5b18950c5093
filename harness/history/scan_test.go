package history

import (
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
)

// A line that the scanner takes is the same to decode.
func FuzzScan(f *testing.F) {
	for _, seed := range []string{
		`{"time":1200345,"process":3,"type":"invoke","op":"write","key":"x","value":[41,-7],"node":"n1"}` + "\n",
		`{"time":2301460,"process":4,"type":"info","op":"read","key":"x","error":"i/o timeout"}`,
		`{"time":2500000,"type":"end"}` + "\n",
		`{"time":01,"type":"end"}`, `{"time":-0,"type":"a\tb"}`, `{"time":1,"type":"a\\tb"}`, `{"time":1,"type":"é"}`, `{"time":1,"type":"end"}}`,
		`{"time":1,"type":"ok","value":[]}`, `{"time":1,"type":"ok","value":[1,]}`, `{"time":1,"type":"ok","value":[9223372036854775808]}`, `{"time":1,"type":"ok","value":["a"]}`,
		`{"time":1,"type":"ok","value":[["append","x",7],["r",3,[1,2]],["r","y",null]]}`, `{"time":1,"type":"ok","value":[[1],[]]}`, `{"time":1,"type":"ok","value":[[-0,[01]]]}`, `{"time":1,"type":"ok","value":[["é"],["a\\n"]]}`,
		`{"time":1,"type":"ok","value":[[1],2}`, `{"time":1,"type":"ok","value":[[1],]}`, `{"time":1,"type":"ok","value":[[1]`,
		`{"time":1,"type":"ok","value":[[],{"a":true,"b":{}},{"":false}]}`, `{"time":1,"type":"ok","value":[[],{"b":1,"a":2}]}`, `{"time":1,"type":"ok","value":[[],{"a":1,"a":2}]}`,
		`{"time":1,"type":"ok","value":[[],{"a":1,"a!":2,"a":3}]}`, `{"time":1,"type":"ok","value":[[],{"a":1]]}`, `{"time":1,"type":"ok","value":[[],{"a"}]}`, `{"time":1,"type":"ok","value":[[],{1:2}]}`,
		`{"time":1,"type":"ok","value":[1]`, `{"time":1,"type":"ok","value":[1`, `{"time":1,"type":"ok"`, `{"time":1,"type":"ok","op`, `{"time":1,"type":""}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		var got record
		want := record{Time: absent, Process: absent}
		if !new(scanner).scan(line, &got) {
			return
		}
		if err := decode(line, &want); err != nil {
			t.Fatalf("%q was taken, though %v", line, err)
		}
		if diff := gocmp.Diff(want, got); diff != "" {
			t.Fatalf("%q: %s", line, diff)
		}
	})
}
