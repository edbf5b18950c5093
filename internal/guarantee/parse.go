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

// maxText bounds the length of a guarantee, in bytes.
const maxText = 200

// Parse parses one guarantee of a claim, in any letter case. With an error, it returns a guarantee that has only its Text.
func Parse(text string) (Guarantee, error) {
	g, _, err := parse(text)
	return g, err
}

// Usual returns a guarantee as every release reads it, as "exactly once within 5s" for "Exactly Once within 5 s". It
// returns Elle's spellings, and a text that is no guarantee, unchanged.
func Usual(text string) string {
	_, usual, err := parse(text)
	asInElle := separators.Replace(strings.TrimPrefix(text, ":"))
	if err != nil || slices.Contains(Forms(), asInElle) || levelAliases[strings.ToLower(asInElle)] != "" {
		return text
	}
	return usual
}

var separators = strings.NewReplacer("-", " ", "_", " ")

func parse(text string) (g Guarantee, usual string, _ error) {
	g.Text = text
	if len(text) > maxText {
		return g, "", fmt.Errorf("invalid guarantee %.40q…: it is longer than %d bytes; give each guarantee by itself", text, maxText)
	}
	written := strings.Join(strings.Fields(strings.ToLower(text)), " ")
	written = strings.TrimPrefix(written, ":")
	plain := separators.Replace(written) // which has the same length
	name := cmp.Or(levelAliases[plain], plain)
	var examples []string // of the rows whose prefix fits
	for _, r := range all() {
		if r.Bare && name == r.Name {
			g.Rules = r
			return g, r.Name, nil
		}
		bound, fits := strings.CutPrefix(plain, r.Prefix)
		if r.Bound == NoBound || !fits {
			continue
		}
		example := strconv.Quote(r.Prefix + r.Example)
		examples = append(examples, example)
		length := written[len(r.Prefix):] // A hyphen in it is a sign.
		if limit, err := timespan.Parse(length); r.Bound == Duration && err == nil && limit > 0 {
			g.Rules, g.Time = r, limit
			return g, r.Prefix + timespan.Usual(length), nil
		}
		if number, counted := strings.CutSuffix(strings.TrimSuffix(bound, "s"), " version"); r.Bound == Versions && counted {
			n, err := strconv.Atoi(number)
			if err != nil || n < 1 || n > MaxVersions {
				return g, "", fmt.Errorf("invalid guarantee %q: want 1 to %d versions, as in %s", text, MaxVersions, example)
			}
			g.Rules, g.Versions = r, n
			return g, plain, nil
		}
	}
	switch len(examples) {
	case 0:
		return g, "", fmt.Errorf("unknown guarantee %q (available: %s)", text, strings.Join(Forms(), ", "))
	case 1:
		return g, "", fmt.Errorf("invalid guarantee %q: want a positive duration, as in %s", text, examples[0])
	}
	return g, "", fmt.Errorf("invalid guarantee %q: want a positive duration or number of versions, as in %s", text, strings.Join(examples, " or "))
}
