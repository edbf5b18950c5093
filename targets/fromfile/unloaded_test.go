package fromfile

import "testing"

func TestWorkersNeedNoClient(t *testing.T) {
	for keys, accepted := range map[string]bool{
		"leader: {http: GET /leading}":          true,
		"logs: {patterns: [two leaders]}":       true,
		"logs: {sometimes: {elected: elected}}": true,
		"logs: {files: [log]}":                  false,
	} {
		target, err := Target(write(t, "name: workers\nprogram: [sleep, '1']\n"+keys))
		if accepted != (err == nil) || accepted && target.Defaults.Workload != "none" {
			t.Errorf("%s: got the workload %q and the error %v", keys, target.Defaults.Workload, err)
		}
	}
}
