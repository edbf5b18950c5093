package scenarios_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/rashomon-io/rashomon/rashomontest"
	_ "github.com/rashomon-io/rashomon/rashomontest/containers"
)

// pay is the code under test. It retries until the database answers, so it must recognize a payment that was stored.
func pay(ctx context.Context, db *pgxpool.Pool, order int) (err error) {
	for attempt := range 3 {
		id := fmt.Sprint(order)
		if *bug {
			id = fmt.Sprint(order, "/", attempt)
		}
		if _, err = db.Exec(ctx, "INSERT INTO payments VALUES ($1, $2) ON CONFLICT DO NOTHING", id, order); err == nil {
			return nil
		}
	}
	return err
}

// A payment is stored once, although the reply to its first attempt is lost.
func TestRetryPaysOnce(t *testing.T) {
	postgres := rashomontest.System{Image: "postgres:15", Nodes: 1, Port: 5432, Env: func(rashomontest.Node) []string {
		return []string{"POSTGRES_PASSWORD=secret"}
	}}
	rashomontest.Play(t, postgres, func(s *rashomontest.Scenario) {
		// Each query is one round trip on one connection, so the lost reply is that of the insert.
		ctx, options := s.Context(), "?sslmode=disable&default_query_exec_mode=simple_protocol&pool_max_conns=1"
		config, err := pgxpool.ParseConfig("postgres://postgres:secret@" + s.Address("n1") + options)
		require.NoError(s, err)
		db, err := pgxpool.NewWithConfig(ctx, config)
		require.NoError(s, err)
		defer db.Close()
		s.Await("the table", func() error {
			_, err := db.Exec(ctx, "CREATE TABLE IF NOT EXISTS payments (id text PRIMARY KEY, purchase int)")
			return err
		})

		s.Inject("lostreply:clients-n1:reset")
		require.NoError(s, pay(ctx, db, 7))

		var payments int
		require.NoError(s, db.QueryRow(ctx, "SELECT count(*) FROM payments WHERE purchase = 7").Scan(&payments))
		require.Equal(s, 1, payments)
	})
}
