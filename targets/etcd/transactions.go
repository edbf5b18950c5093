package etcd

import (
	"context"
	"errors"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/workloads"
)

const (
	lists = "list/" // the prefix of keys whose values are lists, such as 3,7
	// transactTries is how often a transaction is tried that others get ahead of.
	transactTries = 5
)

// A held value is what a key has at the revision of a transaction's reads.
type held struct {
	text     string
	revision int64 // at which it was written; 0 if there is none
	changed  bool
}

// Transact implements workloads.TxnClient. It reads all keys at one revision, and then writes
// if none of them has changed since.
func (c *client) Transact(ctx context.Context, transaction []workloads.MicroOp) (seen [][]int64, err error) {
	for range transactTries {
		values, err := c.read(ctx, transaction)
		if err != nil {
			return nil, harness.Definite(err) // nothing has been written
		}
		if seen, err = carryOut(transaction, values); err != nil {
			return nil, harness.Definite(err)
		}
		if written, err := c.write(ctx, values); written || err != nil {
			return seen, outcome(err)
		}
	}
	return nil, harness.Definite(errors.New("transaction aborted after repeated conflicts"))
}

func keyOf(step workloads.MicroOp) string {
	if step.Does == workloads.ReadList || step.Does == workloads.AppendTo {
		return lists + step.Key
	}
	return registers + step.Key
}

// read returns what the keys of a transaction hold, all at one revision.
func (c *client) read(ctx context.Context, transaction []workloads.MicroOp) (map[string]*held, error) {
	values := map[string]*held{}
	var reads []clientv3.Op
	for _, step := range transaction {
		if key := keyOf(step); values[key] == nil {
			values[key] = &held{}
			reads = append(reads, clientv3.OpGet(key))
		}
	}
	got, err := c.Txn(ctx).Then(reads...).Commit()
	if err != nil {
		return nil, err
	}
	for _, response := range got.Responses {
		for _, kv := range response.GetResponseRange().Kvs {
			*values[string(kv.Key)] = held{text: string(kv.Value), revision: kv.ModRevision}
		}
	}
	return values, nil
}

// carryOut changes the values as the transaction does, and returns what that sees.
func carryOut(transaction []workloads.MicroOp, values map[string]*held) (seen [][]int64, err error) {
	seen = make([][]int64, len(transaction))
	for i, step := range transaction {
		value := values[keyOf(step)]
		switch {
		case step.Does == workloads.WriteRegister || step.Does == workloads.AppendTo && value.text == "":
			value.text, value.changed = format(step.Value), true
		case step.Does == workloads.AppendTo:
			value.text, value.changed = value.text+","+format(step.Value), true
		case value.text != "":
			for word := range strings.SplitSeq(value.text, ",") {
				number, err := parse([]byte(word))
				if err != nil {
					return nil, err
				}
				seen[i] = append(seen[i], number)
			}
		}
	}
	return seen, nil
}

// write returns false if one of the values is not the latest any more.
func (c *client) write(ctx context.Context, values map[string]*held) (written bool, err error) {
	var latest []clientv3.Cmp
	var puts []clientv3.Op
	for key, value := range values {
		latest = append(latest, clientv3.Compare(clientv3.ModRevision(key), "=", value.revision))
		if value.changed {
			puts = append(puts, clientv3.OpPut(key, value.text))
		}
	}
	if len(puts) == 0 {
		return true, nil
	}
	answer, err := c.Txn(leading(ctx)).If(latest...).Then(puts...).Commit()
	return err == nil && answer.Succeeded, err
}
