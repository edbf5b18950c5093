package faulttext

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// A Trigger is what a fault waits for: a log line that matches Pattern, or a Site. The zero value is none.
type Trigger struct {
	Node    string // empty means any
	Pattern string
	Site    string // the text of a Point
}

// String returns the part of a word that follows the @.
func (t Trigger) String() string {
	text := t.Site
	if text == "" {
		text = `log:"` + t.Pattern + `"`
	}
	if t.Node != "" {
		return t.Node + ":" + text
	}
	return text
}

// After returns a word with the trigger, if there is one.
func (t Trigger) After(word string) string {
	if t == (Trigger{}) {
		return word
	}
	return word + "@" + t.String()
}

var quoteEscaper = strings.NewReplacer(`\\`, `\\`, `\"`, `\x22`, `"`, `\x22`)

// EscapeQuotes returns an equivalent regular expression without quotes, which would end it in a word.
func EscapeQuotes(pattern string) string { return quoteEscaper.Replace(pattern) }

// OnLine returns the trigger for a valid regular expression, whatever characters it has.
func OnLine(pattern string) Trigger {
	return Trigger{Pattern: strings.ReplaceAll(EscapeQuotes(pattern), "\n", `\n`)}
}

// LogTrigger validates a trigger that waits for a line.
func LogTrigger(node, pattern string) (Trigger, error) {
	if node != "" && !IsNode(node) {
		return Trigger{}, fmt.Errorf(`%q is not a node name; write a log trigger as @n1:log:"…" or @log:"…"`, node)
	}
	if pattern == "" || strings.ContainsAny(pattern, "\"\n") {
		return Trigger{}, errors.New(`log: must be followed by a regular expression in double quotes; write \x22 for a quote inside it`)
	}
	_, err := regexp.Compile(pattern)
	return Trigger{Node: node, Pattern: pattern}, err
}

// SiteTrigger validates a trigger that waits for a site.
func SiteTrigger(node, site string) (Trigger, error) {
	if node != "" && !IsNode(node) {
		return Trigger{}, fmt.Errorf("%q is not a node name; write a site trigger as @n1:before:FILE:LINE", node)
	}
	point, err := ParsePoint(site)
	return Trigger{Node: node, Site: point.String()}, err
}

// These capture the fault, the node, and the site or the pattern.
var (
	atSite = regexp.MustCompile(`(?s)^([^@]*)@(?:([^@:]*):)?((?i:before|after):.*)$`)
	atLine = regexp.MustCompile(`(?s)^([^@]*(?:@[^@:]*)?)@(?:([^@:]*):)?(?i:log):(.*)$`)
)

// cutTrigger removes the trigger from a word, if it has one. The quotes around a pattern are optional.
func cutTrigger(word string) (fault string, t Trigger, err error) {
	if !strings.Contains(word, "@") {
		return word, Trigger{}, nil
	}
	if parts := atSite.FindStringSubmatch(word); parts != nil {
		t, err = SiteTrigger(parts[2], strings.TrimSpace(parts[3]))
		return parts[1], t, err
	}
	if parts := atLine.FindStringSubmatch(word); parts != nil {
		t, err = LogTrigger(parts[2], unquoted(strings.TrimSpace(parts[3])))
		return parts[1], t, err
	}
	return word, Trigger{}, nil
}

func unquoted(text string) string {
	inner, opens := strings.CutPrefix(text, `"`)
	inner, closes := strings.CutSuffix(inner, `"`)
	if opens && closes {
		return inner
	}
	return text
}
