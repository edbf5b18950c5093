package fromfile

import "testing"

func TestOnlyChangesOfRowsAreUndone(t *testing.T) {
	for statement, undone := range map[string]bool{
		`UPDATE s SET n = n + 1`: true,
		`INSERT INTO kv (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = coalesce(kv.v, 0) RETURNING v;`: true,
		`INSERT INTO app.kv(k, v) VALUES (?, ?) ON DUPLICATE KEY UPDATE v = CONCAT(v, VALUES(v))`:                true,
		`WITH a (n) AS (SELECT 1), b (n) AS (DELETE FROM q WHERE id IN (SELECT min(id) FROM q)) SELECT 1`:        true,
		"-- uses nextval(s); or not\nINSERT INTO \"log\" (note) VALUES ('nextval(s); done')":                     true,

		`SELECT nextval('s')`:                         false,
		`INSERT INTO t (id) VALUES (SetVal ('s', 1))`: false,
		`SELECT pg_try_advisory_lock($1)`:             false,
		`SELECT GET_LOCK(?, 0)`:                       false,
		`SELECT NEXT VALUE FOR s`:                     false,
		`SELECT s.nextval`:                            false,
		`SELECT app.count($1)`:                        false,
		`SELECT "bump"($1)`:                           false,
		`SELECT 1, bump(k) AS n FROM t`:               false,
		`CALL bump()`:                                 false,
		`UPDATE s SET n = 1; COMMIT`:                  false,
	} {
		if got := isUndone(statement); got != undone {
			t.Errorf("%s: got %t", statement, got)
		}
	}
}
