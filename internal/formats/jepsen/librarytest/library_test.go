// Package librarytest compares package jepsen with an EDN library. Nothing imports it, so users do not download that.
package librarytest

import (
	"strings"
	"testing"

	"olympos.io/encoding/edn"

	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

// What both read as an integer has the same value.
func FuzzIntegers(f *testing.F) {
	for _, text := range []string{"7", "-0", "+7", "7N", "#_ 1 2", "-9223372036854775807"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var peer any
		if strings.ContainsAny(text, ":{}") || edn.UnmarshalString(text, &peer) != nil { // It must stay one field.
			return
		}
		want, isInteger := peer.(int64)
		made, err := jepsen.Read(strings.NewReader("{:process 0 :type :invoke :f :write :value "+text+"\n}"), jepsen.Options{Model: "register"})
		if !isInteger || err != nil || len(made.Names) > 0 {
			return
		}
		if got := made.History.Operations[0].Input.At(0); got != want {
			t.Errorf("%q is %d, and %d to the library", text, got, want)
		}
	})
}

// BenchmarkLibrary decodes one line, as an operation of jepsen's BenchmarkRead does.
func BenchmarkLibrary(b *testing.B) {
	const line = "{:type :invoke, :f :write, :value 3, :process 0, :time 123456789, :index 4}\n"
	b.SetBytes(int64(len(line)))
	b.ReportAllocs()
	decoder := edn.NewDecoder(strings.NewReader(strings.Repeat(line, b.N)))
	b.ResetTimer()
	for range b.N {
		var value any
		if err := decoder.Decode(&value); err != nil {
			b.Fatal(err)
		}
	}
}
