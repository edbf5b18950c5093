package compose

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// A Compose file may hold templates that are meant for other programs. Only those that use .Options
// or .Settings are filled in.

var (
	// choiceAction matches an action that uses .Options or .Settings, even if it is unfinished or escaped.
	choiceAction = regexp.MustCompile(`\{\{(?:"\{\{"\}\})?(?:[^{}]*[\s($|=-])?\.(?:Options|Settings)\b[^{}]*(?:\}\})?`)
	// linkedAction matches an action that affects the text around it.
	linkedAction = regexp.MustCompile(`:=|^\{\{-\s|\s-\}\}$`)
)

// Choices are what the templates of a Compose file are filled in from.
type Choices struct{ Options, Settings map[string]string }

// A filler applies Config.Expand with some choices.
type filler struct {
	expand func(string, Choices) (string, error)
	from   Choices
}

// fill fills in each action that uses a choice, and leaves other braces alone. If one cannot stand by
// itself, such as an if, the whole string is a template.
func (c filler) fill(source string) (string, error) {
	separate := true
	filled := choiceAction.ReplaceAllStringFunc(source, func(action string) string {
		filled, err := c.expand(action, c.from)
		separate = separate && err == nil && !linkedAction.MatchString(action)
		return filled
	})
	if separate {
		return filled, nil
	}
	return c.expand(source, c.from)
}

// fillCommand fills in a copy of the words.
func (c filler) fillCommand(words types.ShellCommand) (types.ShellCommand, error) {
	whole := func(word string) bool { return strings.HasSuffix(choiceAction.FindString(word), "}}") }
	filled := slices.Clone(words)
	for i, word := range words {
		if strings.Contains(word, "{{") && !whole(word) {
			if at := choiceAction.FindStringIndex(strings.Join(words[i:], " ")); at != nil && at[0] < len(word) {
				return nil, fmt.Errorf("the template in %q is unfinished; Compose splits a command at spaces, so write it as a list", word)
			}
		}
		var err error
		if filled[i], err = c.fill(word); err != nil {
			return nil, err
		}
	}
	return filled, nil
}

// fillService returns a copy of the service with its command, entrypoint, environment and image filled in.
func (c filler) fillService(service types.ServiceConfig) (_ types.ServiceConfig, err error) {
	if service.Command, err = c.fillCommand(service.Command); err != nil {
		return service, fmt.Errorf("command: %w", err)
	}
	if service.Entrypoint, err = c.fillCommand(service.Entrypoint); err != nil {
		return service, fmt.Errorf("entrypoint: %w", err)
	}
	if service.Build != nil && choiceAction.MatchString(service.Image) {
		return service, errors.New("image: a service with build cannot have a template in the name of its image")
	}
	if service.Image, err = c.fill(service.Image); err != nil {
		return service, fmt.Errorf("image: %w", err)
	}
	service.Environment = maps.Clone(service.Environment)
	for _, name := range slices.Sorted(maps.Keys(service.Environment)) {
		if value := service.Environment[name]; value != nil {
			filled, err := c.fill(*value)
			if err != nil {
				return service, fmt.Errorf("environment: %s: %w", name, err)
			}
			service.Environment[name] = &filled
		}
	}
	return service, nil
}

// expandServices fills in the services with the chosen options and the default settings, and returns
// them as they were written. A node is filled in again at each start, when its settings and version
// are known. Auxiliary services are the same in all trials, so they cannot use settings.
func (c Config) expandServices(from *types.Project) (written types.Services, err error) {
	written = maps.Clone(from.Services)
	for _, name := range from.ServiceNames() {
		with := filler{c.Expand, Choices{Options: c.Choices.Options}}
		if slices.ContainsFunc(c.Nodes, func(node string) bool { return node == name || strings.HasPrefix(node, name+":") }) {
			with.from = c.Choices
		}
		from.Services[name], err = with.fillService(written[name])
		if err = cmp.Or(c.refuseTemplates(written[name], from), err); err != nil {
			return nil, fmt.Errorf("service %s: %w", name, err)
		}
	}
	return written, nil
}

// refuseTemplates returns an error for a template that fillService would not fill in.
func (c Config) refuseTemplates(service types.ServiceConfig, of *types.Project) error {
	var keys map[string]any
	encoded, err := json.Marshal(service)
	if err == nil {
		err = json.Unmarshal(encoded, &keys)
	}
	if err != nil {
		return err
	}
	keys["environment names"] = strings.Join(slices.Sorted(maps.Keys(service.Environment)), " ")
	for _, file := range givenTo(service, of) {
		keys["the content of "+file.Source] = file.from.Content
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		all := fmt.Sprint(keys[key])
		if err := c.CheckText(all); err != nil {
			return fmt.Errorf("%s: %w", key, err)
		}
		if action := choiceAction.FindString(all); action != "" && !slices.Contains([]string{"command", "entrypoint", "environment", "image"}, key) {
			return fmt.Errorf("%s: cannot expand %.60s; options and settings work only in command, entrypoint, image and the values of environment", key, action)
		}
	}
	return nil
}
