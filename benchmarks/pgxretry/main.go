// Command pgxretry serves a counter that is stored in PostgreSQL, through
// database/sql and the pgx driver.
package main

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"log"
	"net/http"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"
)

const (
	queryTimeout = 5 * time.Second
	startupPause = 200 * time.Millisecond
)

// schema is idempotent, so every server runs it at every start.
const schema = `
CREATE TABLE IF NOT EXISTS counter (id int PRIMARY KEY, value bigint NOT NULL);
INSERT INTO counter VALUES (1, 0) ON CONFLICT DO NOTHING`

func main() {
	listen := flag.String("listen", "127.0.0.1:8080", "HOST:PORT to serve HTTP on")
	addr := flag.String("db", "127.0.0.1:5432", "HOST:PORT of PostgreSQL")
	id := flag.String("id", "counter", "name of this server in its log")
	flag.Parse()
	log.SetPrefix(*id + " ")

	config, err := pgx.ParseConfig("postgres://postgres@" + *addr + "/postgres?sslmode=disable")
	if err != nil {
		log.Fatal(err)
	}
	// A documented mode, common behind poolers such as PgBouncer.
	config.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	db := stdlib.OpenDB(*config)
	waitForSchema(db)

	http.HandleFunc("POST /incr/{n}", func(w http.ResponseWriter, r *http.Request) {
		n, err := strconv.ParseInt(r.PathValue("n"), 10, 64)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), queryTimeout)
		defer cancel()
		if _, err := db.ExecContext(ctx, "UPDATE counter SET value = value + $1 WHERE id = 1", n); err != nil {
			fail(w, r, err)
		}
	})
	http.HandleFunc("GET /counter", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), queryTimeout)
		defer cancel()
		var value int64
		if err := db.QueryRowContext(ctx, "SELECT value FROM counter WHERE id = 1").Scan(&value); err != nil {
			fail(w, r, err)
			return
		}
		_, _ = fmt.Fprint(w, value) // The client may have left.
	})
	log.Fatal(http.ListenAndServe(*listen, nil))
}

func waitForSchema(db *sql.DB) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), queryTimeout)
		_, err := db.ExecContext(ctx, schema)
		cancel()
		if err == nil {
			return
		}
		log.Printf("waiting for PostgreSQL: %v", err)
		time.Sleep(startupPause)
	}
}

// fail reports an operation whose outcome is unknown.
func fail(w http.ResponseWriter, r *http.Request, err error) {
	log.Printf("%s %s: %v", r.Method, r.URL.Path, err)
	http.Error(w, err.Error(), http.StatusInternalServerError)
}
