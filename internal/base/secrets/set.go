package secrets

import (
	"cmp"
	"encoding/base64"
	"io"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Limits of a Set.
const (
	maxTexts   = 1024
	maxLength  = 4 << 10  // bytes of a secret
	maxScanned = 64 << 10 // bytes of a text in which Learn looks
)

var (
	scheme       = regexp.MustCompile(`(?i)^` + schemeName)
	endsWithName = regexp.MustCompile(`(?i)` + secretName + `$`)
	// aboutSecret matches the name of a setting that only concerns a secret, such as --token-file.
	aboutSecret = regexp.MustCompile(`(?i)[-_](file|path|dir|ttl|timeout|type|method|encryption)\W*$`)
	// ordinary matches a value that may well occur in a log for another reason, such as postgres or 10000.
	ordinary = regexp.MustCompile(`^(.{0,5}|[a-z]{0,11}|[\d.]{0,11})$`)
)

// A Set holds the secrets of one trial. The zero value is empty, and a nil Set stays so. Its methods may be called
// concurrently.
type Set struct {
	mu       sync.Mutex
	masked   map[string]string // texts, and their replacements of the same length
	replacer *strings.Replacer // for masked; nil if it is out of date
	announce io.Writer         // nil unless the Set is of a worker process
	expected []string          // see Expect
}

// Learn adds the secrets that [MaskNamed] would find in a request, a command or a configuration file.
func (s *Set) Learn(text string) {
	text = text[:min(len(text), maxScanned)]
	s.learnExpected(text)
	if !hasHint(text) {
		return
	}
	for _, pattern := range patterns() {
		for _, match := range pattern.FindAllStringSubmatch(text, maxTexts) {
			before, after := match[1], strings.Join(match[2:], "")
			value := match[0][len(before) : len(match[0])-len(after)]
			s.add(before, value, after)
			if _, password, found := strings.Cut(value, ":"); found && (pattern == userinfo || pattern == userFlag) {
				s.add(":", password, "@")
				s.add("Basic ", base64.StdEncoding.EncodeToString([]byte(value)), "")
			}
		}
	}
}

// LearnCommand is Learn for the words of a command, in which the value of a flag may contain any character.
func (s *Set) LearnCommand(words []string) {
	s.Learn(strings.Join(words, " "))
	for _, word := range words {
		if name, value, _ := strings.Cut(word, "="); !strings.Contains(name, " ") { // as a script would
			s.LearnSetting(name, value)
		}
	}
}

// LearnSetting is Learn for a header, an option or an environment variable, whose whole value may be a secret.
func (s *Set) LearnSetting(name, value string) {
	if IsName(name) {
		s.add(name+"=", value, "")
	}
	s.Learn(value)
}

// add adds a secret that was found between two texts. An ordinary one is masked only there.
func (s *Set) add(before, value, after string) {
	if s == nil || value == "" || len(value) > maxLength || aboutSecret.MatchString(before) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	bare := bareOf(value)
	if ordinary.MatchString(bare) {
		s.store(before, value, after)
		return
	}
	unescaped, _ := url.PathUnescape(bare) // It is empty after an error.
	for _, form := range []string{bare, unescaped, url.QueryEscape(bare), url.PathEscape(bare), strings.Trim(strconv.Quote(bare), `"`)} {
		for line := range strings.SplitSeq(form, "\n") {
			if !ordinary.MatchString(line) {
				s.store("", line, "")
			}
		}
	}
}

func (s *Set) store(before, value, after string) {
	text := before + value + after
	if s.masked[text] != "" || len(s.masked) == maxTexts {
		return
	}
	if s.masked == nil {
		s.masked = map[string]string{}
	}
	s.masked[text] = before + strings.Repeat("*", len(value)) + after
	s.replacer = nil
	s.tell(text, s.masked[text])
}

// IsEmpty reports whether the Set has no secrets.
func (s *Set) IsEmpty() bool { return s.current() == nil }

// current returns the replacer of all secrets, or nil if there are none.
func (s *Set) current() *strings.Replacer {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.replacer == nil && len(s.masked) > 0 {
		longestFirst := func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }
		var pairs []string
		for _, text := range slices.SortedFunc(maps.Keys(s.masked), longestFirst) {
			pairs = append(pairs, text, s.masked[text])
		}
		s.replacer = strings.NewReplacer(pairs...)
	}
	return s.replacer
}

// Mask replaces the Set's secrets, and those in any URL, with asterisks. Unlike [MaskNamed], it leaves
// prose such as "get token: connection refused" intact, on which a verdict may depend.
func (s *Set) Mask(text string) string {
	if replacer := s.current(); replacer != nil {
		text = replacer.Replace(text)
	}
	if !strings.ContainsAny(text, "?@") {
		return text
	}
	return mask(text, userinfo, mysqlAddress, parameter)
}

// MaskPrinted is Mask for what a user's code has printed, which may have secrets that the Set has never seen. It also masks a
// value that follows a secret's name, unless it is ordinary, like a word of a sentence.
func (s *Set) MaskPrinted(text string) string {
	var masked strings.Builder
	for line := range strings.Lines(s.Mask(text)) {
		if hasHint(line) {
			for _, pattern := range []*regexp.Regexp{quotedValue, plainValue, flagValue} {
				line = maskUnusual(line, pattern)
			}
		}
		masked.WriteString(line)
	}
	return masked.String()
}

// maskUnusual masks the values that a pattern finds in a line, except for ordinary ones and those that are masked already.
func maskUnusual(line string, pattern *regexp.Regexp) string {
	return pattern.ReplaceAllStringFunc(line, func(match string) string {
		before := pattern.FindStringSubmatch(match)[1]
		value := strings.TrimSuffix(match[len(before):], "\n")
		if bare := bareOf(value); ordinary.MatchString(strings.Trim(bare, "*.:)")) || aboutSecret.MatchString(before) {
			return match
		}
		return before + "***" + match[len(before)+len(value):]
	})
}

// bareOf returns a value without quotes, punctuation and an authentication scheme.
func bareOf(value string) string { return scheme.ReplaceAllString(strings.Trim(value, `\"',;`), "") }

// MaskError returns err, or an error that wraps it if its message needs masking.
func (s *Set) MaskError(err error) error {
	if err == nil {
		return nil
	}
	message := err.Error()
	masked := s.Mask(message)
	if masked == message {
		return err
	}
	return &maskedError{masked, err}
}

type maskedError struct {
	message string
	cause   error
}

func (e *maskedError) Error() string { return e.message }
func (e *maskedError) Unwrap() error { return e.cause }
