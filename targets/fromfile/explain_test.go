package fromfile

import (
	"strings"
	"testing"
)

// minimal is a valid target file of three lines.
const minimal = "name: store\nprogram: [stored]\nclient: [ask]\n"

func TestErrorsDoNotNameGoTypes(t *testing.T) {
	for line, want := range map[string]string{
		"trial: {rate: fast}":                             "want a number",
		"trial: {nodes: three}":                           "want an integer",
		"trial: {nodes: 18446744073709551615}":            "18446744073709551615 is out of range",
		"trial: 3":                                        wantMapping,
		"environment: [A=1]":                              wantMapping,
		"ports: {peer: 1}":                                wantList,
		`environment: {A: '{{host .Peers}}'}`:             "in {{.Peers}}: this argument is missing or has the wrong type",
		`environment: {A: '{{join "," "%s%s" "peers"}}'}`: `in {{"peers"}}: this argument is missing or has the wrong type`,
		`environment: {A: '{{shout .Node}}'}`:             `invalid template: function "shout" not defined; a field starts with a dot, as in {{.Node}}, {{.Options.NAME}} or {{.Settings.NAME}}`,
	} {
		if _, err := Target(write(t, minimal+line)); err == nil || !strings.Contains(err.Error(), "store.yaml:4:") || !strings.HasSuffix(err.Error(), ": "+want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

func TestErrorsNameInvisibleCharacters(t *testing.T) {
	for text, want := range map[string]string{
		minimal + "trial:\n\tnodes: 3":          "indent with spaces",
		"name:\u00a0store\nprogram: [stored]\n": "non-breaking space",
	} {
		if _, err := Target(write(t, text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestByteOrderMarkIsIgnored(t *testing.T) {
	if target, err := Target(write(t, "\ufeff"+minimal)); err != nil || target.Name != "store" {
		t.Errorf("got %q, %v; want store", target.Name, err)
	}
}
