package faulttext

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// Respell returns a word with its keywords in lower case and its durations without spaces, which is what the parsers of
// this package read and what runs store. Names keep their case: those of custom families, nodes, roles, ports, files and
// processes. So does everything from the first @ on, because a trigger reads its own keywords.
func Respell(word string, known []Family) string {
	head, _, _ := strings.Cut(word, "@")
	parts := strings.Split(head, ":")
	parts[0] = respellName(parts[0], known)
	i := slices.IndexFunc(known, func(f Family) bool { return f.Name == parts[0] })
	takesFile, positions := i >= 0 && known[i].Files, 0
	for n, part := range parts[1:] {
		key, value, isOption := strings.Cut(part, "=")
		lower := strings.ToLower(strings.TrimSpace(part))
		switch {
		case isOption:
			parts[n+1] = respellOption(key, value, known)
			continue
		case takesFile && positions > 0 && lower != IfSupported:
		case beginsWithNode.MatchString(lower):
		case strings.HasPrefix(lower, clientsPrefix+"n") && len(lower) == len(part):
			parts[n+1] = clientsPrefix + part[len(clientsPrefix):]
		case parts[0] == EpisodeWord:
			parts[n+1] = respellName(part, known)
		default:
			parts[n+1] = lower
		}
		positions++
	}
	return strings.Join(parts, ":") + word[len(head):]
}

// respellName returns the usual spelling of a keyword, a built-in family or a limit.
func respellName(name string, known []Family) string {
	if key, value, isOption := strings.Cut(name, "="); isOption {
		return respellOption(key, value, known)
	}
	lower := strings.ToLower(strings.TrimSpace(name))
	isCustom := func(name string) bool {
		return slices.ContainsFunc(known, func(f Family) bool { return f.Custom && f.Name == name })
	}
	if isCustom(lower) {
		return name
	}
	if family, found := strings.CutPrefix(lower, withoutPrefix); found && isCustom(family) && len(lower) == len(name) {
		return withoutPrefix + name[len(withoutPrefix):]
	}
	return lower
}

func respellOption(key, value string, known []Family) string {
	key = strings.ToLower(strings.TrimSpace(key))
	value = strings.TrimSpace(value)
	if selector, _ := find(new(Selector).fields(), key+"="); selector != nil {
		return key + "=" + value
	}
	if _, err := timespan.Parse(value); err == nil {
		return key + "=" + timespan.Usual(value)
	}
	if strings.Contains(value, "=") {
		return key + "=" + value
	}
	return key + "=" + respellName(value, known)
}
