package fromfile

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	_ "modernc.org/sqlite"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
	"github.com/rashomon-io/rashomon/workloads/sqltxn"
)

// What a template fills in is no part of a statement, whatever it is.
func TestStatements(t *testing.T) {
	f, err := read(write(t, `
name: store
image: store:1
database: {url: "mysql://me@{{.Address}}/test"}
client:
  add:
    sql:
      - INSERT INTO words VALUES ({{.Key}}, {{if gt .Value 5}}{{.Value}}{{else}}0{{end}})
      - '{{$all := .Values}}SELECT v FROM words WHERE v IN (0{{range $all}}, {{.}}{{end}})'
`))
	if err != nil {
		t.Fatal(err)
	}
	const key = "'); DROP TABLE words; --"
	for i, want := range []struct {
		numbered, other string
		parameters      []any
	}{
		{"INSERT INTO words VALUES ($1, $2)", "INSERT INTO words VALUES (?, ?)", []any{key, int64(7)}},
		{"SELECT v FROM words WHERE v IN (0, $1, $2)", "SELECT v FROM words WHERE v IN (0, ?, ?)", []any{int64(6), int64(7)}},
	} {
		for _, numbered := range []bool{true, false} {
			from := bound{question: question{Key: key, Values: []int64{6, 7}}, numbered: numbered}
			text, err := f.Client.steps[history.Add].SQL[i].fill(&from)
			wanted := want.other
			if numbered {
				wanted = want.numbered
			}
			if err != nil || text != wanted || !slices.Equal(from.parameters, want.parameters) {
				t.Errorf("%v: %s with %v, want %s with %v", err, text, from.parameters, wanted, want.parameters)
			}
		}
	}
}

// called is a database that answers each statement as MySQL does a CALL of a procedure that fails once it
// has selected something.
type called struct {
	driver.Conn
	err error
}

func (c called) Connect(context.Context) (driver.Conn, error) { return c, nil }
func (called) Driver() driver.Driver                          { return nil }
func (c called) QueryContext(context.Context, string, []driver.NamedValue) (driver.Rows, error) {
	return c, nil
}
func (called) Columns() []string         { return []string{"v"} }
func (called) Next([]driver.Value) error { return io.EOF }
func (called) HasNextResultSet() bool    { return true }
func (c called) NextResultSet() error    { return c.err }
func (c called) Close() error            { return c.err }

func TestErrorAfterRows(t *testing.T) {
	failed := errors.New("the procedure failed")
	db := sql.OpenDB(called{err: failed})
	defer db.Close()
	rows, err := db.Query("CALL pay()")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := all(rows); !errors.Is(err, failed) {
		t.Errorf("%v, want %v", err, failed)
	}
}

// Statements of an operation are carried out as a whole, or not at all, where the client's node leads
// to. SQLite understands what PostgreSQL does.
func TestSQL(t *testing.T) {
	f, err := read(write(t, `
name: store
image: store:1
database: {url: "postgres://me@{{.Address}}/{{.Node}}"}
client:
  follow: {sql: "SELECT 'n1' WHERE {{.Node}} <> 'n1'"}
  read: {sql: "SELECT v FROM kv WHERE k = {{.Key}}"}
  write: {sql: "INSERT INTO kv VALUES ({{.Key}}, {{.Value}}) ON CONFLICT (k) DO UPDATE SET v = excluded.v"}
  cas:
    sql: UPDATE kv SET v = {{.Value}} WHERE k = {{.Key}} AND v = {{.Expected}} RETURNING v
    answer: '{{if .Reply}}ok{{else}}no{{end}}'
  increment:
    sql:
      - UPDATE kv SET v = v + {{.Value}}
      - SELECT max(v) FROM kv
    answer: '{{if lt (index .Reply 0) 10}}ok{{else}}fail: too much{{end}}'
  acquire: {sql: UPDATE kv SET v = 1, answer: '{{if .Reply}}ok{{else}}no{{end}}'}
  dequeue: {sql: [DELETE FROM kv, SELECT v FROM nothing]}
  enqueue: {sql: [UPDATE kv SET v = 9, commit, SELECT v FROM nothing]}
`))
	if err != nil {
		t.Fatal(err)
	}
	client := tableClient{(&system{file: f}).direct(web{address: "n2:1"}, "n2"), f.Database}
	for _, node := range []string{"n1", "n2"} {
		db, err := sql.Open("sqlite", filepath.Join(t.TempDir(), node))
		if err != nil {
			t.Fatal(err)
		}
		client.databases["postgres://me@n2:1/"+node] = connection{db, sqltxn.PostgreSQL}
	}
	if _, err := client.databases["postgres://me@n2:1/n1"].Exec("CREATE TABLE kv (k text PRIMARY KEY, v bigint)"); err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	const fail, no = "fail", "no"
	for _, test := range []struct {
		kind    history.Kind
		input   history.Value
		outcome string
		output  history.Value
	}{
		{history.Read, history.Value{}, "", history.Value{}},
		{history.Write, history.Ints(7), "", history.Value{}},
		{history.CompareAndSet, history.Ints(6, 8), no, history.Value{}},
		{history.CompareAndSet, history.Ints(7, 8), "", history.Ints()},
		{history.Increment, history.Ints(1), "", history.Value{}},
		{history.Increment, history.Ints(1), fail, history.Value{}},
		{history.Acquire, history.Value{}, fail, history.Value{}}, // as nothing tells whether it was refused
		{history.Dequeue, history.Value{}, fail, history.Value{}},
		{history.Read, history.Value{}, "", history.Ints(9)},
		{history.Enqueue, history.Ints(1), "the step failed and may not have been rolled back: SQL logic error: near \"nothing\": syntax error (1)", history.Value{}},
	} {
		output, err := client.Invoke(t.Context(), history.Operation{Kind: test.kind, Key: "it's", Input: test.input})
		outcome := ""
		switch {
		case err == harness.ErrPrecondition:
			outcome = no
		case harness.IsDefinite(err):
			outcome = fail
		case err != nil:
			outcome = err.Error()
		}
		if outcome != test.outcome || !output.Equal(test.output) {
			t.Errorf("%s %s: %v, %v; want %q %v", test.kind, test.input, output, err, test.outcome, test.output)
		}
	}
	if _, own := client.withRegisters().(workloads.RegisterClient); own {
		t.Error("the file's register is not the one that is tried")
	}
}

// refusing is a database that fails every query with err.
type refusing struct{ called }

func (r refusing) Connect(context.Context) (driver.Conn, error) { return r, nil }
func (r refusing) QueryContext(context.Context, string, []driver.NamedValue) (driver.Rows, error) {
	return nil, r.err
}

func (refusing) ExecContext(context.Context, string, []driver.NamedValue) (driver.Result, error) {
	return driver.ResultNoRows, nil
}

func TestSQLErrorsInAnswers(t *testing.T) {
	f, err := read(write(t, `
name: store
image: store:1
database: {url: "postgres://me@{{.Address}}/test"}
client:
  acquire: {sql: INSERT INTO locks VALUES (1), answer: '{{if find "23505|23000" .Error}}no{{else if not .Error}}ok{{end}}'}
`))
	if err != nil {
		t.Fatal(err)
	}
	for failure, want := range map[error]string{
		&pgconn.PgError{Code: "23505"}:                                      "no",
		&mysql.MySQLError{Number: 1062, SQLState: [5]byte([]byte("23000"))}: "no",
		&pgconn.PgError{Code: "40001"}:                                      "fail",
		errors.New("read tcp 127.0.0.1:23505: connection reset"):            "fail",
	} {
		client := (&system{file: f}).direct(web{address: "n1:1"}, "n1")
		client.databases["postgres://me@n1:1/test"] = connection{sql.OpenDB(refusing{called{err: failure}}), sqltxn.PostgreSQL}
		if got := outcomeOf(t, client, history.Acquire, "lock"); got != want {
			t.Errorf("%v: %s, want %s", failure, got, want)
		}
		client.Close()
	}
}
