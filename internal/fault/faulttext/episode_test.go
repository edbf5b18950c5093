package faulttext

import (
	"strings"
	"testing"
)

func TestEpisodesArePrintedAsTheyAreRead(t *testing.T) {
	for word, want := range map[string]string{
		"episode:leader:pause:with=clock-back":                         "",
		"episode:follower:partition:reset:meanwhile=many:return=lead":  "",
		"episode:one:with=slowdisk:moment=early:if-supported":          "",
		`episode:writer:kill:meanwhile=many@n1:log:"a:b=c, d"`:         "",
		"episode:writer:pause@before:wal.go:120":                       "",
		"episode:all:kill:return=serve:meanwhile=few:moment=recovered": "episode:all:kill",
		"episode:both:kill:return=lead:moment=election":                "episode:both:kill:moment=election:return=lead",
	} {
		if want == "" {
			want = word
		}
		if e, err := ParseEpisode(word); err != nil || e.String() != want || len(Split(want)) != 1 {
			t.Errorf("%s: got %s, %v; want %s", word, e, err, want)
		}
	}
}

func TestInvalidEpisodes(t *testing.T) {
	for word, want := range map[string]string{
		"episode":                                     "begins with its victims",
		"episode:kill":                                "choose from leader, follower",
		"episode:leader":                              "needs an outage or a second fault",
		"episode:leader::kill":                        `unexpected part ""`,
		"episode:leader:with=clock-back:kill":         `unexpected part "kill"`,
		"episode:leader:kill:with=":                   "with= needs a fault",
		"episode:leader:kill:for=1s":                  "unknown option for=",
		"episode:leader:kill:return=lead:return=lead": "given twice",
		"episode:leader:kill:moment=trigger":          "choose from recovered, early and election",
		"episode:writer:kill":                         "need each other",
		`episode:leader:kill@log:"a"`:                 "need each other",
		`episode:writer:kill:moment=early@log:"a"`:    "cannot be combined with moment=",
		`episode:writer:kill:with=clock-back@log:"a"`: "no with=",
		`episode:writer:kill@log:"("`:                 "missing closing",
	} {
		if _, err := ParseEpisode(word); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", word, err, want)
		}
	}
}
