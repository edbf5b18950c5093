package cluster

import (
	"fmt"
	"strings"
	"testing"
)

func TestInvalidInit(t *testing.T) {
	files := map[string][]byte{"state": nil}
	for want, program := range map[string]Program{
		"cannot be combined with a Package": {Package: "./store", Init: Init{Path: "format"}},
		"a Go function":                     {Main: func(Place) error { return nil }, Init: Init{Args: []string{"format"}}},
		"file state is both":                {Path: "store", Files: files, Init: Init{Files: files}},
		"invalid file name":                 {Path: "store", Init: Init{Files: map[string][]byte{"../state": nil}}},
	} {
		if _, err := (Spec{Program: func(Place) Program { return program }}).ProgramAt(Place{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	spec := Spec{Nodes: Names(1), Services: Services{Companions: map[string]Program{"proxy": {Init: Init{Files: files}}}}}
	if err := spec.Validate(); !strings.Contains(fmt.Sprint(err), "cannot have an Init") {
		t.Errorf("a companion with an Init: got %v", err)
	}
}
