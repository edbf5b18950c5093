package secrets

import (
	"slices"
	"strings"
)

// settingEnds are further ends of the name of a variable, an option or a header. In prose they might mean something else.
var settingEnds = strings.Fields(`_key _keys _pw _pat _salt _pass _passcode _sshpass
	_auth _auth_config _cred _creds _jwt _dsn _webhook _webhook_url`)

// encodingEnds may follow those.
var encodingEnds = strings.Fields(`_b64 _base64 _hex _id`)

// IsName reports whether the name of a variable, an option or a header says that its value is a secret.
func IsName(name string) bool {
	isNamed := hasHint(name) && endsWithName.MatchString(name) || hasSettingEnd(name)
	return isNamed && !aboutSecret.MatchString(name)
}

func hasSettingEnd(name string) bool {
	words := "_" + strings.Join(strings.FieldsFunc(strings.ToLower(name), isSeparator), "_")
	for _, encoding := range encodingEnds {
		words = strings.TrimSuffix(words, encoding)
	}
	words = strings.TrimRight(words, "_0123456789")
	isOnlyKey := words == "_key" || words == "_keys" // which is what a store calls its data
	return !isOnlyKey && slices.ContainsFunc(settingEnds, func(end string) bool { return strings.HasSuffix(words, end) })
}

func isSeparator(r rune) bool { return r == '_' || r == '-' || r == '.' }

// LearnEnvironment calls [Set.LearnSetting] for each KEY=VALUE.
func (s *Set) LearnEnvironment(variables []string) {
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		s.LearnSetting(name, value)
	}
}

// Expect is like [Set.LearnEnvironment], but adds a variable's secret only when [Set.Learn] meets it, under any name. What
// the Set does therefore does not depend on variables that nothing uses.
func (s *Set) Expect(variables []string) {
	var values []string
	for _, variable := range variables {
		name, value, _ := strings.Cut(variable, "=")
		if IsName(name) && !ordinary.MatchString(bareOf(value)) {
			values = append(values, value)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expected = values
}

func (s *Set) learnExpected(text string) {
	if s == nil {
		return
	}
	s.mu.Lock()
	expected := s.expected
	s.mu.Unlock()
	for _, value := range expected {
		if strings.Contains(text, value) {
			s.add("", value, "")
		}
	}
}
