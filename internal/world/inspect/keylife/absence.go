package keylife

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// compressionMarks begin gzip, zstd, LZ4 and Snappy streams and gzip in base64, or announce a compressed body.
var compressionMarks = []string{"\x1f\x8b\x08", "\x28\xb5\x2f\xfd", "\x04\x22\x4d\x18", "sNaPpY", "H4sIA", "\r\nContent-Encoding: "}

// opacity says why a record may have values that cannot be recognized, or returns "".
func (r *record) opacity() string {
	// Shorter records without keys are usually votes, heartbeats and headers.
	const manyHighBytes, longWord = 128, 128
	text := r.text
	switch {
	case bytes.HasPrefix(text, []byte("\x17\x03\x03")):
		return "encrypted"
	case slices.ContainsFunc(compressionMarks, func(mark string) bool { return bytes.Contains(text, []byte(mark)) }),
		bytes.HasPrefix(text, []byte("\x78\x9c")): // zlib
		return "compressed"
	case r.readable || len(r.keys) > 0 && !r.keys[0].implied():
		return ""
	case r.binary && (xslices.Count(text, func(c byte) bool { return c > '~' }) >= max(manyHighBytes, len(text)/8) || looksRandom(text)):
		return "in an unknown format"
	}
	for at := 0; at < len(text); at++ {
		end := skip(text, at, isBase64)
		if end-at >= longWord {
			return "in an unknown format"
		}
		at = end
	}
	return ""
}

// looksRandom reports whether the last bytes of a text hardly repeat.
func looksRandom(text []byte) bool {
	const sample, distinct = 40, 33
	tail := slices.Clone(text[max(len(text)-sample, 0):])
	slices.Sort(tail)
	return len(slices.Compact(tail)) >= distinct
}

// A survey says what could be recognized on each node.
type survey struct {
	// seen has the items that a node may have sent, received or stored, and inFiles those that it may have stored.
	seen, inFiles map[sighting]bool
	opaque        map[string]bool
	used, legible [withClient + 1]bool // by medium
	examples      []string             // of opaque data
}

type sighting struct {
	node string
	item Item
}

func (v *survey) add(r *record) {
	const maxExamples = 3
	first := r.first()
	nodes, what := []string{first.Node}, "the file "+r.finalName
	if r.medium != inFile {
		what = "messages of " + hostName(first.Node)
		if r.reached {
			nodes = append(nodes, first.Name)
		}
	}
	v.used[r.medium] = true
	v.legible[r.medium] = v.legible[r.medium] || r.readable
	items := slices.Clone(r.doubtful)
	for _, e := range r.events {
		items = append(items, xslices.Map(e.matches, func(m *match) Item { return m.Item })...)
	}
	why := r.opacity()
	if why != "" && len(v.examples) < maxExamples {
		v.examples = xslices.Distinct(append(v.examples, what+" ("+why+")"))
	}
	for _, node := range nodes {
		v.opaque[node] = v.opaque[node] || why != ""
		for _, item := range items {
			v.seen[sighting{node, item}] = true
			if r.medium == inFile {
				v.inFiles[sighting{node, item}] = true
			}
		}
	}
}

// absences returns notes on opaque data, and on the nodes that a value did not reach unless such data could hide it.
func absences(q Query, nodes []string, records []*record, complete bool) (notes []string) {
	v := survey{seen: map[sighting]bool{}, inFiles: map[sighting]bool{}, opaque: map[string]bool{}}
	for _, r := range records {
		v.add(r)
	}
	if len(v.examples) > 0 {
		notes = append(notes, "Rows may be missing, because some data is opaque, such as "+strings.Join(v.examples, ", ")+".")
	}
	for m, name := range [...]string{inFile: "files", betweenNodes: "messages between nodes", withClient: "messages of clients"} {
		if v.used[m] && !v.legible[m] && len(q.Items) > 0 {
			notes = append(notes, "No value was recognized in "+name+": they have none, or are opaque.")
			complete = complete && medium(m) == inFile // a value cannot reach a file without a message
		}
	}
	if !complete {
		return notes
	}
	nodes = xslices.Filter(nodes, func(node string) bool { return !v.opaque[node] })
	for _, item := range q.Items {
		unseen := xslices.Filter(nodes, func(node string) bool { return !v.seen[sighting{node, item}] })
		if len(unseen) > 0 {
			notes = append(notes, fmt.Sprintf("%s was never seen on %s until %s.", item, strings.Join(unseen, ", "), seconds(q.Until)))
		}
		unstored := xslices.Filter(nodes, func(node string) bool { return v.seen[sighting{node, item}] && !v.inFiles[sighting{node, item}] })
		if len(unstored) > 0 && v.legible[inFile] {
			notes = append(notes, fmt.Sprintf("%s was never seen in the files of %s until %s.", item, strings.Join(unstored, ", "), seconds(q.Until)))
		}
	}
	return notes
}
