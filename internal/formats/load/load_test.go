package load_test

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/formats/load"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

const header = `{"rashomon":"history","version":2}` + "\n"

// writes returns the lines of n writes in history.jsonl.
func writes(n int) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, `{"time":%d,"process":0,"type":"invoke","op":"write","value":[%d]}`+"\n", 2*i, i)
		fmt.Fprintf(&text, `{"time":%d,"process":0,"type":"ok","op":"write"}`+"\n", 2*i+1)
	}
	return text.String() + fmt.Sprintf(`{"time":%d,"type":"end"}`+"\n", 2*n)
}

const edn = "{:type :invoke, :process 0, :f :write, :value 1}\n{:type :ok, :process 0, :f :write, :value 1}\n"

var samples = map[string]load.Format{
	header + writes(1): load.Rashomon,
	`{ "version": 2, "rashomon": "history" }` + "\r\n" + writes(1): load.Rashomon,
	edn: load.Jepsen,
	`{"type":"invoke","process":0,"f":"write","value":1}` + "\n" + `{"type":"ok","process":0,"f":"write","value":1}`: load.Jepsen,
	"0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n": load.Jepsen,
	"w(1,1,0,0)\r\nr(1,1,0,0)\r\n":               load.Plume,
}

func compress(text string) string {
	var compressed bytes.Buffer
	w := gzip.NewWriter(&compressed)
	w.Write([]byte(text))
	w.Close()
	return compressed.String()
}

func toUTF16(text string) string {
	var encoded []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		encoded = binary.LittleEndian.AppendUint16(encoded, unit)
	}
	return string(encoded)
}

func read(content string) (load.Result, error) {
	return load.Read(strings.NewReader(content), "f", load.Options{})
}

func TestFormatsAndEncodings(t *testing.T) {
	for text, format := range samples {
		for i, content := range []string{text, "\ufeff" + text, toUTF16(text), compress(text), compress(toUTF16(text)), compress(text[:9]) + compress(text[9:])} {
			got, err := read(content)
			if err != nil || got.Format != format || len(got.Run.History.Operations) != 1 || got.Run.History.Torn != "" {
				t.Errorf("encoding %d of %.30q: got %+v, %v", i, text, got, err)
			}
		}
	}
}

func TestDamagedGzipIsAnError(t *testing.T) {
	for text := range samples {
		// The padding puts the damage beyond the part that format detection reads.
		for _, whole := range []string{compress(text), compress(text + strings.Repeat(strings.Repeat(" ", 99)+"\n", 1000))} {
			checksum := []byte(whole)
			checksum[len(whole)-6] ^= 1
			for _, content := range []string{whole[:5], whole[:len(whole)/2], whole[:len(whole)-8], whole[:len(whole)-1], string(checksum), whole + "more than a header"} {
				if _, err := read(content); err == nil || !strings.Contains(err.Error(), "the gzip stream is") {
					t.Errorf("%.30q, %d of %d bytes: got %v", text, len(content), len(whole), err)
				}
			}
		}
	}
}

func TestRefusals(t *testing.T) {
	for content, want := range map[string]string{
		"":        "f is not a history in a known format",
		"hello\n": "f is not a history in a known format",
		compress(strings.Repeat("x", 257) + "ustar\x00\n" + edn): "tar archive",
		"\x28\xb5\x2f\xfd":         "zstd",
		"w(1,1,0,0)\nr(1,1,0":      "f:2: \"r(1,1,0\" is not a Plume operation",
		"w(1,1,0,0)\nr(1,1,1,0)":   "f:2: transaction 0 is in session 1 here",
		"w(1,1,0,0)\nw(1,0,0,1)\n": "f:2: a write of 0",
	} {
		if _, err := read(content); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: got %v, want %s", content, err, want)
		}
	}
}

func TestLogWithLongPreamble(t *testing.T) {
	text := strings.Repeat("Setting up the cluster\n", 5000) + "INFO  jepsen.util - 0\t:invoke\t:write\t1\nINFO  jepsen.util - 0\t:ok\t:write\t1\n"
	if got, err := read(compress(text)); err != nil || len(got.Run.History.Operations) != 1 {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestStoreDirectory(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "HISTORY.EDN.GZ"), []byte(compress(edn)), 0o666); err != nil {
		t.Fatal(err)
	}
	if got, err := load.Path(dir, load.Options{}); err != nil || got.Format != load.Jepsen {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestMemoryLimit(t *testing.T) {
	dir := t.TempDir()
	path, text := filepath.Join(dir, history.HistoryFile), header+writes(5000)
	if err := errors.Join(os.WriteFile(path, []byte(text), 0o666), runfiles.WriteManifest(dir, history.Manifest{})); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{path, dir} {
		if _, err := load.Path(path, load.Options{MemoryBytes: 1 << 20}); !errors.Is(err, history.ErrMemoryLimit) {
			t.Errorf("%s: got %v", path, err)
		}
		if got, err := load.Path(path, load.Options{MemoryBytes: 1 << 20, Pack: true}); err != nil || got.Run.History.Packed == nil {
			t.Errorf("%s does not fit when packed: %v", path, err)
		}
		if _, err := load.Path(path, load.Options{MemoryBytes: 1 << 15, Pack: true}); !errors.Is(err, history.ErrMemoryLimit) {
			t.Errorf("%s, packed: got %v", path, err)
		}
	}
	for _, content := range []string{compress(text), strings.Repeat(edn, 50_000), strings.Repeat("r(1,0,0,0)\n", 20_000)} {
		if _, err := load.Read(strings.NewReader(content), "f", load.Options{MemoryBytes: 1 << 20}); !errors.Is(err, history.ErrMemoryLimit) {
			t.Errorf("%.20q: got %v", content, err)
		}
	}
}

func FuzzRead(f *testing.F) {
	for text := range samples {
		f.Add(text)
		f.Add(compress(toUTF16(text)))
	}
	f.Fuzz(func(t *testing.T, content string) {
		if got, err := read(content); err == nil && got.Run == nil {
			t.Error("no run and no error")
		}
	})
}
