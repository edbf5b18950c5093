package sqltxn

import (
	"database/sql"
	"io"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/rashomon-io/rashomon/harness"
)

func TestWithinNoticesAnAbortedTransaction(t *testing.T) {
	const aborted, syntaxError = "25P02", "42000"
	for state, commits := range map[string]bool{aborted: false, syntaxError: true} {
		c := New(sql.OpenDB(failing{"SELECT", &pgconn.PgError{Code: state}}), sql.LevelDefault, PostgreSQL)
		err := c.Within(t.Context(), func(*sql.Conn) error { return nil })
		if (err == nil) != commits || err != nil && !harness.IsDefinite(err) {
			t.Errorf("after the state %s: got the error %v", state, err)
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestNothingIsRolledBackWithoutTransactions(t *testing.T) {
	dialect := PostgreSQL
	dialect.Begin = nil
	c := New(sql.OpenDB(failing{"INSERT", io.ErrUnexpectedEOF}), sql.LevelDefault, dialect)
	if err := c.Write(t.Context(), "k", 1); err == nil || harness.IsDefinite(err) {
		t.Errorf("got the error %v, want an unknown outcome", err)
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}
