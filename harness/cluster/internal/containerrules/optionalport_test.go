package containerrules

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

func TestOptionalPortFollowsTheImage(t *testing.T) {
	hosts := map[string]cluster.Host{"n1": {Ports: map[string]int{"": worldrules.ExposedPortIfAny}}}
	spec := cluster.Spec{Services: cluster.Services{Port: 80, Hosts: hosts}}
	for _, c := range []struct {
		exposed []int
		want    int
	}{{nil, 80}, {[]int{5432}, 5432}, {[]int{1, 2}, 80}} {
		ports, err := Ports(spec, "n1", 0, func() (cluster.Program, imagefiles.Image, error) {
			return cluster.Program{}, imagefiles.Image{Ports: c.exposed}, nil
		})
		if err != nil || ports[""] != c.want {
			t.Errorf("an image that exposes %v: got %v, %v; want %d", c.exposed, ports, err, c.want)
		}
	}
}
