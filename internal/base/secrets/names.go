// Package secrets masks credentials. It recognizes one by its name or position, as in --password=VALUE. A [Set]
// remembers those in the description of a system, so that they are also masked where a server or an error repeats them.
package secrets

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

const (
	secretKey  = `(?:api ?|access|auth|encrypt(?:ion)?|private|signing|master|licen[cs]e)[-_]?key`
	secretWord = `pass(?:word|wd|phrase)|secret|token|credential|x-auth|cookie|authorization|requirepass|masterauth|` + secretKey
	// shortName must end a name, because it also begins ordinary words.
	shortName  = `(?:[-_.](?:pass|pwd|psk)|(?-i:\b(?:pass|psk|encrypt)))`
	secretName = `(?:(?:` + secretWord + `)[\w-]*|` + shortName + `)`
	schemeName = `(?:basic|bearer|token|digest) +`
	// quotedSecret is a string in quotes, perhaps within another one. It may have been cut off.
	quotedSecret = `"(?:[^"\\]|\\.)*"?|\\"(?:[^\\]|\\[^"])*(?:\\")?|'[^']*'?`
	// plainSecret is any other value. It may follow an authentication scheme.
	plainSecret = `(?:` + schemeName + `)?[^\s&"'=>][^\s&"]*`
)

// secretHints are lower-case texts, of which every match of patterns contains one. Looking for them
// spares most operations the regular expressions.
var secretHints = []string{
	"pass", "secret", "token", "apikey", "api-key", "api_key", "api key", "auth", "@", "access", "cookie", "sig", "pwd", "jwt", "curl",
	"credential", "crypt", "private", "master", "licen", "psk",
}

var (
	userinfo  = regexp.MustCompile(`(://)[^\s/?#"]+(@)`)
	parameter = regexp.MustCompile(`(?i)([?&](?:[\w.-]*` + secretName + `|auth|pass|pwd|jwt|sig|signature)=)[^\s&"\\]+`)
	// mysqlAddress is the form of Go's MySQL driver, as in user:password@tcp(host)/db or user:password@/db.
	mysqlAddress = regexp.MustCompile(`(\w:)/?[^\s/"][^\s"]*?(@(?:[\w-]+\(|(?:tcp|unix)?/))`)
	userFlag     = regexp.MustCompile(`(\bcurl (?:.*? )?(?:-u|--user) ['"]?)[^\s'"]+`)
)

// These match a value after its name, in any kind of text.
var (
	quotedValue = regexp.MustCompile(`(?i)(` + secretName + `(?:\\?["'])?\s*[:=]\s*)(?:` + quotedSecret + `)`)
	plainValue  = regexp.MustCompile(`(?i)(` + secretName + `(?: *:[ \t]*|=| = ))` + plainSecret)
	flagValue   = regexp.MustCompile(`(?i)((?:(?:^|\s)--?[\w.-]*` + secretName + `|requirepass|masterauth) +)(?:` + quotedSecret + `|[^\s=-]\S*)`)
)

// patterns match a credential. The first group precedes it, and the second, if any, follows it. Most trials need
// none of them.
var patterns = sync.OnceValue(func() []*regexp.Regexp {
	return []*regexp.Regexp{
		userinfo, mysqlAddress, parameter, userFlag,
		regexp.MustCompile(`(?i)^((?:hello \d+ )?auth ).*?( => |$)`),                     // a Redis step
		regexp.MustCompile(`(\bAUTH2? )[^\s=]\S*(?: [^\s=]\S*)?`),                        // AUTH within a command
		regexp.MustCompile(`(?i)(` + secretName + `\\?"\s*:\s*)(?:\[[^\]]*\]?|[-\d.]+)`), // a JSON list or number
		quotedValue, plainValue,
		regexp.MustCompile(`(?i)(` + secretName + ` +)'[^']*'?`), // SQL
		flagValue,
	}
})

// MaskNamed replaces what looks like a credential, by its name or its position, with asterisks.
func MaskNamed(text string) string { return mask(text, patterns()...) }

func mask(text string, patterns ...*regexp.Regexp) string {
	if !hasHint(text) {
		return text
	}
	for _, pattern := range patterns {
		text = pattern.ReplaceAllString(text, "${1}***${2}")
	}
	return text
}

func hasHint(text string) bool {
	lower := strings.ToLower(text)
	return slices.ContainsFunc(secretHints, func(hint string) bool { return strings.Contains(lower, hint) })
}
