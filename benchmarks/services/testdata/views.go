package main

import (
	"net/http"

	"github.com/jackc/pgx/v5/pgconn"
)

func readViews(*http.Request) (any, error) {
	return query[int64](`SELECT total FROM views`)
}

func addViews(r *http.Request) (any, error) {
	update := func() error { return exec(`UPDATE views SET total = total + $1`, number(r, "n")) }
	if stage("retried-update") == "bug" {
		return nil, retry(update)
	}
	err := update()
	if stage("retried-update") == "partial" && pgconn.Timeout(err) {
		err = update() // unlike a broken connection, a timeout cancels the statement
	}
	return nil, err
}
