package rashomontest_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// importer returns the example store with a load that writes one record in each run, and a check that reads them all.
func importer() rashomontest.System {
	system := store
	system.Dial, system.Nodes, system.Faults, system.Duration, system.Rate = nil, 3, "powerloss:all", 3*time.Second, 20
	system.Drivers.Load = func(ctx context.Context, run rashomontest.DriverRun) error {
		c, _ := store.Dial(ctx, run.Address) // It only makes a client.
		key := fmt.Sprint("record", run.Number)
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		if err := errors.Join(c.(client).Write(ctx, key, 1), c.Close()); err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(run.Dir, key), nil, 0o600)
	}
	system.Drivers.Check = func(ctx context.Context, run rashomontest.DriverRun) error {
		c, _ := store.Dial(ctx, run.Address)
		records, err := os.ReadDir(run.Dir)
		for _, record := range records {
			if _, found, err := c.(client).Read(ctx, record.Name()); !found {
				return errors.Join(fmt.Errorf("%s is missing", record.Name()), err, c.Close())
			}
		}
		return errors.Join(err, c.Close())
	}
	return system
}

func TestDriversPassCorrectStore(t *testing.T) {
	testtier.Full(t, "builds the test and a server for the simulation")
	setFlag(t, "rashomon.seed", "1")
	r := record(t)
	rashomontest.Run(r, importer())
	if r.failures.Len() > 0 || !strings.Contains(r.logs.String(), "drivers' own checks") {
		t.Errorf("%s\n%s", &r.failures, &r.logs)
	}
}

func TestDriversFindLostRecords(t *testing.T) {
	testtier.Full(t, "builds the test and a server for the simulation")
	setFlag(t, "rashomon.seed", "1")
	r, unsynced := record(t), importer()
	unsynced.Args = func(n rashomontest.Node) []string { return append(store.Args(n), "-sync=false") }
	rashomontest.Run(r, unsynced)
	if failures := r.failures.String(); !strings.Contains(failures, "check failed") || !strings.Contains(failures, "missing") {
		t.Errorf("%s\n%s", failures, &r.logs)
	}
}

func TestInvalidDrivers(t *testing.T) {
	run := func(context.Context, rashomontest.DriverRun) error { return nil }
	for want, drivers := range map[string]rashomontest.Drivers{
		"needs Dial":               {},
		"needs a load":             {Check: run},
		"nothing would be checked": {Load: run},
		"its settings need a Load": {Check: run, History: "h"},
		"not within":               {Load: run, History: "/h"},
		"is unknown":               {Load: run, History: "h", HistoryModel: "x"},
		"want a positive duration": {Load: run, Check: run, Timeout: -1},
	} {
		if _, err := (rashomontest.System{Command: "a", Drivers: drivers}).Target(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
