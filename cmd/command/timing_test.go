package command

import (
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestRepeatCommandHasTheChosenTiming(t *testing.T) {
	for want, timing := range map[string]harness.Timing{
		"rashomon run store --nodes 3 --warmup 1s --seed 7": {},
		"rashomon run store --interval 1.5s --nodes 3 --rate 600 --warmup 1s --timeout 250ms --seed 7": {
			Timeout: 250 * time.Millisecond, Rate: 600, Paced: true,
		},
		"rashomon run store --waits heal1=17.2s,inject2=800ms --nodes 3 --warmup 4s --seed 7": {
			Quiet: 4 * time.Second, Paced: true,
			Waits: []history.Wait{{Fault: 1, Heal: true, Length: 17200 * time.Millisecond}, {Fault: 2, Length: 800 * time.Millisecond}},
		},
	} {
		flags, run := trialFlags{of: Command{Name: "rashomon"}}, &cobra.Command{Use: "run"}
		flags.register(run, runDuration)
		if err := run.ParseFlags([]string{"--nodes", "3", "--warmup", "1s"}); err != nil {
			t.Fatal(err)
		}
		trial := harness.Trial{Seed: 7}
		flags.setCommand(run, "store", &trial)
		if got := trial.Repeat(timing); got != want {
			t.Errorf(" got %s\nwant %s", got, want)
		}
	}
}
