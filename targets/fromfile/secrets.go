package fromfile

import (
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// learnSecrets adds the credentials of the file's options, steps and database to a set. The harness finds those of the nodes.
func (f *file) learnSecrets(set *secrets.Set, settings map[string]string) {
	for name, value := range f.chosen {
		set.LearnSetting(name, value)
	}
	q := f.exampleQuestion()
	q.Options, q.Settings = f.chosen, settings
	expand := func(t text) string {
		filled, err := t.fill(q)
		if err != nil { // It needs a real request.
			return t.source
		}
		return filled
	}
	for _, s := range f.steps {
		set.Learn("://" + expand(s.Address))
		for _, words := range [][]text{{s.HTTP}, {s.Body}, s.Redis, s.Run, s.Args} {
			set.Learn(strings.Join(xslices.Map(words, expand), " "))
		}
		for name, value := range s.Headers {
			set.LearnSetting(name, expand(value))
		}
	}
	if f.Database != nil {
		set.Learn(expand(f.Database.URL))
		set.Learn(strings.Join(xslices.Map(f.Database.Prepare, expand), "\n"))
	}
}
