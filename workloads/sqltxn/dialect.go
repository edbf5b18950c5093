package sqltxn

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
)

// A Dialect is how a database is told what to do. Keys are text of at most 100 bytes; a list is a
// text of its elements, with commas between them, so that appending is one statement.
type Dialect struct {
	// Create makes the tables, if they are not there.
	Create []string
	// Begin begins a transaction. %s is the level, such as "Repeatable Read"; for the database's
	// default, statements that have it are left out. Leave it empty for a database without transactions.
	Begin []string
	// ReadList and ReadRegister take a key, and return a row of one column or none.
	ReadList, ReadRegister string
	// Append takes a key and the element as text, Write a key and an integer. Both must do also if
	// the key is not there yet.
	Append, Write string
	// Swap takes an integer, a key and the integer that is to be replaced. It is for the workload
	// register, and may be empty.
	Swap string
}

// PostgreSQL is also what CockroachDB and YugabyteDB understand.
var PostgreSQL = Dialect{
	Create: []string{
		`CREATE TABLE IF NOT EXISTS lists (k text PRIMARY KEY, v text NOT NULL)`,
		`CREATE TABLE IF NOT EXISTS registers (k text PRIMARY KEY, v bigint NOT NULL)`,
	},
	Begin:        []string{`BEGIN`, `SET TRANSACTION ISOLATION LEVEL %s`},
	ReadList:     `SELECT v FROM lists WHERE k = $1`,
	ReadRegister: `SELECT v FROM registers WHERE k = $1`,
	Append:       `INSERT INTO lists (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = lists.v || ',' || excluded.v`,
	Write:        `INSERT INTO registers (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = excluded.v`,
	Swap:         `UPDATE registers SET v = $1 WHERE k = $2 AND v = $3`,
}

// MySQL is also MariaDB's.
var MySQL = Dialect{
	Create: []string{
		`CREATE TABLE IF NOT EXISTS lists (k VARBINARY(100) PRIMARY KEY, v LONGTEXT NOT NULL) ENGINE=InnoDB`,
		`CREATE TABLE IF NOT EXISTS registers (k VARBINARY(100) PRIMARY KEY, v BIGINT NOT NULL) ENGINE=InnoDB`,
	},
	Begin:        []string{`SET TRANSACTION ISOLATION LEVEL %s`, `START TRANSACTION`},
	ReadList:     `SELECT v FROM lists WHERE k = ?`,
	ReadRegister: `SELECT v FROM registers WHERE k = ?`,
	Append:       `INSERT INTO lists (k, v) VALUES (?, ?) ON DUPLICATE KEY UPDATE v = CONCAT(v, ',', VALUES(v))`,
	Write:        `INSERT INTO registers (k, v) VALUES (?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v)`,
	Swap:         `UPDATE registers SET v = ? WHERE k = ? AND v = ?`,
}

// Prepare makes the tables. A Target's Prepare calls it.
func (d Dialect) Prepare(ctx context.Context, db *sql.DB) error {
	for _, statement := range d.Create {
		if _, err := db.ExecContext(ctx, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// begin returns the statements that begin a transaction of the level.
func (d Dialect) begin(level sql.IsolationLevel) []string {
	var statements []string
	for _, statement := range d.Begin {
		switch {
		case !strings.Contains(statement, "%s"):
			statements = append(statements, statement)
		case level != sql.LevelDefault:
			statements = append(statements, fmt.Sprintf(statement, level))
		}
	}
	return statements
}
