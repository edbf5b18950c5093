package fromfile

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	syntax "text/template/parse"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/workloads/sqltxn"
)

// A database is what nodes serve that speak SQL.
type database struct {
	URL       text   `json:"url" jsonschema:"connection URL of a node's database, such as postgres://me@{{.Address}}/test or mysql://root@{{.Address}}/test"`
	Isolation text   `json:"isolation,omitempty" jsonschema:"transaction isolation level, such as serializable, or none for a database or tables without transactions (default: the database's default)"`
	Prepare   []text `json:"prepare,omitempty" jsonschema:"SQL statements to run once, before the workload starts"`
}

// validate refuses what no trial could use.
func (d *database) validate(example question) error {
	if d.URL.isEmpty() {
		return errors.New(`database: missing key "url"; add one such as "postgres://me@{{.Address}}/test"`)
	}
	a := asker{databases: map[string]connection{}}
	defer a.close()
	if _, err := a.transactions(d, example); err != nil {
		return err
	}
	_, err := fill(d.Prepare, example)
	return err
}

var levels = []sql.IsolationLevel{sql.LevelReadUncommitted, sql.LevelReadCommitted, sql.LevelRepeatableRead, sql.LevelSerializable}

// noIsolation declares that each statement takes effect at once.
const noIsolation = "none"

// level is that of clients' transactions.
func (d *database) level(q question) (sql.IsolationLevel, error) {
	said, err := d.Isolation.fill(q)
	if said == "" || strings.EqualFold(said, noIsolation) || err != nil {
		return sql.LevelDefault, err
	}
	for _, level := range levels {
		if strings.EqualFold(strings.ReplaceAll(said, "-", " "), level.String()) {
			return level, nil
		}
	}
	return 0, d.Isolation.wrong(fmt.Errorf("unknown isolation level %q (want read uncommitted, read committed, repeatable read, serializable or none)", said))
}

// statements are one or a list.
type statements []text

// UnmarshalYAML implements yaml.NodeUnmarshaler.
func (s *statements) UnmarshalYAML(node ast.Node) error {
	if _, list := node.(*ast.SequenceNode); list {
		if err := yaml.NodeToValue(node, (*[]text)(s)); err != nil {
			return err
		}
	} else {
		*s = make(statements, 1)
		if err := (*s)[0].UnmarshalYAML(node); err != nil {
			return err
		}
	}
	for _, statement := range *s {
		if statement.isEmpty() {
			return &yaml.SyntaxError{Message: "want an SQL statement", Token: node.GetToken()}
		}
		for _, t := range statement.template.Templates() {
			eachOutput(t.Root, bind)
		}
	}
	isUndone("SELECT 1") // which compiles its expressions before a simulation begins
	return nil
}

// bind has what an action prints go through bound.Bind.
func bind(action *syntax.ActionNode) {
	appendCommand(action, &syntax.VariableNode{NodeType: syntax.NodeVariable, Pos: action.Pos, Ident: []string{"$", "Bind"}})
}

// bound is what a statement is filled in from. Values are no part of its text, but parameters.
type bound struct {
	question
	numbered   bool // $1, and not ?
	parameters []any
}

// Bind adds a parameter, and returns what stands for it.
func (b *bound) Bind(value any) string {
	b.parameters = append(b.parameters, value)
	if b.numbered {
		return fmt.Sprintf("$%d", len(b.parameters))
	}
	return "?"
}

// describe returns the statements and their parameters, for the log of requests.
func (s statements) describe(q question) string {
	from := bound{question: q}
	filled, _ := fill(s, &from) // carryOut reports the error.
	return fmt.Sprint(strings.Join(filled, "; "), " ", from.parameters)
}

// A connection is one to a node's database.
type connection struct {
	*sql.DB
	dialect sqltxn.Dialect
}

// connect returns the node's database, over a connection that the asker keeps.
func (a *asker) connect(d *database, q question) (c connection, err error) {
	url, err := d.URL.fill(q)
	if err != nil {
		return c, err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if known, ok := a.databases[url]; ok {
		return known, nil
	}
	if c, err = a.openDatabase(url); err != nil {
		return c, d.URL.wrong(err)
	}
	a.databases[url] = c
	return c, nil
}

// transactions returns a client of the node's database, which the asker closes.
func (a *asker) transactions(d *database, q question) (*sqltxn.Client, error) {
	level, err := d.level(q)
	if err != nil {
		return nil, err
	}
	c, err := a.connect(d, q)
	if err != nil {
		return nil, err
	}
	if said, _ := d.Isolation.fill(q); strings.EqualFold(said, noIsolation) { // level has reported the error.
		c.dialect.Begin = nil
	}
	return sqltxn.New(c.DB, level, c.dialect), nil
}

// A querier is a database, or a connection that has a transaction.
type querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

// askSQL has a step's statements carried out. Those of an operation are a transaction, which is
// committed if the answer is ok or no, as only then is that true.
func (a *asker) askSQL(ctx context.Context, s *step, r *reply) (words []string, err error) {
	at, err := a.connect(s.database, r.question)
	if err != nil {
		return nil, harness.Definite(err)
	}
	var answered error
	outlives := false
	carryOut := func(by querier) (err error) {
		r.sent = s.SQL.describe(r.question)
		var values []any
		if values, outlives, err = s.SQL.carryOut(ctx, by, at.dialect, r.question); err != nil {
			return err
		}
		r.Reply = values
		words, answered = s.read(r)
		switch {
		case !errors.Is(answered, harness.ErrPrecondition):
		case values == nil:
			answered = errMute
		default:
			return nil
		}
		return answered
	}
	if r.operation() == "" {
		err = carryOut(at)
	} else if client, wrong := a.transactions(s.database, r.question); wrong != nil {
		err = harness.Definite(wrong)
	} else {
		err = client.Within(ctx, func(conn *sql.Conn) error { return carryOut(conn) })
		if err != nil && outlives && !harness.IsDefinite(answered) {
			err = fmt.Errorf("the step failed and may not have been rolled back: %v", err) // no longer definite
		}
	}
	if r.Error = sqlError(err); r.Error != "" {
		r.Reply = nil
		return s.readError(r, err)
	}
	return words, cmp.Or(err, answered)
}

// errMute is of a statement that has no rows whatever it does, as an UPDATE without RETURNING.
var errMute = errors.New("cannot trust the answer \"no\" because the last statement never returns rows; add RETURNING or a final SELECT")

// carryOut returns all values of the rows that the last statement has, nil if it can have none, and whether
// anything may outlive a ROLLBACK.
func (s statements) carryOut(ctx context.Context, by querier, dialect sqltxn.Dialect, q question) (values []any, outlives bool, err error) {
	for _, statement := range s {
		from := bound{question: q, numbered: strings.Contains(dialect.ReadRegister, "$1")}
		text, err := statement.fill(&from)
		if err != nil {
			return nil, outlives, err
		}
		outlives = outlives || !isUndone(text)
		rows, err := by.QueryContext(ctx, text, from.parameters...)
		if err != nil {
			return nil, outlives, err
		}
		if values, err = all(rows); err != nil {
			return nil, outlives, err
		}
	}
	return values, outlives, nil
}

// valuesLimit bounds a reply.
const valuesLimit = 1 << 20

// all are the rows' values, one after the other.
func all(rows *sql.Rows) (values []any, err error) {
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	if len(columns) > 0 {
		values = []any{}
	}
	for rows.Next() {
		row := make([]any, len(columns))
		into := make([]any, len(columns))
		for i := range row {
			into[i] = &row[i]
		}
		if err := rows.Scan(into...); err != nil {
			return nil, err
		}
		for i, value := range row {
			if bytes, ok := value.([]byte); ok {
				row[i] = string(bytes)
			}
		}
		if values = append(values, row...); len(values) > valuesLimit {
			return nil, fmt.Errorf("the reply has more than %d values", valuesLimit)
		}
	}
	return values, cmp.Or(rows.Err(), rows.Close()) // the latter is of what follows the rows, as in a CALL
}
