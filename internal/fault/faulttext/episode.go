package faulttext

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
)

// EpisodeWord begins the word of an episode.
const EpisodeWord = "episode"

// An Episode has the parts of episode:VICTIMS[:OUTAGE[:MODE]][:KEY=VALUE…][:if-supported][@TRIGGER].
type Episode struct {
	episode.Episode
	// Mode is that of the outage, or "" for any.
	Mode        string
	IfSupported bool
	// Trigger is set if the Moment is episode.Trigger.
	Trigger Trigger
}

// IsEpisode reports whether a word is meant as an episode.
func IsEpisode(word string) bool {
	name, _ := Head(word)
	return name == EpisodeWord
}

// String returns the word that [ParseEpisode] reads.
func (e Episode) String() string {
	parts := []string{EpisodeWord, string(e.Victims)}
	add := func(key, value string) {
		if value != "" {
			parts = append(parts, key+value)
		}
	}
	add("", e.Outage)
	add("", e.Mode)
	add("with=", e.With)
	if e.Moment != episode.Trigger {
		add("moment=", string(e.Moment))
	}
	add("meanwhile=", string(e.Meanwhile))
	add("return=", string(e.Return))
	if e.IfSupported {
		parts = append(parts, IfSupported)
	}
	return e.Trigger.After(strings.Join(parts, ":"))
}

// ParseEpisode reads an episode. It does not check the names of the families and of the mode.
func ParseEpisode(word string) (Episode, error) {
	e, err := parseEpisode(word)
	if err == nil {
		err = e.validate()
	}
	if err != nil {
		return e, fmt.Errorf("%q: %w", word, err)
	}
	return e, nil
}

func parseEpisode(word string) (e Episode, err error) {
	if word, e.Trigger, err = cutTrigger(word); err != nil {
		return e, err
	}
	word, e.IfSupported = strings.CutSuffix(word, ":"+IfSupported)
	positions := []*string{(*string)(&e.Victims), &e.Outage, &e.Mode}
	seen := map[string]bool{}
	for _, part := range strings.Split(word, ":")[1:] {
		key, value, isOption := strings.Cut(part, "=")
		switch {
		case isOption && seen[key]:
			return e, fmt.Errorf("%s= is given twice", key)
		case isOption:
			seen[key] = true
			if err := e.set(key, value); err != nil {
				return e, err
			}
		case part == "" || len(positions) == 0 || len(seen) > 0:
			return e, fmt.Errorf("unexpected part %q; write an episode as in %s", part, episodeExample)
		default:
			*positions[0], positions = part, positions[1:]
		}
	}
	if e.Trigger != (Trigger{}) {
		if seen["moment"] {
			return e, errors.New("a trigger is the episode's moment, so it cannot be combined with moment=")
		}
		e.Moment = episode.Trigger
	}
	return e, nil
}

const episodeExample = "episode:leader:pause:with=clock-back"

// set applies one option.
func (e *Episode) set(key, value string) (err error) {
	switch key {
	case "with":
		e.With = value
		if value == "" {
			err = errors.New("with= needs a fault, as in with=clock-back or with=slowdisk")
		}
	case "moment":
		e.Moment, err = oneOf(key, value, "recovered", episode.Early, episode.Election)
	case "meanwhile":
		e.Meanwhile, err = oneOf(key, value, "few", episode.Many)
	case "return":
		if value != "serve" {
			e.Return = episode.Return(value)
		}
		if value == "" {
			err = errors.New("return= needs serve, lead, or a fault such as kill")
		}
	default:
		err = fmt.Errorf("unknown option %s=; choose from with=, moment=, meanwhile= and return=", key)
	}
	return err
}

// oneOf reads the value of an option whose zero value has the given name.
func oneOf[T ~string](key, value string, usual T, others ...T) (T, error) {
	if T(value) == usual {
		return "", nil
	}
	if slices.Contains(others, T(value)) {
		return T(value), nil
	}
	return "", fmt.Errorf("invalid %s=%s; choose from %s", key, value, listOf(append([]T{usual}, others...)))
}

func listOf[T ~string](values []T) string {
	var names []string
	for _, value := range values {
		names = append(names, string(value))
	}
	return plural.And(names)
}

func (e Episode) validate() error {
	hasTrigger := e.Moment == episode.Trigger
	switch {
	case !slices.Contains(episode.AllVictims, e.Victims):
		return fmt.Errorf("an episode begins with its victims, as in %s; choose from %s", episodeExample, listOf(episode.AllVictims))
	case e.Outage == "" && e.With == "":
		return fmt.Errorf("an episode needs an outage or a second fault, as in %s", episodeExample)
	case hasTrigger != (e.Victims == episode.Writer):
		return errors.New(`the victim writer and a trigger need each other, as in episode:writer:kill@log:"snapshot"`)
	case hasTrigger && (e.With != "" || e.Outage == ""):
		return errors.New("the victim of a trigger is not known beforehand, so it can have an outage, but no with=")
	case e.Return.Crash() != "" && e.Victims.AreSeveral():
		return fmt.Errorf("return=%s needs a single victim", e.Return)
	}
	return nil
}
