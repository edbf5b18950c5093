package jepsen_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/jepsen"
)

// Transactions are read and written as they are.
func TestTransactions(t *testing.T) {
	text := `{:index 0, :time 1, :type :invoke, :process 0, :f :txn, :value [[:append 3 1] [:r 3 nil]]}
{:index 1, :time 2, :type :invoke, :process 1, :f :txn, :value [[:w :x 1] [:r "x" nil] [:r ":x" nil]]}
{:index 2, :time 3, :type :ok, :process 0, :f :txn, :value [[:append 3 1] [:r 3 [1]]]}
{:index 3, :time 4, :type :info, :process 1, :f :txn, :value [[:w :x 1] [:r "x" nil] [:r ":x" nil]], :error "time-out"}
{:index 4, :time 5, :type :invoke, :process 2, :f :txn, :value [[:r :x nil] [:w 3 4]]}
{:index 5, :time 6, :type :fail, :process 2, :f :txn, :value [[:r :x nil] [:w 3 4]], :error "conflict"}
`
	made, err := jepsen.Read(strings.NewReader(text), jepsen.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var told []string
	for _, o := range made.History.Operations {
		told = append(told, o.Outcome.String()+" "+o.Input.String()+" "+o.Output.String())
	}
	if diff := cmp.Diff([]string{
		`ok [["append",3,1],["r",3,null]] [["append",3,1],["r",3,[1]]]`,
		`info [["w",":x",1],["r","x",null],["r","\":x\"",null]] []`,
		`fail [["r",":x",null],["w",3,4]] []`,
	}, told); diff != "" || made.Model != "transactions" || made.Independent {
		t.Errorf("%s %t %s", made.Model, made.Independent, diff)
	}
	var written bytes.Buffer
	if err := jepsen.Write(&written, &history.Run{History: made.History}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(text, written.String()); diff != "" {
		t.Error(diff)
	}
}

// A transaction that was acknowledged, and does not tell what it read, has not read nothing.
func TestTransactionsWithoutAnswers(t *testing.T) {
	asked := history.JSON([]any{[]any{"r", "x", nil}})
	run := &history.Run{History: history.History{Operations: []history.Operation{{Kind: history.Transact, Input: asked, Outcome: history.OK, Complete: 1}}}}
	var written bytes.Buffer
	if err := jepsen.Write(&written, run); err != nil {
		t.Fatal(err)
	}
	made, err := jepsen.Read(&written, jepsen.Options{})
	if err != nil || !made.History.Operations[0].Input.Equal(asked) || !made.History.Operations[0].Output.IsNone() {
		t.Errorf("%v %v", err, made.History.Operations)
	}
}

// Other functions, and none, do; values that are no integers are numbered.
func TestTransactionsByOtherNames(t *testing.T) {
	made, err := jepsen.Read(strings.NewReader(`{:type :invoke, :process 0, :f :write, :value [[:w 1 :a]]}
{:type :ok, :process 0, :f :write, :value [[:w 1 :a]]}
{:type :invoke, :process 0, :value [[:r 1 nil]]}
{:type :ok, :process 0, :value [[:r 1 :a]]}`), jepsen.Options{})
	if err != nil || made.Names[2] != ":a" || made.History.Operations[1].Output.String() != `[["r",1,2]]` {
		t.Errorf("%v %v", err, made)
	}
}
