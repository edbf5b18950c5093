// Package sqltxn is a client of transactions for every database that database/sql reaches. It needs
// a *sql.DB, a level of isolation, and the few statements that are not the same everywhere: see the
// example.
//
// # Which errors are definite
//
// A transaction's rows take effect only at COMMIT, so every error before that is sent is
// definite: a serialization failure, a deadlock, a broken connection or a timeout. If the
// [Dialect] begins no transaction, each statement takes effect at once, and its error is not definite. Of COMMIT
// itself, only a refusal is: an SQLSTATE of class 40, "transaction rollback", such as 40001 (a
// serialization failure; with MySQL and Galera, error 1213, a deadlock) and 40P01 (a deadlock of
// PostgreSQL), but not 40003, "statement completion unknown", and not an error that says that the
// transaction or operation has "expired", which YugabyteDB can report as 40001 for a transaction that
// has committed. After any other error the outcome is unknown.
package sqltxn

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/workloads"
)

// A Client is one of the workloads of transactions, and of the workload register.
type Client struct {
	db      *sql.DB
	dialect Dialect
	begin   []string
}

var (
	_ workloads.TxnClient      = (*Client)(nil)
	_ workloads.RegisterClient = (*Client)(nil)
)

// New returns a client that closes the database when it is closed. Each should have one of its own,
// so that none waits for another's connection.
func New(db *sql.DB, level sql.IsolationLevel, dialect Dialect) *Client {
	return &Client{db: db, dialect: dialect, begin: dialect.begin(level)}
}

// Close implements harness.Client.
func (c *Client) Close() error { return c.db.Close() }

// Transact implements workloads.TxnClient.
func (c *Client) Transact(ctx context.Context, transaction []workloads.MicroOp) (seen [][]int64, err error) {
	seen = make([][]int64, len(transaction))
	err = c.transact(ctx, func(conn *sql.Conn) error {
		for i, op := range transaction {
			var err error
			if seen[i], err = c.do(ctx, conn, op); err != nil {
				return err
			}
		}
		return nil
	})
	return seen, err
}

func (c *Client) do(ctx context.Context, conn *sql.Conn, op workloads.MicroOp) (seen []int64, err error) {
	switch op.Does {
	case workloads.ReadList:
		return read(ctx, conn, c.dialect.ReadList, op.Key)
	case workloads.ReadRegister:
		return read(ctx, conn, c.dialect.ReadRegister, op.Key)
	case workloads.AppendTo:
		_, err = conn.ExecContext(ctx, c.dialect.Append, op.Key, strconv.FormatInt(op.Value, 10))
	case workloads.WriteRegister:
		_, err = conn.ExecContext(ctx, c.dialect.Write, op.Key, op.Value)
	default:
		err = fmt.Errorf("unknown micro-operation %d", op.Does)
	}
	return nil, err
}

// read returns the elements of a list, or a register's one value.
func read(ctx context.Context, conn *sql.Conn, query, key string) ([]int64, error) {
	var text string
	if err := conn.QueryRowContext(ctx, query, key).Scan(&text); err != nil {
		if errors.Is(err, sql.ErrNoRows) {
			err = nil
		}
		return nil, err
	}
	var values []int64
	for element := range strings.SplitSeq(text, ",") {
		value, err := strconv.ParseInt(element, 10, 64)
		if err != nil {
			return nil, harness.Corrupt(text)
		}
		values = append(values, value)
	}
	return values, nil
}

// Read implements workloads.RegisterClient.
func (c *Client) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	seen, err := c.Transact(ctx, []workloads.MicroOp{{Does: workloads.ReadRegister, Key: key}})
	if err != nil || len(seen[0]) == 0 {
		return 0, false, err
	}
	return seen[0][0], true, nil
}

// Write implements workloads.RegisterClient.
func (c *Client) Write(ctx context.Context, key string, value int64) error {
	_, err := c.Transact(ctx, []workloads.MicroOp{{Does: workloads.WriteRegister, Key: key, Value: value}})
	return err
}

// CompareAndSet implements workloads.RegisterClient.
func (c *Client) CompareAndSet(ctx context.Context, key string, old, new int64) (swapped bool, err error) {
	var seen []int64
	err = c.transact(ctx, func(conn *sql.Conn) error {
		result, err := conn.ExecContext(ctx, c.dialect.Swap, new, key, old)
		if err != nil {
			return err
		}
		changed, err := result.RowsAffected()
		if swapped = changed == 1; swapped || err != nil {
			return err
		}
		seen, err = read(ctx, conn, c.dialect.ReadRegister, key)
		if err == nil && slices.Contains(seen, old) {
			err = errors.New("the row was changed concurrently")
		}
		return err
	})
	switch {
	case err != nil || swapped:
		return err == nil, err
	case len(seen) == 0:
		return false, &workloads.Mismatch{}
	}
	return false, &workloads.Mismatch{Value: seen[0], Found: true}
}

// Within has something done in a transaction of the client's level. Its errors are definite where the
// package's comment says so. It returns an error if PostgreSQL has aborted the transaction, even if do does not.
// MySQL goes on without a transaction after a deadlock, so do must return that error.
//
// A rollback undoes only changes of rows. If the operation's effect is another one, such as advancing a sequence
// or taking a session's lock, its outcome is unknown after any error. Return that error as fmt.Errorf("%v", err).
func (c *Client) Within(ctx context.Context, do func(*sql.Conn) error) error {
	return c.transact(ctx, func(conn *sql.Conn) error {
		if err := do(conn); err != nil || len(c.begin) == 0 {
			return err
		}
		// After any error, PostgreSQL refuses further statements, but answers COMMIT as if it had succeeded.
		const syntaxError = "42" // SELECT needs FROM in some dialects.
		if _, err := conn.ExecContext(ctx, "SELECT 1"); err != nil && !strings.HasPrefix(stateOf(err), syntaxError) {
			return fmt.Errorf("before the commit: %w", err)
		}
		return nil
	})
}

// transact is Within for a function that returns every error. database/sql's own Commit knows no context, and some
// drivers wait there for ever.
func (c *Client) transact(ctx context.Context, do func(*sql.Conn) error) error {
	conn, err := c.db.Conn(ctx)
	if err != nil {
		return harness.Definite(err)
	}
	defer conn.Close()
	if len(c.begin) == 0 {
		return do(conn)
	}
	for _, statement := range c.begin {
		if _, err = conn.ExecContext(ctx, statement); err != nil {
			break
		}
	}
	if err == nil {
		err = do(conn)
	}
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		rollBack(ctx, conn)
		return harness.Definite(err)
	}
	if _, err = conn.ExecContext(ctx, "COMMIT"); err == nil {
		return nil
	}
	rollBack(ctx, conn)
	if refused(err) {
		return harness.Definite(err)
	}
	return fmt.Errorf("commit: %w", err)
}

// rollBack leaves a connection on which there is no transaction, or none.
func rollBack(ctx context.Context, conn *sql.Conn) {
	if _, err := conn.ExecContext(ctx, "ROLLBACK"); err != nil {
		_ = conn.Raw(func(any) error { return driver.ErrBadConn }) // which has it closed
	}
}

// mysqlError is how errors of MySQL's driver begin, which has no method that tells the state.
var mysqlError = regexp.MustCompile(`^Error \d+ \((\w{5})\): `)

// stateOf returns the SQLSTATE of a server's error, or "".
func stateOf(err error) string {
	var stated interface{ SQLState() string } // as of pgx and lib/pq
	if errors.As(err, &stated) {
		return stated.SQLState()
	}
	if match := mysqlError.FindStringSubmatch(err.Error()); match != nil {
		return match[1]
	}
	return ""
}

// refused reports whether a server answers that it has rolled back.
func refused(err error) bool {
	state := stateOf(err)
	return strings.HasPrefix(state, "40") && state != "40003" && !strings.Contains(strings.ToLower(err.Error()), "expired")
}
