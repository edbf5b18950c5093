//go:build !rashomon_slim || rashomon_sql

package fromfile

import (
	"errors"

	"github.com/go-sql-driver/mysql"

	"github.com/rashomon-io/rashomon/targets/internal/sqlclient"
)

func (a *asker) openDatabase(url string) (connection, error) {
	db, dialect, err := sqlclient.Open(url, a.dial)
	return connection{db, dialect}, err
}

// sqlError returns the error that the database server has sent, or "" if err is another failure.
func sqlError(err error) string {
	type stated interface {
		error
		SQLState() string
	}
	if sent, ok := errors.AsType[stated](err); ok {
		return sent.Error()
	}
	if sent, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return sent.Error()
	}
	return ""
}
