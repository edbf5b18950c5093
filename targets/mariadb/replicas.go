package mariadb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// awaitReplicas waits until every replica has applied all that the primary, db, has logged. Without
// this check, a cluster that never replicates would be tested as if it did.
func awaitReplicas(ctx context.Context, c cluster.Cluster, db *sql.DB) error {
	var position string
	if err := db.QueryRowContext(ctx, "SELECT @@gtid_binlog_pos").Scan(&position); err != nil {
		return fmt.Errorf("query %s for its replication position: %w", primary, err)
	}
	for _, node := range c.Nodes() {
		if node == primary {
			continue
		}
		replica, err := connect(c, c.Address(node))
		if err != nil {
			return err
		}
		err = awaitPosition(ctx, replica, position)
		replica.Close()
		if err != nil {
			return fmt.Errorf("%s is not replicating from %s: %w", node, primary, err)
		}
	}
	return nil
}

// awaitPosition waits until a replica has reached a position. It fails early if replication has
// stopped.
func awaitPosition(ctx context.Context, replica *sql.DB, position string) error {
	state := "no replica status"
	for {
		var result int // 0 if the position was reached
		if err := replica.QueryRowContext(ctx, "SELECT MASTER_GTID_WAIT(?, 0)", position).Scan(&result); err != nil {
			return fmt.Errorf("%s: %w", state, err)
		}
		if result == 0 {
			return nil
		}
		status, err := replicaStatus(ctx, replica)
		if err != nil {
			return fmt.Errorf("%s: %w", state, err)
		}
		if len(status) == 0 {
			return errors.New("the server is not configured as a replica")
		}
		state = fmt.Sprintf("I/O thread running: %s %q, SQL thread running: %s %q",
			status["Slave_IO_Running"], status["Last_IO_Error"], status["Slave_SQL_Running"], status["Last_SQL_Error"])
		if status["Slave_IO_Running"] == "No" || status["Slave_SQL_Running"] == "No" {
			return fmt.Errorf("replication has stopped: %s", state)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// replicaStatus returns the columns of SHOW SLAVE STATUS, or none if the server is no replica.
func replicaStatus(ctx context.Context, replica *sql.DB) (map[string]string, error) {
	rows, err := replica.QueryContext(ctx, "SHOW SLAVE STATUS")
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	names, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	if !rows.Next() {
		return nil, rows.Err()
	}
	values := make([]any, len(names))
	for i := range values {
		values[i] = new(sql.NullString)
	}
	if err := rows.Scan(values...); err != nil {
		return nil, err
	}
	status := map[string]string{}
	for i, name := range names {
		status[name] = values[i].(*sql.NullString).String
	}
	return status, nil
}
