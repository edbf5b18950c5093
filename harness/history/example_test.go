package history_test

import (
	"fmt"
	"log"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

func ExampleReadHistory() {
	const file = `{"rashomon":"history","version":2}
{"time":1000000,"process":0,"type":"invoke","op":"write","key":"x","value":[1],"node":"n1"}
{"time":2000000,"process":0,"type":"ok","op":"write","key":"x"}
{"time":3000000,"type":"end"}
`
	h, err := history.ReadHistory(strings.NewReader(file))
	if err != nil {
		log.Fatal(err)
	}
	for o := range h.Each() {
		fmt.Println(o.Node, o.Kind, o.Key, o.Input.At(0), o.Outcome, o.Complete-o.Invoke)
	}
	// Output: n1 write x 1 ok 1ms
}
