package fromfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestRunDirectoryHasNoSecrets(t *testing.T) {
	testtier.RealTime(t, "runs servers as processes")
	t.Parallel()
	trial, _ := briefTrial(t, `program: [sh, -c, 'echo more >>changed; echo "bad $1 $DB_PASSWORD CANARYheader" | tee app.log; exec SELF test-advertiser $0 $0 stay',
  "{{.Listen}}", --password=CANARYarg]
environment: {DB_PASSWORD: CANARYenv}
files: {tls.key: CANARYfile, changed: text}
init: {files: {node.key: CANARYinit}}
logs: {files: [app.log], patterns: [bad.*CANARYenv]}
prepare: {run: [echo, --token, CANARYprepare]}
client:
  read: {http: GET /k, answer: ok, headers: {Authorization: Bearer CANARYheader}}
  write: {http: "PUT /k?token=CANARYquery", address: "me:CANARYuser@{{.Address}}", answer: "{{if mod .Value 2}}unknown: CANARYquery CANARYuser{{end}}"}`, "")
	var progress strings.Builder
	trial.Progress = &progress
	trial.Rate = 500
	run, result, err := harness.Run(t.Context(), trial)
	if err != nil || result.AsClaimed != checker.NotAsClaimed {
		t.Fatalf("the forbidden line gives %v, %v", result.AsClaimed, err)
	}
	texts := filesOf(t, run.Dir)
	texts["the progress"] = progress.String()
	for name, text := range texts {
		if _, rest, found := strings.Cut(text, "CANARY"); found {
			t.Errorf("%s has CANARY%.10s", name, rest)
		}
	}
	wantText(t, texts["data/n1/changed"], "textmore")
	wantText(t, texts["history.jsonl"], "***")
}

func TestStartErrorHasNoSecrets(t *testing.T) {
	testtier.RealTime(t, "runs servers as processes")
	t.Parallel()
	trial, _ := briefTrial(t, `program: [sh, -c, 'echo "cannot use $1"; exit 1', --token, CANARY]
start-restarts: 0
client: {read: {http: GET /k}, write: {http: PUT /k}}`, "")
	_, _, err := harness.Run(t.Context(), trial)
	wantText(t, fmt.Sprint(err), "cannot use ***")
}
