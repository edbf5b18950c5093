package catalog

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/nemesis"
)

// Faults describes everything that --nemesis accepts.
type Faults struct {
	Families []Family `json:"families"`
	// Syntax has the words and suffixes that belong to no single family.
	Syntax []Word `json:"syntax"`
}

// A Family is a kind of fault, such as "kill", with variants such as "kill:leader".
type Family struct {
	Word
	Variants []Word `json:"variants"`
}

// A Word is one element of a --nemesis list.
type Word struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	// Worlds is keyed by World.Name. It is nil in Faults.Syntax.
	Worlds map[string]Support `json:"worlds,omitempty"`
}

// FaultsOf describes the built-in fault families and the given custom ones.
func FaultsOf(custom ...nemesis.Family) (Faults, error) {
	var faults Faults
	for _, entry := range nemesis.List(custom...) {
		word := Word{Name: entry.Word, Description: entry.Meaning}
		head, hasParts := faulttext.Head(word.Name)
		isFamily := !hasParts
		last := len(faults.Families) - 1
		// The list has each family followed by its variants, and then the general syntax.
		if len(faults.Syntax) > 0 || !isFamily && !faults.Families[last].owns(head) {
			faults.Syntax = append(faults.Syntax, word)
			continue
		}
		schedule, err := nemesis.Parse(word.Name, 0, custom...)
		if err != nil {
			return Faults{}, err
		}
		word.Worlds = map[string]Support{}
		for _, world := range Worlds {
			word.Worlds[world.Name] = world.Supports(schedule.Needs()...)
		}
		if isFamily {
			faults.Families = append(faults.Families, Family{Word: word, Variants: []Word{}})
		} else {
			faults.Families[last].Variants = append(faults.Families[last].Variants, word)
		}
	}
	return faults, nil
}

// owns reports whether the words that begin with a name are the family's.
func (f Family) owns(head string) bool {
	return head == f.Name || head == faulttext.RoomsWord && family.Named(f.Name).Takes(family.Rooms)
}

// SupportRows returns the rows of a table of support by world: every family, and every
// variant whose support differs from that of the family and of its earlier variants.
func (f Faults) SupportRows() (rows []Word) {
	for _, family := range f.Families {
		first := len(rows)
		rows = append(rows, family.Word)
		for _, variant := range family.Variants {
			if !slices.ContainsFunc(rows[first:], variant.sameWorlds) {
				rows = append(rows, variant)
			}
		}
	}
	return rows
}

func (w Word) sameWorlds(other Word) bool {
	return !slices.ContainsFunc(Worlds, func(world World) bool {
		return w.Worlds[world.Name].Supported != other.Worlds[world.Name].Supported
	})
}

// A VariantGroup is a set of variants that several families share.
type VariantGroup struct {
	Families []string
	// Variants are spelled as for the first of the families.
	Variants []Word
}

// VariantGroups lists each variant once, however many families have it.
func (f Faults) VariantGroups() (groups []VariantGroup) {
	for _, family := range f.Families {
		for n, variant := range family.Variants {
			owners := f.familiesLike(family, n)
			if owners[0] != family.Name {
				continue
			}
			i := slices.IndexFunc(groups, func(g VariantGroup) bool { return slices.Equal(g.Families, owners) })
			if i < 0 {
				i, groups = len(groups), append(groups, VariantGroup{Families: owners})
			}
			groups[i].Variants = append(groups[i].Variants, variant)
		}
	}
	return groups
}

// familiesLike returns the families that share variant n of the given one. A name alone does
// not identify a variant: "leader" is a node to kill and a set of links to latency. So the
// names must also agree on all earlier variants, and on at least the first three.
func (f Faults) familiesLike(family Family, n int) (names []string) {
	count := max(n+1, 3)
	return xslices.FilterMap(f.Families, func(other Family) (string, bool) {
		return other.Name, other.Name == family.Name || len(other.Variants) >= count && slices.Equal(other.suffixes(count), family.suffixes(count))
	})
}

// suffixes returns up to count variants, without the family's name.
func (f Family) suffixes(count int) (suffixes []string) {
	return xslices.Map(f.Variants[:min(count, len(f.Variants))], func(variant Word) string { return strings.TrimPrefix(variant.Name, f.Name) })
}

// Footnotes numbers the conditions in a table of support by world, starting from 1.
type Footnotes []string

// Cells returns "yes", "no" or "yes (N)" for each of Worlds, and adds any new condition
// to the footnotes.
func (n *Footnotes) Cells(word Word) (cells []string) {
	for _, world := range Worlds {
		switch support := word.Worlds[world.Name]; {
		case !support.Supported:
			cells = append(cells, "no")
		case support.Condition == "":
			cells = append(cells, "yes")
		default:
			if !slices.Contains(*n, support.Condition) {
				*n = append(*n, support.Condition)
			}
			cells = append(cells, fmt.Sprintf("yes (%d)", slices.Index(*n, support.Condition)+1))
		}
	}
	return cells
}
