// Package catalog describes Rashomon's targets, workloads, faults, worlds and anomalies.
// The list command and the generated tables in docs/ both read it, so each description
// is written once. The JSON field names are the output format of "list --json".
package catalog

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness"
)

// A Target describes a system that the command line can name.
type Target struct {
	Name        string   `json:"name"`
	Description string   `json:"description"`
	Needs       string   `json:"needs,omitempty"`
	Options     []Option `json:"options"`
	Bugs        []Option `json:"bugs"`
}

// An Option is text that may follow a target's name and a colon, such as "reads=local".
type Option struct {
	Text        string `json:"option"`
	Description string `json:"description,omitempty"`
}

// identity includes the description so that a custom target named, say, "etcd" does not
// inherit the options of the built-in one.
type identity struct{ name, about string }

type details struct{ options, bugs []Option }

var registered = map[identity]details{}

// Register records the options and planted bugs of a built-in system. It must be called
// from an init function. Registration lets package command describe the built-in systems
// without linking them into every custom command.
func Register(system harness.System, options, bugs []Option) {
	registered[identity{system.Name, system.About}] = details{options, bugs}
}

// TargetOf describes a system. Options that were not registered have no description.
func TargetOf(system harness.System) Target {
	known := registered[identity{system.Name, system.About}]
	target := Target{
		Name: system.Name, Description: system.About, Needs: system.Needs,
		Options: append([]Option{}, known.options...),
		Bugs:    append([]Option{}, known.bugs...),
	}
	for _, text := range system.Options {
		if !slices.ContainsFunc(known.options, func(o Option) bool { return o.Text == text }) {
			target.Options = append(target.Options, Option{Text: text})
		}
	}
	return target
}
