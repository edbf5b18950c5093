package jepsen

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// The result does not depend on where the file is cut into chunks.
func FuzzChunks(f *testing.F) {
	seeds(f)
	for _, text := range []string{
		"[#a.Op{:process 0, :type :invoke, :f :write,\n :value \"}\n{\\u00e9\" :x [{} {} \\}]} ; } {\n #_ {} #_ a\n{:process 0 :type :ok :f :write}\n{:process 1",
		`[{"process":0,"type":"invoke","f":"txn","value":[["w","} {",1]]},{"process":0,"type":"ok","f":"txn","x":[{},{}]},` + "\n}",
		"title\n0\t:invoke\t:write\t1\r\n\n0\t:ok\t:write\t1",
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		describe := func(size int) string {
			made, err := read(bytes.NewReader(text), Options{}, size)
			events := ""
			for _, e := range made.Events {
				events += fmt.Sprint(e.Time, e.Type, e.Family, e.Nodes, e.Links, e.Detail)
			}
			return fmt.Sprint(made.History, made.Model, made.Names, made.Notes, events, err)
		}
		want := describe(chunkSize)
		for _, size := range []int{1, 7, 50, 200} {
			if got := describe(size); got != want {
				t.Fatalf("in chunks of %d bytes: got\n%s\nwant\n%s", size, got, want)
			}
		}
	})
}

// An input that fails, such as a truncated gzip stream, is not a shorter history.
func TestReadError(t *testing.T) {
	text := strings.Repeat("{:process 0 :type :invoke :f :read}{:process 0 :type :ok :f :read}\n", 2000)
	_, err := Read(io.MultiReader(strings.NewReader(text), iotest.ErrReader(io.ErrUnexpectedEOF)), Options{})
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}

// Transactions keep their places when several goroutines convert them.
func TestConcurrentConversion(t *testing.T) {
	for _, last := range []string{"1", ":named"} {
		var b strings.Builder
		const count = 3 * blockSize
		for i := range count {
			fmt.Fprintf(&b, "{:process %d :type :invoke :value [[:w %d 1]]}\n", i, i)
		}
		made, err := Read(strings.NewReader(b.String()+"{:process -1 :type :invoke :value [[:w 0 "+last+"]]}"), Options{})
		if err != nil || len(made.History.Operations) != count+1 || (len(made.Names) == 0) != (last == "1") {
			t.Fatalf("%d operations, names %v, %v", len(made.History.Operations), made.Names, err)
		}
		for i, o := range made.History.Operations[:count] {
			if o.Process != i || o.Input.String() != fmt.Sprintf(`[["w",%d,1]]`, i) {
				t.Fatalf("operation %d is %v", i, o)
			}
		}
	}
}
