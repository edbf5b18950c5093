package fromfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
)

// The functions in this file reword errors from the YAML, template and JSON libraries. Those
// name Go types, which mean nothing to the author of a target file.

// reference is the page that documents target files.
const reference = "https://github.com/rashomon-io/rashomon/blob/main/docs/reference/target-file.md"

const (
	wantList    = "want a list, such as [a, b]"
	wantMapping = "want a mapping, such as {key: value}"
)

// wanted describes the YAML value that decodes into each kind of field.
var wanted = map[reflect.Kind]string{
	reflect.String: "want a string", reflect.Int: "want an integer", reflect.Float64: "want a number", reflect.Bool: "want true or false",
	reflect.Slice: wantList, reflect.Map: wantMapping, reflect.Struct: wantMapping,
}

// explainYAML returns the message of a YAML error, without its position.
func explainYAML(err yaml.Error) string {
	message := err.GetMessage()
	switch err := err.(type) {
	case *yaml.TypeError:
		field := err.DstType
		if field.Kind() == reflect.Pointer {
			field = field.Elem()
		}
		return cmp.Or(wanted[field.Kind()], "this value has the wrong type")
	case *yaml.OverflowError:
		return err.SrcNum + " is out of range"
	case *yaml.UnexpectedNodeTypeError:
		if err.Expected == ast.SequenceType {
			return wantList
		}
		return wantMapping
	case *yaml.UnknownFieldError:
		return message + suggestKeys(err.GetToken().Value) + "; check its spelling and indentation (see " + reference + ")"
	}
	if strings.HasPrefix(message, "found character '\t'") {
		return "YAML does not allow tabs here; indent with spaces"
	}
	// YAML reads an unquoted {{ as the start of a mapping.
	if strings.Contains(message, "flow map") || strings.Contains(message, "must be specified") {
		return message + `; a template needs quotes: "{{.Listen}}"`
	}
	return message
}

var (
	// templateFailure captures the failed expression, if there is one, and the reason.
	templateFailure = regexp.MustCompile(`(?s)^template: text:[\d:]+ (?:executing "[^"]*" at <(.*?)>: )?(.*)$`)
	unknownField    = regexp.MustCompile(`^(?:can't evaluate field (\w+) in type|map has no entry for key "(.*)"$|nil pointer evaluating .*\.(\w+)$)`)
	wrongArgument   = regexp.MustCompile(`^(?:wrong type for value|invalid value; expected|can't handle .* for arg of type)`)
)

// explainTemplate rewords an error from parsing or executing a template. Data is what the template was executed
// with, or nil. It returns nil for a nil error.
func explainTemplate(err error, data any) error {
	if err == nil {
		return nil
	}
	parts := templateFailure.FindStringSubmatch(err.Error())
	if parts == nil {
		return err
	}
	expression, reason := parts[1], parts[2]
	if expression == "" {
		if strings.HasPrefix(reason, "function ") && strings.HasSuffix(reason, " not defined") {
			reason += "; a field starts with a dot, as in {{.Node}}, {{.Options.NAME}} or {{.Settings.NAME}}"
		}
		return errors.New("invalid template: " + reason)
	}
	if name := unknownField.FindStringSubmatch(reason); name != nil {
		ofData := strings.HasSuffix(reason, fmt.Sprintf(" in type %T", data))
		reason = fmt.Sprintf("%s is not defined (see %s#templates)", cmp.Or(name[1:]...), reference)
		if ofData {
			reason += suggestFields(data)
		}
	} else if wrongArgument.MatchString(reason) {
		reason = "this argument is missing or has the wrong type"
	}
	return fmt.Errorf("in {{%s}}: %s", expression, reason)
}

// explainReply says why a line from a client program could not be decoded.
func explainReply(err error) string {
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && mismatch.Field != "" {
		if mismatch.Field == "id" {
			return `"id" must be an integer`
		}
		return fmt.Sprintf("%q must be a string", mismatch.Field)
	}
	return `want one JSON object per line, such as {"id":1,"outcome":"ok"}; write logs to standard error`
}
