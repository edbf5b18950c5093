package line

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/workloads"
)

// steps are the words of micro-operations.
var steps = []string{workloads.ReadList: "list", workloads.AppendTo: "append", workloads.ReadRegister: "get", workloads.WriteRegister: "set"}

// listOf is the queue that a list is, which no workload of queues knows.
func listOf(key string) string { return "-list." + key }

// transact is Answer, of a whole transaction:
//
//	txn STEP KEY V …     seen WORD…
//
// Each step has a word: what it read, such as 4 or 3,7, or - if that is nothing. V is 0 where
// nothing is written. A node that carries out one request at a time carries this out atomically.
func transact(store Coordinator, words []string) string {
	transaction, err := parseTransaction(words)
	if err != nil {
		return Refused(err.Error())
	}
	reply := "seen"
	for _, step := range transaction {
		var seen []int64
		switch step.Does {
		case workloads.ReadList:
			seen = store.Queued(listOf(step.Key))
		case workloads.AppendTo:
			err = store.Enqueue(listOf(step.Key), step.Value)
		case workloads.WriteRegister:
			err = store.Set(step.Key, step.Value)
		default:
			if value, found := store.Get(step.Key); found {
				seen = []int64{value}
			}
		}
		if err != nil {
			return done(err)
		}
		reply += " " + joined(seen)
	}
	return reply
}

// joined is numbers as one word.
func joined(numbers []int64) string {
	if len(numbers) == 0 {
		return "-"
	}
	text := strconv.AppendInt(nil, numbers[0], 10)
	for _, number := range numbers[1:] {
		text = strconv.AppendInt(append(text, ','), number, 10)
	}
	return string(text)
}

func parseTransaction(words []string) (transaction []workloads.MicroOp, err error) {
	for step := range slices.Chunk(words, 3) {
		does := slices.Index(steps, step[0])
		if does < 0 || len(step) < 3 || !ValidWord(listOf(step[1])) {
			return nil, fmt.Errorf("invalid transaction step %q", step)
		}
		numbers, err := Numbers(step[2:])
		if err != nil {
			return nil, err
		}
		transaction = append(transaction, workloads.MicroOp{Does: workloads.MicroKind(does), Key: step[1], Value: numbers[0]})
	}
	return transaction, nil
}

// Transact implements workloads.TxnClient.
func (c *CoordinationClient) Transact(ctx context.Context, transaction []workloads.MicroOp) (seen [][]int64, err error) {
	return c.transact(ctx, transaction)
}

func (c *Client) transact(ctx context.Context, transaction []workloads.MicroOp) (seen [][]int64, err error) {
	request := []string{"txn"}
	for _, step := range transaction {
		request = append(request, steps[step.Does], step.Key, strconv.FormatInt(step.Value, 10))
	}
	reply, err := c.call(ctx, request...)
	switch {
	case err != nil:
		return nil, err
	case reply[0] != "seen" || len(reply) != 1+len(transaction):
		return nil, unexpected(reply)
	}
	seen = make([][]int64, len(transaction))
	for i, word := range reply[1:] {
		if word == "-" {
			continue
		}
		if seen[i], err = values(strings.Split(word, ",")); err != nil {
			return nil, err
		}
	}
	return seen, nil
}
