package recovery

import (
	"cmp"
	"maps"
	"testing"
)

// A defaultCell is about a promise that the target file does not mention, or about a fault that allows a symptom.
type defaultCell struct {
	behavior string // of testdata/keeper
	nemesis  string // by default the default faults
	script   string // for sh, which gets the node's command as its arguments
	keys     object
	want     string // the start of the verdict's line
	says     string
}

var (
	volatileTerm = object{"durable_term": false}
	restarting   = object{"restart": "always"}
	withRole     = object{"roles": []object{{"name": "store", "environment": object{"OTHER": "1"}}}}
)

func survives(what string) object { return object{"claims": object{"survives": what}} }

const fullDisk, cutLeader = "enospc:n2:for=1s:every=4s", "partition:n1"

var defaultCells = map[string]defaultCell{
	"correct": {want: "PASS", says: "of 5 kinds"},

	"power loss/no sync":                  {behavior: "never-syncs", want: "FAIL", says: "survives: kill"},
	"power loss/no sync, declared":        {behavior: "never-syncs", keys: survives("kill"), want: "PASS"},
	"power loss/no sync, other faults":    {behavior: "never-syncs", nemesis: "partition,kill", want: "PASS"},
	"power loss/no directories":           {behavior: "skips-directories", want: "FAIL", says: "survives: power loss on ext4"},
	"power loss/no directories, declared": {behavior: "skips-directories", keys: survives("power loss on ext4"), want: "PASS"},
	"clocks/wrong":                        {behavior: "expires", want: "FAIL", says: "lost commit"},
	"clocks/switched off":                 {behavior: "expires", nemesis: "no-clock", want: "PASS"},
	"environment/role has its own":        {behavior: "never-syncs", keys: withRole, want: "FAIL", says: "survives: kill"},

	"terms/two leaders":            {behavior: "usurps", nemesis: cutLeader, want: "FAIL", says: "election safety"},
	"terms/two leaders, volatile":  {behavior: "usurps", nemesis: cutLeader, keys: volatileTerm, want: "FAIL", says: "election safety"},
	"terms/forgotten":              {behavior: "forgets-term", nemesis: "kill:n1", want: "FAIL", says: "durable_term: false"},
	"terms/forgotten, declared":    {behavior: "forgets-term", nemesis: "kill:n1", keys: volatileTerm, want: "PASS"},
	"terms/lowered with no reason": {behavior: "lowers-term", nemesis: cutLeader, keys: volatileTerm, want: "FAIL", says: "term went back"},

	"stop/exec":  {behavior: "saves-at-stop", nemesis: "stop:n1", script: `exec "$@"`, want: "PASS"},
	"stop/child": {behavior: "saves-at-stop", nemesis: "stop:n1", script: `"$@"; echo done`, want: "FAIL", says: "Start the server with exec"},

	"full disk/orderly exit":   {behavior: "gives-up", nemesis: fullDisk, want: "PASS", says: "n2 exited by itself"},
	"full disk/nil pointer":    {behavior: "dereferences", nemesis: fullDisk, want: "FAIL", says: "allows only an orderly exit"},
	"full disk/forbidden line": {behavior: "complains", nemesis: fullDisk, want: "FAIL", says: "log pattern"},
	"full disk/earlier exit":   {behavior: "quits-early", nemesis: fullDisk, want: "FAIL", says: "node crashed"},
	"full disk/later exit":     {behavior: "quits-restarted", nemesis: fullDisk, want: "FAIL", says: "node crashed"},
	"full disk/another node":   {behavior: "quits", nemesis: "enospc:n3:for=always", want: "FAIL", says: "node crashed"},
	"damage/another node":      {behavior: "quits", nemesis: "bitflip:n3", want: "FAIL", says: "node crashed"},
	"power loss/earlier exit":  {behavior: "quits-early", nemesis: "powerloss:n2", want: "FAIL", says: "node crashed"},

	"policy/peer is away": {behavior: "needs-leader", nemesis: cutLeader, keys: restarting, want: "PASS", says: "restart"},
	"policy/none":         {behavior: "needs-leader", nemesis: cutLeader, want: "FAIL", says: "node crashed"},
	"policy/no fault":     {behavior: "quits-early", nemesis: cutLeader, keys: restarting, want: "FAIL", says: "node crashed"},
	"policy/nil pointer":  {behavior: "dereferences", nemesis: fullDisk, keys: restarting, want: "FAIL", says: "node crashed"},
}

func TestDefaults(t *testing.T) {
	runCells(t, "./testdata/keeper", defaultCells)
}

func (c defaultCell) verdict() (want, says string) { return c.want, c.says }

func (c defaultCell) file(keeper string) object {
	program := []string{keeper, "{{.Node}}", "{{.Listen}}", "{{.Peers.n1}}"}
	if c.script != "" {
		program = append([]string{"sh", "-c", c.script, "sh"}, program...)
	}
	file := object{
		"name":        "keeper",
		"failover":    false,
		"program":     program,
		"environment": object{"BEHAVIOR": cmp.Or(c.behavior, "correct")},
		"client":      object{"add": object{"http": "POST /add/{{.Value}}"}, "read-all": object{"http": "POST /all"}},
		"probe":       object{"steps": []object{{"http": "GET /state", "answer": "{{.Reply}}"}}},
		"logs":        object{"elected": `elected in term (\d+)`, "patterns": []string{"INVARIANT BROKEN"}},
		"trial":       object{"nodes": 3, "nemesis": cmp.Or(c.nemesis, "default"), "rate": 10, "duration": "10s"},
	}
	maps.Copy(file, c.keys)
	return file
}
