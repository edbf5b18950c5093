package main

import (
	"context"
	"flag"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/stdlib"
)

var fixed = flag.Bool("fixed", false, "expect a version of pgx that does not repeat the statement")

// TestLostReplyRepeatsStatement shows that one call of ExecContext sends its statement twice if the connection
// closes in place of the reply. The control is the same test on the release with the fix:
//
//	go test
//	go test -modfile fixed.mod -fixed
func TestLostReplyRepeatsStatement(t *testing.T) {
	const statement = "UPDATE counter SET value = value + 1"
	config, err := pgx.ParseConfig("postgres://postgres@127.0.0.1/postgres?sslmode=disable")
	if err != nil {
		t.Fatal(err)
	}
	config.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	var received atomic.Int32
	var connections sync.WaitGroup
	defer connections.Wait()
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		client, server := net.Pipe()
		connections.Go(func() {
			serve(server, func(query string) bool { return query == statement && received.Add(1) == 1 })
		})
		return client, nil
	}
	db := stdlib.OpenDB(*config)
	defer db.Close()

	_, err = db.ExecContext(t.Context(), statement)
	want := int32(2)
	if *fixed {
		want = 1
	}
	if got := received.Load(); got != want {
		t.Errorf("the server received the statement %d times, want %d", got, want)
	}
	if (err != nil) != *fixed {
		t.Errorf("ExecContext returned the error %v; want an error only with the fix", err)
	}
}

// serve plays PostgreSQL on one connection. If losesReply is true of a query, it closes the connection without a reply.
func serve(conn net.Conn, losesReply func(query string) bool) {
	defer conn.Close()
	backend := pgproto3.NewBackend(conn, conn)
	first, err := backend.ReceiveStartupMessage()
	if _, isStartup := first.(*pgproto3.StartupMessage); err != nil || !isStartup {
		return
	}
	backend.Send(&pgproto3.AuthenticationOk{})
	backend.Send(&pgproto3.ParameterStatus{Name: "client_encoding", Value: "UTF8"})
	backend.Send(&pgproto3.ParameterStatus{Name: "standard_conforming_strings", Value: "on"})
	for {
		backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		if backend.Flush() != nil {
			return
		}
		message, err := backend.Receive()
		query, isQuery := message.(*pgproto3.Query)
		if err != nil || !isQuery || losesReply(query.String) {
			return
		}
		backend.Send(&pgproto3.CommandComplete{CommandTag: []byte("UPDATE 1")})
	}
}
