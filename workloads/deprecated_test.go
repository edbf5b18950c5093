package workloads_test

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestDeprecatedGeneratorMatchesGenerators(t *testing.T) {
	worker := func() harness.Worker {
		return harness.Worker{Index: 1, Of: 3, Node: "n2", Rand: rand.New(rand.NewPCG(1, 2))}
	}
	for _, workload := range []interface {
		harness.Workload
		Generator(harness.Worker) harness.Generator
	}{workloads.Bank{}, workloads.Counter{}, workloads.IDs{}, &workloads.Lock{}, workloads.Queue{}, workloads.Register{}, workloads.Set{}} {
		old, current := workload.Generator(worker()), workload.Generators([]harness.Worker{worker()})[0]
		for i := range 50 {
			got, ok := old.Next(&harness.Turn{})
			want, _ := current.Next(&harness.Turn{})
			if !ok || !reflect.DeepEqual(got, want) {
				t.Fatalf("%s: operation %d is %+v, %t; want %+v", workload.Name(), i, got, ok, want)
			}
		}
	}
}
