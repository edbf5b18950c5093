package main

import (
	"net/http"

	"github.com/jackc/pgx/v5"
)

const (
	setBalances   = `UPDATE accounts SET balance = CASE id WHEN $1 THEN $3::bigint ELSE $4 END WHERE id IN ($1, $2)`
	moveIfCovered = `WITH pair AS (SELECT * FROM accounts WHERE id IN ($1, $2) ORDER BY id FOR UPDATE),
		moved AS (UPDATE accounts SET balance = balance + CASE id WHEN $1 THEN -$3::bigint ELSE $3 END
			WHERE id IN ($1, $2) AND (SELECT sum(balance) FROM pair WHERE id = $1) >= $3 RETURNING id)
		SELECT count(*) > 0 FROM moved`
)

func readBalances(*http.Request) ([]int64, error) {
	return query[[]int64](`SELECT array_agg(balance ORDER BY id) FROM accounts`)
}

func transfer(r *http.Request) (any, error) {
	from, to, amount := number(r, "from"), number(r, "to"), number(r, "amount")
	switch stage("unlocked-transfer") {
	case "right":
		return conditional(query[bool](moveIfCovered, from, to, amount))
	case "partial": // one transfer at a time; this transaction only holds the lock
		tx, err := db.BeginTx(r.Context(), pgx.TxOptions{BeginQuery: `BEGIN; SELECT pg_advisory_xact_lock(1)`})
		if err != nil {
			return nil, errRejected
		}
		defer tx.Rollback(r.Context())
	}
	balances, err := readBalances(r)
	if err != nil || balances[from] < amount {
		return conditional(false, err)
	}
	return nil, exec(setBalances, from, to, balances[from]-amount, balances[to]+amount)
}
