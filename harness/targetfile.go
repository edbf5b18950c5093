package harness

// fileKeys maps the functions of a Target to the keys of a target file that define them.
var fileKeys = map[string]string{
	"the target's Bootstrap": "prepare",
	"the target's Join":      "members",
	"the target's Leader":    "leader",
	"the target's Leaders":   "leader",
	"the target's Leave":     "members",
	"the target's Members":   "members",
	"the target's Open":      "client",
	"the target's Prepare":   "client",
	"the target's Probe":     "probe",
	"the target's Program":   "program",
	"the target's Ready":     "ready",
	"the client's Close":     "client",
	"the client's Connect":   "client",
}

// describeCall returns the name by which the target's author knows one of its functions.
func (t Target) describeCall(what string) string {
	if key := fileKeys[what]; key != "" && t.File != "" {
		return "the target file's " + key
	}
	return what
}
