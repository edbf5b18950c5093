package line

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/workloads"
)

// Numbers that change by what they were need no store of their own: a counter, the
// accounts of a bank, the last id given, and a log with its length are values under keys that
// no workload writes. A node that carries out one request at a time carries these out
// atomically.
const (
	counterKey = "-counter"
	idKey      = "-id"
	lengthKey  = "-log"
)

func entryKey(offset int64) string { return fmt.Sprintf("-log.%d", offset) }

func accountKey(account int64) string { return fmt.Sprintf("-account.%d", account) }

// maxAccounts bounds the accounts that one request can name.
const maxAccounts = 1000

// maxEntries bounds the entries of a log that one request can return.
const maxEntries = 1000

// IsRead reports whether a request with this verb changes nothing.
func IsRead(verb string) bool {
	switch verb {
	case "get", "elements", "value", "balances", "entries":
		return true
	}
	return false
}

// answerNumbers is Answer, of requests about numbers; false means that this is none:
//
//	increment DELTA            ok
//	value                      value V
//	transfer FROM TO AMOUNT    ok | insufficient
//	balances COUNT             balances B…
//	generate                   id N
//	append V                   offset N
//	entries FROM MOST          entries N V N V…
func answerNumbers(store Store, verb string, words []string) (reply string, known bool) {
	arity, known := map[string]int{"increment": 1, "value": 0, "transfer": 3, "balances": 1, "generate": 0, "append": 1, "entries": 2}[verb]
	if !known {
		return "", false
	}
	numbers, err := Numbers(words)
	switch {
	case len(words) != arity:
		return Refused(verb + " takes " + strconv.Itoa(arity) + " words"), true
	case err != nil:
		return Refused(err.Error()), true
	}
	switch verb {
	case "increment":
		return done(store.Set(counterKey, number(store, counterKey, 0)+numbers[0])), true
	case "value":
		return fmt.Sprint("value ", number(store, counterKey, 0)), true
	case "transfer":
		return transfer(store, numbers[0], numbers[1], numbers[2]), true
	case "balances":
		return balances(store, numbers[0]), true
	case "append":
		offset := number(store, lengthKey, 0)
		return either(true, fmt.Sprint("offset ", offset), "", store.SetBoth(lengthKey, offset+1, entryKey(offset), numbers[0])), true
	case "entries":
		return entries(store, numbers[0], numbers[1]), true
	default:
		id := number(store, idKey, 0) + 1
		if err := store.Set(idKey, id); err != nil {
			return done(err), true
		}
		return fmt.Sprint("id ", id), true
	}
}

// number is the value under a key, or what it is before it has been set.
func number(store Store, key string, unset int64) int64 {
	if value, found := store.Get(key); found {
		return value
	}
	return unset
}

func transfer(store Store, from, to, amount int64) string {
	if min(from, to) < 0 || max(from, to) >= maxAccounts || from == to || amount < 0 {
		return Refused(fmt.Sprintf("want two accounts below %d and an amount that is not negative", maxAccounts))
	}
	held := number(store, accountKey(from), workloads.BankBalance)
	if held < amount {
		return "insufficient"
	}
	return done(store.SetBoth(
		accountKey(from), held-amount,
		accountKey(to), number(store, accountKey(to), workloads.BankBalance)+amount))
}

func balances(store Store, count int64) string {
	if count < 0 || count > maxAccounts {
		return Refused(fmt.Sprintf("want at most %d accounts", maxAccounts))
	}
	reply := []byte("balances")
	for account := range count {
		reply = strconv.AppendInt(append(reply, ' '), number(store, accountKey(account), workloads.BankBalance), 10)
	}
	return string(reply)
}

func entries(store Store, from, most int64) string {
	if from < 0 || most < 0 || most > maxEntries {
		return Refused(fmt.Sprintf("want an offset that is not negative, and at most %d entries", maxEntries))
	}
	reply := []byte("entries")
	for offset := from; offset < min(from+most, number(store, lengthKey, 0)); offset++ {
		if value, found := store.Get(entryKey(offset)); found {
			reply = fmt.Appendf(reply, " %d %d", offset, value)
		}
	}
	return string(reply)
}

func (c *Client) Increment(ctx context.Context, delta int64) error {
	return c.do(ctx, "increment", strconv.FormatInt(delta, 10))
}

func (c *Client) Value(ctx context.Context) (int64, error) {
	return c.number(ctx, "value", "value")
}

func (c *Client) Transfer(ctx context.Context, from, to int, amount int64) (transferred bool, err error) {
	reply, err := c.call(ctx, "transfer", strconv.Itoa(from), strconv.Itoa(to), strconv.FormatInt(amount, 10))
	switch {
	case err != nil:
		return false, err
	case len(reply) == 1 && (reply[0] == "ok" || reply[0] == "insufficient"):
		return reply[0] == "ok", nil
	}
	return false, unexpected(reply)
}

func (c *Client) Balances(ctx context.Context, accounts int) ([]int64, error) {
	reply, err := c.call(ctx, "balances", strconv.Itoa(accounts))
	switch {
	case err != nil:
		return nil, err
	case reply[0] != "balances" || len(reply) != 1+accounts:
		return nil, unexpected(reply)
	}
	return values(reply[1:])
}

func (c *Client) Generate(ctx context.Context) (int64, error) {
	return c.number(ctx, "generate", "id")
}

func (c *Client) Append(ctx context.Context, value int64) (offset int64, err error) {
	return c.number(ctx, "append", "offset", strconv.FormatInt(value, 10))
}

func (c *Client) Entries(ctx context.Context, from int64, most int) ([]workloads.Entry, error) {
	reply, err := c.call(ctx, "entries", strconv.FormatInt(from, 10), strconv.Itoa(most))
	switch {
	case err != nil:
		return nil, err
	case reply[0] != "entries" || len(reply)%2 == 0:
		return nil, unexpected(reply)
	}
	numbers, err := values(reply[1:])
	var entries []workloads.Entry
	for pair := range slices.Chunk(numbers, 2) {
		entries = append(entries, workloads.Entry{Offset: pair[0], Value: pair[1]})
	}
	return entries, err
}

// number calls for one number, which comes after a word.
func (c *Client) number(ctx context.Context, request, word string, arguments ...string) (int64, error) {
	reply, err := c.call(ctx, append([]string{request}, arguments...)...)
	switch {
	case err != nil:
		return 0, err
	case len(reply) != 2 || reply[0] != word:
		return 0, unexpected(reply)
	}
	return harness.ValueCodec{}.Decode(reply[1])
}
