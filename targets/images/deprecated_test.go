package images_test

import (
	"reflect"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/targets/images"
)

// Every world gets its programs from Spec.ProgramAt.
func TestDeprecatedImageFieldsReachTheWorld(t *testing.T) {
	both := images.Program("redis:7", "redis:8")
	both.Container.Image = "redis:9"
	for _, test := range []struct {
		program cluster.Program
		want    cluster.Container
	}{
		{images.Program("redis:7", ""), cluster.Container{Image: "redis:7", Equivalent: images.Equivalent("redis:7")}},
		{images.Program("redis:7", "redis:8"), cluster.Container{Image: "redis:8", Only: true}},
		{both, cluster.Container{Image: "redis:9", Only: true}},
	} {
		spec := cluster.Spec{Program: func(cluster.Place) cluster.Program { return test.program }}
		got, err := spec.ProgramAt(cluster.Place{})
		if err != nil || !reflect.DeepEqual(got.Container, test.want) {
			t.Errorf("Container = %+v, %v; want %+v", got.Container, err, test.want)
		}
	}
}
