package campaign

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	_ "modernc.org/sqlite" // the driver "sqlite"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
)

// File is the database's name, in the directory of run directories.
const File = "campaigns.db"

// form is the version of the schema, kept as SQLite's user_version.
const form = 3

// Times are in nanoseconds, those of day since 1970. Seeds are stored as signed numbers.
const schema = `
CREATE TABLE campaign (
	id      TEXT PRIMARY KEY,
	name    TEXT NOT NULL,
	plan    TEXT NOT NULL,
	seed    INTEGER NOT NULL,
	trials  INTEGER NOT NULL,
	started INTEGER NOT NULL,
	spent   INTEGER NOT NULL,
	ended   INTEGER NOT NULL
) STRICT;
CREATE TABLE cell (
	id       INTEGER PRIMARY KEY,
	target   TEXT NOT NULL,
	workload TEXT NOT NULL,
	nemesis  TEXT NOT NULL,
	world    TEXT NOT NULL,
	flags    TEXT NOT NULL,
	UNIQUE (target, workload, nemesis, world, flags)
) STRICT;
CREATE TABLE run (
	campaign   TEXT NOT NULL REFERENCES campaign,
	cell       INTEGER NOT NULL REFERENCES cell,
	seed       INTEGER NOT NULL,
	started    INTEGER NOT NULL,
	took       INTEGER NOT NULL,
	verdict    TEXT NOT NULL,
	as_claimed TEXT NOT NULL,
	anomalies  TEXT NOT NULL,
	first      INTEGER NOT NULL,
	sentence   TEXT NOT NULL,
	why        TEXT NOT NULL,
	dir        TEXT NOT NULL,
	smaller    TEXT NOT NULL,
	command    TEXT NOT NULL,
	PRIMARY KEY (campaign, cell, seed)
) STRICT;
CREATE INDEX run_started ON run (started);
`

// migrations lead from each version of the schema to the next. The added columns contain JSON.
var migrations = [form]string{schema, `
ALTER TABLE run ADD COLUMN unexpected TEXT NOT NULL DEFAULT 'null';
ALTER TABLE run ADD COLUMN caveats TEXT NOT NULL DEFAULT 'null';
`, `
ALTER TABLE run ADD COLUMN promises TEXT NOT NULL DEFAULT 'null';
`}

// addedColumns selects those columns in each version, because reading a database does not migrate it.
var addedColumns = [form + 1]string{1: "'null', 'null', 'null'", 2: "unexpected, caveats, 'null'", 3: "unexpected, caveats, promises"}

// A Database is a file of SQLite. Its methods may be called concurrently, and by several processes.
type Database struct {
	// Dir is the directory of run directories.
	Dir string
	db  *sql.DB
}

// Create opens the database of a directory for writing, and makes both if they are not there.
func Create(dir string) (*Database, error) {
	if err := rundir.Make(dir); err != nil {
		return nil, err
	}
	return open(dir, "rwc", "foreign_keys(1)", (*Database).prepare)
}

// Open opens the database of a directory for reading. If there is none, the error is
// fs.ErrNotExist.
func Open(dir string) (*Database, error) {
	if _, err := os.Stat(filepath.Join(dir, File)); err != nil {
		return nil, err
	}
	// The mode is rw because SQLite has to clean up after a campaign was killed.
	return open(dir, "rw", "query_only(1)", func(d *Database) error {
		version, err := d.version(d.db)
		if err == nil && version == 0 { // its campaign was killed before it had begun
			err = fs.ErrNotExist
		}
		return err
	})
}

func open(dir, mode, pragma string, check func(*Database) error) (*Database, error) {
	path, err := filepath.Abs(filepath.Join(dir, File))
	if err != nil {
		return nil, err
	}
	source := url.URL{Scheme: "file", Path: path, RawQuery: url.Values{
		"mode": {mode}, "_txlock": {"immediate"}, "_pragma": {"busy_timeout(60000)", pragma},
	}.Encode()}
	db, err := sql.Open("sqlite", source.String())
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(1) // who writes waits here, and not for a lock of the file
	d := &Database{Dir: dir, db: db}
	if err := check(d); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", filepath.Join(dir, File), err), d.Close())
	}
	return d, nil
}

// Close closes the file.
func (d *Database) Close() error { return d.db.Close() }

func (d *Database) version(from interface{ QueryRow(string, ...any) *sql.Row }) (version int, err error) {
	err = from.QueryRow("PRAGMA user_version").Scan(&version)
	if err == nil && version > form {
		err = fmt.Errorf("the database has schema version %d, but this program supports up to %d; upgrade rashomon", version, form)
	}
	return version, err
}

// prepare makes the tables of a new database. An older one stays as it is until a run is recorded.
func (d *Database) prepare() error {
	return d.change(func(tx *sql.Tx) error {
		if version, err := d.version(tx); err != nil || version > 0 {
			return err
		}
		return d.migrate(tx)
	})
}

// migrate brings the tables up to date.
func (d *Database) migrate(tx *sql.Tx) error {
	version, err := d.version(tx)
	if err != nil || version == form {
		return err
	}
	_, err = tx.Exec(strings.Join(migrations[max(version, 0):], "") + fmt.Sprintf("PRAGMA user_version = %d", form))
	return err
}

// change has all of f's changes made, or none.
func (d *Database) change(f func(tx *sql.Tx) error) error {
	tx, err := d.db.Begin()
	if err != nil {
		return err
	}
	if err := f(tx); err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}

// Save enters a campaign, or what is new of it.
func (d *Database) Save(c Campaign) error {
	_, err := d.db.Exec(`INSERT INTO campaign VALUES (?, ?, ?, ?, ?, ?, ?, ?)
		ON CONFLICT DO UPDATE SET trials = excluded.trials, spent = max(spent, excluded.spent), ended = excluded.ended`,
		c.ID, c.Name, c.Plan, int64(c.Seed), c.Trials, c.Started.UnixNano(), c.Spent, c.Ended)
	return err
}

// Record enters runs, whose campaigns must have been saved. What is there already of the same trial
// stays, unless that could not be carried out; if it was made small since, that is added.
func (d *Database) Record(runs ...Run) error {
	return d.change(func(tx *sql.Tx) error {
		if err := d.migrate(tx); err != nil {
			return err
		}
		for _, r := range runs {
			var cell int64
			if err := tx.QueryRow(`INSERT INTO cell (target, workload, nemesis, world, flags) VALUES (?, ?, ?, ?, ?)
				ON CONFLICT DO UPDATE SET target = target RETURNING id`,
				r.Cell.Target, r.Cell.Workload, r.Cell.Nemesis, r.Cell.World, r.Cell.Flags).Scan(&cell); err != nil {
				return err
			}
			if _, err := tx.Exec(`DELETE FROM run WHERE campaign = ? AND cell = ? AND seed = ? AND verdict = ''`, r.Campaign, cell, int64(r.Seed)); err != nil {
				return err
			}
			unexpected, _ := json.Marshal(r.Unexpected) // plain data cannot fail
			caveats, _ := json.Marshal(r.NotTested)
			promises, _ := json.Marshal(r.Promises)
			if _, err := tx.Exec(`INSERT INTO run VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
				ON CONFLICT DO UPDATE SET smaller = excluded.smaller WHERE smaller = '' AND dir = excluded.dir`,
				r.Campaign, cell, int64(r.Seed), r.Started.UnixNano(), r.Took, r.Verdict, r.AsClaimed, strings.Join(r.Anomalies, listed),
				r.First, r.Sentence, r.Why, r.Dir, r.Smaller, r.Command, string(unexpected), string(caveats), string(promises)); err != nil {
				return err
			}
		}
		return nil
	})
}

// Shrunk enters the run directory to which a run was shrunk.
func (d *Database) Shrunk(r Run, smaller string) error {
	_, err := d.db.Exec(`UPDATE run SET smaller = ? WHERE campaign = ? AND dir = ?`, smaller, r.Campaign, r.Dir)
	return err
}

const listed = ", " // between anomalies, whose names have no comma

// Campaigns returns those of a name, or all if it is empty, the newest first.
func (d *Database) Campaigns(name string) (all []Campaign, err error) {
	rows, err := d.db.Query(`SELECT id, name, plan, seed, trials, started, spent, ended FROM campaign WHERE ? IN ('', name) ORDER BY started DESC, id DESC`, name)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var c Campaign
		var seed, started int64
		if err := rows.Scan(&c.ID, &c.Name, &c.Plan, &seed, &c.Trials, &started, &c.Spent, &c.Ended); err != nil {
			return nil, err
		}
		c.Seed, c.Started = uint64(seed), time.Unix(0, started)
		all = append(all, c)
	}
	return all, rows.Err()
}

// Before returns the runs of the campaign of the same name that began last before this one.
func (d *Database) Before(c Campaign) ([]Run, error) {
	all, err := d.Campaigns(c.Name)
	for _, other := range all {
		if other.ID != c.ID && other.Started.Before(c.Started) { // shards of one do not begin at once
			return d.Runs(Filter{Campaign: other.ID})
		}
	}
	return nil, err
}

// A Filter chooses runs. Of its fields, the empty ones choose all.
type Filter struct {
	Campaign string // its ID
	Target   string // "raft" are also those with options
	Workload string
	Nemesis  string
	World    string
	Verdict  checker.Verdict
	Anomaly  string
	Since    time.Time
	Most     int // so many, the newest
}

// Runs returns those that the filter chooses, the newest first.
func (d *Database) Runs(f Filter) (all []Run, err error) {
	since, most := int64(0), -1
	if !f.Since.IsZero() {
		since = f.Since.UnixNano()
	}
	if f.Most > 0 {
		most = f.Most
	}
	version, err := d.version(d.db)
	if err != nil {
		return nil, err
	}
	rows, err := d.db.Query(`SELECT campaign, target, workload, nemesis, world, flags, seed, started, took, verdict, as_claimed, anomalies, first, sentence, why, dir, smaller, command, `+addedColumns[max(version, 1)]+`
		FROM run JOIN cell ON cell.id = run.cell
		WHERE ?1 IN ('', campaign) AND (?2 IN ('', target) OR substr(target, 1, length(?2) + 1) = ?2 || ':')
		AND ?3 IN ('', workload) AND ?4 IN ('', nemesis) AND ?5 IN ('', world) AND ?6 IN ('', verdict)
		AND (?7 = '' OR instr(', ' || anomalies || ',', ', ' || ?7 || ',')) AND started >= ?8
		ORDER BY started DESC, campaign, cell.id, seed LIMIT ?9`,
		f.Campaign, f.Target, f.Workload, f.Nemesis, f.World, f.Verdict, f.Anomaly, since, most)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var r Run
		var seed, started int64
		var anomalies string
		var unexpected, caveats, promises []byte
		if err := rows.Scan(&r.Campaign, &r.Cell.Target, &r.Cell.Workload, &r.Cell.Nemesis, &r.Cell.World, &r.Cell.Flags, &seed, &started,
			&r.Took, &r.Verdict, &r.AsClaimed, &anomalies, &r.First, &r.Sentence, &r.Why, &r.Dir, &r.Smaller, &r.Command, &unexpected, &caveats, &promises); err != nil {
			return nil, err
		}
		if err := errors.Join(json.Unmarshal(unexpected, &r.Unexpected), json.Unmarshal(caveats, &r.NotTested), json.Unmarshal(promises, &r.Promises)); err != nil {
			return nil, fmt.Errorf("seed %d of campaign %s is damaged: %w", uint64(seed), r.Campaign, err)
		}
		r.Seed, r.Started = uint64(seed), time.Unix(0, started)
		if anomalies != "" {
			r.Anomalies = strings.Split(anomalies, listed)
		}
		all = append(all, r)
	}
	return all, rows.Err()
}
