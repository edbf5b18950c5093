package guarantee

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// MaxVersions limits the versions by which a claim allows reads to be stale.
const MaxVersions = 15

const staleBy = "stale by at most "

// all returns the rules of every guarantee.
var all = sync.OnceValue(func() []Rules {
	return xslices.Map(table[struct{}](), func(r row[struct{}]) Rules { return r.Rules })
})

// Forms returns an example of each way to write a guarantee.
func Forms() (forms []string) {
	for _, r := range all() {
		if r.Bare {
			forms = append(forms, r.Name)
		}
		if r.Bound != NoBound {
			forms = append(forms, r.Prefix+r.Example)
		}
	}
	return forms
}

// levelAliases are the other names that Elle has for isolation levels, in lower case and without separators.
var levelAliases = map[string]string{
	"strong serializable": "strict serializable",
	"pl 1":                "read uncommitted",
	"pl 2":                "read committed",
	"pl 2.99":             "repeatable read",
	"pl 3":                "serializable",
	"pl si":               "snapshot isolation",
	"pl ss":               "strict serializable",
}

var separators = strings.NewReplacer("-", " ", "_", " ")

// respell returns the form that text names in another spelling, or else text.
func respell(text string) string {
	plain := separators.Replace(strings.TrimPrefix(text, ":"))
	if plain != text && slices.Contains(Forms(), plain) {
		return plain
	}
	return cmp.Or(levelAliases[strings.ToLower(plain)], text)
}

// Parse parses one guarantee of a claim. With an error, it returns a guarantee that has only its Text.
func Parse(text string) (Guarantee, error) {
	g, plain := Guarantee{Text: text}, respell(text)
	var examples []string // of the rows whose prefix fits
	for _, r := range all() {
		if r.Bare && plain == r.Name {
			g.Rules = r
			return g, nil
		}
		bound, fits := strings.CutPrefix(plain, r.Prefix)
		if r.Bound == NoBound || !fits {
			continue
		}
		example := strconv.Quote(r.Prefix + r.Example)
		examples = append(examples, example)
		number, counted := strings.CutSuffix(strings.TrimSuffix(bound, "s"), " version")
		if limit, err := timespan.Parse(bound); r.Bound == Duration && err == nil && limit > 0 {
			g.Rules, g.Time = r, limit
			return g, nil
		}
		if r.Bound == Versions && counted {
			n, err := strconv.Atoi(number)
			if err != nil || n < 1 || n > MaxVersions {
				return g, fmt.Errorf("invalid guarantee %q: want 1 to %d versions, as in %s", plain, MaxVersions, example)
			}
			g.Rules, g.Versions = r, n
			return g, nil
		}
	}
	switch len(examples) {
	case 0:
		return g, fmt.Errorf("unknown guarantee %q (available: %s)", plain, strings.Join(Forms(), ", "))
	case 1:
		return g, fmt.Errorf("invalid guarantee %q: want a positive duration, as in %s", plain, examples[0])
	}
	return g, fmt.Errorf("invalid guarantee %q: want a positive duration or number of versions, as in %s", plain, strings.Join(examples, " or "))
}
