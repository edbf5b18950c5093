package sim

import (
	"context"
	"testing"
	"time"
)

func TestTracedStopSignalsTheMainProcess(t *testing.T) {
	wantProcesses(t)
	const server = `sh -c "trap 'echo ended; exit' TERM; sleep 100 & wait"`
	for _, test := range []struct{ script, output, unforwarded string }{
		{`trap 'sleep 1; echo saved; kill $server; wait' TERM; ` + server + ` & server=$!; wait`, "saved\nended", ""},
		{server + "; true", "", "sh does not pass the stop signal on to sh"},
		{`trap exit TERM; ` + server + ` & wait`, "", "sh exits on the stop signal and leaves sh running"},
	} {
		var unforwarded string
		program := traced("sh", "-c", test.script)
		program.act = func(ctx context.Context, s *simulation) error {
			_, err := s.Stop(ctx, "n1", 10*time.Second)
			unforwarded = s.Unforwarded("n1")
			return err
		}
		if output := program.run(t).output(); output != test.output || unforwarded != test.unforwarded {
			t.Errorf("%s: logged %q and noted %q, want %q and %q", test.script, output, unforwarded, test.output, test.unforwarded)
		}
	}
}
