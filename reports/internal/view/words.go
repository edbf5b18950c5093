package view

import (
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// shapeWords replace the shapes whose names only the reference explains. The names of the victims follow them.
var shapeWords = func() map[string]string {
	words := map[string]string{
		"leader-mute": "one way from", "leader-out": "one way from", "one-way": "one way from",
		"leader-deaf": "one way to", "leader-in": "one way to",
		"clients-leader-mute": "one way to clients from", "clients-leader-out": "one way to clients from", "clients-one-way": "one way to clients from",
		"clients-leader": "between clients and", "clients-one": "between clients and",
		"clients-minority": "between clients and", "clients-all": "between clients and",
		"majorities-ring": "into overlapping majorities",
	}
	for _, shape := range slices.Collect(maps.Keys(words)) {
		words[history.AtRandom(shape)] = words[shape]
	}
	words[history.AtRandom("leader-minority")] = "minority"
	words["one"] = ""
	words[history.Random] = ""
	return words
}()

// inPlainWords returns an event as a page shows it: with words for its shape, and without how the world injected it.
func inPlainWords(e history.Event) history.Event {
	if e.Family == "" || e.Type == history.Trouble {
		return e
	}
	if words, found := shapeWords[e.Shape]; found {
		e.Shape = words
	}
	e.Detail, _ = marks.CutMeans(e.Detail)
	return e
}

// meansWords explain how worlds inject faults, where the name says nothing to most users.
var meansWords = strings.NewReplacer(
	"vDSO patch", "a patch of the process's clock functions",
	"FUSE", "the harness's own file system",
)

// meansOf says how the world injected a fault, or returns "".
func meansOf(e history.Event) string {
	_, means := marks.CutMeans(e.Detail)
	if e.Type != history.Inject || means == "" {
		return ""
	}
	return marks.Means(meansWords.Replace(means))
}
