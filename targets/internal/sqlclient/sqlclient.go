// Package sqlclient reaches SQL databases over the connections of a cluster.
package sqlclient

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/workloads/sqltxn"
)

// A Dial connects to an address, as cluster.Cluster's does.
type Dial func(ctx context.Context, address string) (net.Conn, error)

// Open returns the database of a URL such as postgres://me:secret@n1:5432/test or mysql://…, whose
// parameters are those of the driver. There is TLS only if they ask for it. The database is reached
// over one connection, as soon as that is needed.
func Open(name string, dial Dial) (*sql.DB, sqltxn.Dialect, error) {
	at, err := url.Parse(name)
	if wrong, ok := errors.AsType[*url.Error](err); ok {
		err = fmt.Errorf("invalid database URL: %w", wrong.Err) // without the URL, which may have a password
	}
	if err != nil {
		return nil, sqltxn.Dialect{}, err
	}
	var db *sql.DB
	dialect := sqltxn.PostgreSQL
	switch at.Scheme {
	case "postgres", "postgresql":
		db, err = openPostgreSQL(at, dial)
	case "mysql", "mariadb":
		dialect = sqltxn.MySQL
		db, err = openMySQL(at, dial)
	default:
		err = fmt.Errorf("unsupported database URL %q (want postgres://USER@HOST:PORT/NAME or mysql://USER@HOST:PORT/NAME)", at.Redacted())
	}
	if err != nil {
		return nil, sqltxn.Dialect{}, err
	}
	db.SetMaxOpenConns(1)
	return db, dialect, nil
}

func openPostgreSQL(at *url.URL, dial Dial) (*sql.DB, error) {
	if parameters := at.Query(); !parameters.Has("sslmode") {
		parameters.Set("sslmode", "disable")
		at.RawQuery = parameters.Encode()
	}
	config, err := pgx.ParseConfig(at.String())
	if err != nil {
		return nil, err
	}
	config.DialFunc = func(ctx context.Context, _, address string) (net.Conn, error) { return dial(ctx, address) }
	config.LookupFunc = func(_ context.Context, host string) ([]string, error) { return []string{host}, nil }
	config.Tracer = serverTracer{}
	return stdlib.OpenDB(*config), nil
}

// At returns a Dial whose connections to PostgreSQL report the node that they lead to with
// harness.ServedBy. The map has the nodes by address.
func At(dial Dial, nodes map[string]cluster.Node) Dial {
	return func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		return nodeConn{conn, nodes[address]}, nil
	}
}

type nodeConn struct {
	net.Conn
	node cluster.Node
}

type serverTracer struct{}

func (serverTracer) TraceQueryStart(ctx context.Context, conn *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	if to, ok := conn.PgConn().Conn().(nodeConn); ok {
		harness.ServedBy(ctx, to.node)
	}
	return ctx
}

func (serverTracer) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}

func openMySQL(at *url.URL, dial Dial) (*sql.DB, error) {
	config, err := mysql.ParseDSN("tcp(" + at.Host + ")/" + strings.TrimPrefix(at.Path, "/") + "?" + at.RawQuery)
	if err != nil {
		return nil, err
	}
	config.User = at.User.Username()
	config.Passwd, _ = at.User.Password()
	config.InterpolateParams = true // in one message, not three
	config.Logger = &mysql.NopLogger{}
	config.DialFunc = func(ctx context.Context, _, address string) (net.Conn, error) { return dial(ctx, address) }
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	return sql.OpenDB(connector), nil
}
