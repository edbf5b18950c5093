package fromfile

import (
	"regexp"
	"slices"
	"strings"
)

const (
	secretName = `(?:password|passwd|secret|token|api[-_ ]?key|authorization|requirepass|masterauth)[\w-]*`
	// quotedSecret is a string in quotes, perhaps within another one. It may have been cut off.
	quotedSecret = `"(?:[^"\\]|\\.)*"?|\\"(?:[^\\]|\\[^"])*(?:\\")?|'[^']*'?`
	// plainSecret is any other value. It may follow an authentication scheme.
	plainSecret = `(?:(?:basic|bearer|token|digest) +)?[^\s&"'=>][^\s&"]*`
)

// secretHints are lower-case texts, of which every match of secrets contains one. Looking for them
// spares most operations the regular expressions.
var secretHints = []string{"pass", "secret", "token", "apikey", "api-key", "api_key", "api key", "auth", "@"}

// secrets match a credential. The first group precedes it, and the second, if any, follows it.
var secrets = []*regexp.Regexp{
	regexp.MustCompile(`(://)[^\s/?#"]+(@)`),                                                                                         // the userinfo of a URL
	regexp.MustCompile(`(?i)^((?:hello \d+ )?auth ).*?( => |$)`),                                                                     // a Redis step
	regexp.MustCompile(`(\bAUTH2? )[^\s=]\S*(?: [^\s=]\S*)?`),                                                                        // AUTH within a command
	regexp.MustCompile(`(?i)(` + secretName + `\\?"\s*:\s*)(?:\[[^\]]*\]?|[-\d.]+)`),                                                 // a JSON list or number
	regexp.MustCompile(`(?i)(` + secretName + `(?:\\?["'])?\s*[:=]\s*)(?:` + quotedSecret + `)`),                                     // a quoted value
	regexp.MustCompile(`(?i)(` + secretName + `(?: *:[ \t]*|=| = ))` + plainSecret),                                                  // a key or a parameter
	regexp.MustCompile(`(?i)(` + secretName + ` +)'[^']*'?`),                                                                         // SQL
	regexp.MustCompile(`(?i)((?:(?:^|\s)--?[\w.-]*` + secretName + `|requirepass|masterauth) +)(?:` + quotedSecret + `|[^\s=-]\S*)`), // a flag
}

// maskSecrets replaces what looks like a credential, by its name or its position, with asterisks.
func maskSecrets(message string) string {
	lower := strings.ToLower(message)
	if !slices.ContainsFunc(secretHints, func(hint string) bool { return strings.Contains(lower, hint) }) {
		return message
	}
	for _, secret := range secrets {
		message = secret.ReplaceAllString(message, "${1}***${2}")
	}
	return message
}
