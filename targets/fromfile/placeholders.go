package fromfile

import (
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// refusePlaceholders returns an error for a value that init has left to the user. Earlier releases wrote the
// bare word, with which a file may work.
func (f *file) refusePlaceholders(content []byte) error {
	const placeholder = "<REPLACE>"
	if f.Compose == "" {
		return nil
	}
	for _, at := range lexer.Tokenize(string(content)) {
		if at.Type != token.CommentType && strings.Contains(at.Value, placeholder) {
			return &yaml.SyntaxError{Token: at, Message: "this file is unfinished; edit each " + placeholder + ", which marks a request or a password that init could not know"}
		}
	}
	return nil
}
