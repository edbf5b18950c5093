package antithesis

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// A kind is the start of a command's name, which says when that runs.
type kind string

const (
	first      kind = "first_"
	parallel   kind = "parallel_driver_"
	serial     kind = "serial_driver_"
	singleton  kind = "singleton_driver_"
	anytime    kind = "anytime_"
	eventually kind = "eventually_"
	finally    kind = "finally_"
)

var kinds = []kind{first, parallel, serial, singleton, anytime, eventually, finally}

// A trial runs between minWidth and maxWidth parallel drivers at a time.
const minWidth, maxWidth = 2, 8

// A template has the commands of one directory, from all containers.
type template map[kind][]drivers.Driver

// templates are by name.
type templates map[string]template

// add adds the driver of a file TEMPLATE/COMMAND, unless that is no test command.
func (all templates) add(file string, d drivers.Driver) {
	name, command, _ := strings.Cut(file, "/")
	k := xslices.Find(kinds, func(k kind) bool { return strings.HasPrefix(command, string(k)) })
	if k == "" || strings.HasPrefix(name, "helper_") {
		return
	}
	if all[name] == nil {
		all[name] = template{}
	}
	all[name][k] = append(all[name][k], d)
}

// plan chooses what one trial runs. There must be a template.
func (all templates) plan(random *rand.Rand) (plan drivers.Plan, err error) {
	var usable []template
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t := all[name]
		if len(t[parallel])+len(t[serial])+len(t[singleton])+len(t[anytime]) == 0 {
			return plan, fmt.Errorf("the template %s/%s has neither a driver nor an anytime_ command", Dir, name)
		}
		usable = append(usable, t)
		for _, k := range kinds {
			plan.Expected = append(plan.Expected, xslices.Map(t[k], func(d drivers.Driver) string { return d.Name })...)
		}
	}
	plan.Expected = xslices.Distinct(plan.Expected)

	t := usable[random.IntN(len(usable))]
	plan.First, plan.Anytime = choose(random, t[first]), t[anytime]
	if repeated := len(t[parallel]) + len(t[serial]); len(t[singleton]) > 0 && (repeated == 0 || random.IntN(2) == 0) {
		plan.Once = choose(random, t[singleton])
	} else {
		plan.Parallel, plan.Serial, plan.Width = t[parallel], t[serial], minWidth+random.IntN(maxWidth-minWidth+1)
	}
	plan.Check = choose(random, slices.Concat(t[eventually], t[finally]))
	plan.Interrupts = plan.Check != nil && strings.Contains(plan.Check.Name, "/"+string(eventually))
	return plan, nil
}

// choose returns one of the drivers, or nil if there are none.
func choose(random *rand.Rand, all []drivers.Driver) *drivers.Driver {
	if len(all) == 0 {
		return nil
	}
	return &all[random.IntN(len(all))]
}
