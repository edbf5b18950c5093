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

// TargetOf describes a system. Only the options of built-in systems have descriptions.
func TargetOf(system harness.System) Target {
	known := builtIn[system.Name]
	if known.Description != system.About { // a custom system with the name of a built-in one
		known = Target{}
	}
	target := Target{
		Name: system.Name, Description: system.About, Needs: system.Needs,
		Options: append([]Option{}, known.Options...),
		Bugs:    append([]Option{}, known.Bugs...),
	}
	for _, text := range system.Options {
		if !slices.ContainsFunc(known.Options, func(o Option) bool { return o.Text == text }) {
			target.Options = append(target.Options, Option{Text: text})
		}
	}
	return target
}
