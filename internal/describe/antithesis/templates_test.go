package antithesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

func templatesOf(files string) templates {
	all := templates{}
	for file := range strings.FieldsSeq(files) {
		all.add(file, drivers.Driver{Name: file})
	}
	return all
}

func TestPlansUseOneTemplateAndEveryCommand(t *testing.T) {
	const commands = `a/first_1 a/first_2 a/parallel_driver_1 a/serial_driver_1 a/singleton_driver_1 a/anytime_1 a/eventually_1 a/finally_1
		b/anytime_1`
	all, used := templatesOf(commands+" a/helper_1 a/README helper_c/parallel_driver_1"), map[string]bool{}
	for seed := range uint64(100) {
		plan, err := all.plan(rand.New(rand.NewPCG(seed, 0)))
		if err != nil {
			t.Fatal(err)
		}
		chosen := slices.Concat(plan.Parallel, plan.Serial, plan.Anytime)
		for _, d := range []*drivers.Driver{plan.First, plan.Once, plan.Check} {
			if d != nil {
				chosen = append(chosen, *d)
			}
		}
		for _, d := range chosen {
			if used[d.Name] = true; d.Name[0] != chosen[0].Name[0] {
				t.Errorf("seed %d mixes %s and %s", seed, d.Name, chosen[0].Name)
			}
		}
		if plan.Once != nil && len(plan.Parallel)+len(plan.Serial) > 0 {
			t.Errorf("seed %d runs other drivers beside the singleton", seed)
		}
		if eventually := plan.Check != nil && plan.Check.Name == "a/eventually_1"; plan.Interrupts != eventually {
			t.Errorf("seed %d: the check is %v, and Interrupts is %v", seed, plan.Check, plan.Interrupts)
		}
		if len(plan.Expected) != len(strings.Fields(commands)) {
			t.Errorf("expected are %v", plan.Expected)
		}
	}
	if len(used) != len(strings.Fields(commands)) {
		t.Errorf("only %v have run", used)
	}
}

func TestSuitesThatCannotRun(t *testing.T) {
	for files, want := range map[string]string{"a/first_1 a/finally_1": "neither a driver nor"} {
		if _, err := templatesOf(files).plan(rand.New(rand.NewPCG(1, 0))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", files, err, want)
		}
	}
}
