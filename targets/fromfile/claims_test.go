package fromfile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAPNeedsAPromise(t *testing.T) {
	path := writeGoFile(t, `image: kv
options: {mode: [ap, cp]}
claims:
  cap: '{{if eq .Options.mode "ap"}}AP{{else}}CP{{end}}'`)
	if _, err := Target(path); err == nil || !strings.Contains(err.Error(), "store.yaml:5:3: claims: cap: AP does not say") || !strings.Contains(err.Error(), "guarantees: [converges]") {
		t.Errorf("AP alone: %v", err)
	}
	if _, err := Target(path + ":mode=cp"); err != nil {
		t.Error(err)
	}
	if err := Fits(path, "docker"); err != nil { // which does not know the options
		t.Error(err)
	}
	for _, promise := range []string{"guarantees: [converges]", "guarantees: [linearizable]", "expect: [stale read, lost commit]", "allow: [stale read]"} {
		if _, err := Target(writeGoFile(t, "image: kv\nclaims: {cap: AP, "+promise+"}")); err != nil {
			t.Error(err)
		}
	}
}

func TestAWorkloadFileMayMakeThePromise(t *testing.T) {
	path := writeGoFile(t, "image: kv\nclaims: {cap: AP}\ntrial: {workload: mix.yaml}")
	for claims, valid := range map[string]bool{"": false, "claims: {expect: [stale read]}": true} {
		if err := os.WriteFile(filepath.Join(filepath.Dir(path), "mix.yaml"), []byte("workload: register\nweights: {read: 1, write: 1}\n"+claims), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := Target(path); (err == nil) != valid {
			t.Errorf("with %q: %v", claims, err)
		}
	}
}
