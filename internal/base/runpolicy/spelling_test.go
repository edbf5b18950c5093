package runpolicy

import "testing"

func TestRestartInAnyCase(t *testing.T) {
	for text, usual := range map[string]string{"On-Failure": "on-failure", "ON-FAILURE: 3": "on-failure:3", "Always": "always", "No": "no"} {
		got, err := ParseRestart(text)
		if want, _ := ParseRestart(usual); got != want || err != nil {
			t.Errorf("%s: got %v, %v; want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"Always:3", "on-failure:", "on-failure:0", ":", "-"} {
		if _, err := ParseRestart(text); err == nil {
			t.Errorf("%s was accepted", text)
		}
	}
}
