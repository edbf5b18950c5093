package inspect

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/rashomon-io/rashomon/internal/runfiles"
)

func TestSourceChangesOnlyAtTheBranch(t *testing.T) {
	draw := func(plan *Plan) (numbers []uint64) {
		synctest.Test(t, func(t *testing.T) {
			s := NewSession(plan)
			source := s.Source(rand.NewPCG(1, 2))
			s.Begin()
			for range 6 {
				numbers = append(numbers, source.Uint64())
				time.Sleep(time.Second)
			}
		})
		return numbers
	}
	original, first, second := draw(nil), draw(&Plan{Seed: 1, At: 3 * time.Second}), draw(&Plan{Seed: 2, At: 3 * time.Second})
	if unbranched := draw(&Plan{At: time.Second}); !slices.Equal(unbranched, original) {
		t.Errorf("without a seed: got %v, want %v", unbranched, original)
	}
	for i := range original {
		if same, wantSame := first[i] == original[i] || second[i] == original[i] || first[i] == second[i], i < 3; same != wantSame {
			t.Errorf("at %d s: the original drew %d, and the branches %d and %d", i, original[i], first[i], second[i])
		}
	}
}

// record returns the trace of a connection from a to b, with a span from 1 s to 2 s. It calls use at 1 s.
func record(t *testing.T, use func(there, back *Stream)) (trace Trace) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := NewSession(&Plan{Spans: []runfiles.Interval{{From: time.Second, To: 2 * time.Second}}})
		s.Begin()
		there, back := s.Connect("a", "b")
		for _, stream := range []*Stream{there, back} {
			send(stream, "\x00")
		}
		time.Sleep(time.Second)
		use(there, back)
		dir := t.TempDir()
		err := s.Save(dir)
		if err == nil {
			trace, err = ReadTrace(dir)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
	return trace
}

func send(s *Stream, text string) *Message {
	return s.Send([]byte(text), false, time.Now().UnixNano()+1)
}

func TestFates(t *testing.T) {
	trace := record(t, func(there, _ *Stream) {
		send(there, "usual")
		send(there, "delayed").Schedule(time.Now().Add(time.Second).UnixNano())
		held := there.Send([]byte("held"), false, Never)
		held.Schedule(time.Now().Add(time.Minute).UnixNano())
		there.Send([]byte("never healed"), false, Never)
		send(there, "reset").Drop()
		there.Send([]byte("one "), true, time.Now().UnixNano())
		send(there, "write")
		time.Sleep(2 * time.Second)
		send(there, "after the span")
	})
	var got []string
	for _, m := range trace.Messages {
		got = append(got, fmt.Sprint(m.Bytes, " ", m.Fate, " ", m.Arrived.Round(time.Second)))
	}
	if want := []string{"5  1s", "7 delayed 2s", "4 held 1m1s", "12 dropped 0s", "5 dropped 0s", "9  1s"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTextLabels(t *testing.T) {
	for text, want := range map[string]string{
		"PUT /kv/a?x=1 HTTP/1.1\r\nHost: n1\r\n":     "HTTP PUT /kv/a?x=1",
		"HTTP/1.1 503 Service Unavailable\r\n\r\n":   "HTTP 503 Service Unavailable",
		"*3\r\n$3\r\nSET\r\n$2\r\nk1\r\n$1\r\n7\r\n": "Redis SET k1",
		"*2\r\n$4\r\nauth\r\n$6\r\nsecret\r\n":       "Redis auth",
		"-READONLY replica\r\n":                      "Redis -READONLY replica",
		"$2\r\n17\r\n":                               "Redis 17",
		"\x00\x01GET / HTTP/1.1\r\n":                 "",
		"PUB subject 5\r\nhello\r\n":                 "",
	} {
		if got := textLabel([]byte(text)); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// The reference encoder uses Huffman codes and its dynamic table, which the requests overflow.
func TestHTTP2Labels(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	const characters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._~!$&'()*+,;=:@/?%[]#"
	paths := []string{"/", "/etcdserverpb.KV/Put"}
	for range 200 {
		path := []byte("/aaaaaaaaaaaaaaaaaaaa") // which makes the Huffman code the shorter one
		for range 20 {
			path = append(path, characters[random.IntN(len(characters))])
		}
		paths = append(paths, string(path))
	}
	var want []string
	trace := record(t, func(there, back *Stream) {
		var wire, block bytes.Buffer
		frames, headers := http2.NewFramer(&wire, nil), hpack.NewEncoder(&block)
		flush := func(to *Stream) { // as two packets of one write
			split := 1 + random.IntN(wire.Len()-1)
			to.Send(wire.Next(split), true, time.Now().UnixNano())
			to.Send(wire.Next(wire.Len()), false, time.Now().UnixNano())
		}
		send(there, http2.ClientPreface)
		want = append(want, "")
		for stream := uint32(1); stream < 2000; stream += 2 {
			path, protocol := paths[random.IntN(len(paths))], "HTTP/2"
			fields := []hpack.HeaderField{{Name: ":method", Value: "POST"}, {Name: ":path", Value: path}, {Name: "secret", Value: "x", Sensitive: true}}
			if stream%3 == 0 {
				fields, protocol = append(fields, hpack.HeaderField{Name: "content-type", Value: "application/grpc"}), "gRPC"
			}
			for _, field := range fields {
				_ = headers.WriteField(field)
			}
			_ = frames.WriteHeaders(http2.HeadersFrameParam{StreamID: stream, BlockFragment: block.Next(2), PadLength: uint8(stream % 4), Priority: http2.PriorityParam{Weight: uint8(stream % 5)}})
			_ = frames.WriteContinuation(stream, true, block.Next(block.Len()))
			_ = frames.WriteData(stream, true, []byte("request"))
			flush(there)
			_ = frames.WritePing(true, [8]byte{})
			_ = frames.WriteData(stream, true, []byte("reply"))
			flush(back)
			want = append(want, protocol+" "+path, protocol+" "+path+" (reply)")
		}
	})
	for i, m := range trace.Messages {
		if m.Label != want[i] {
			t.Fatalf("message %d: got %q, want %q", i, m.Label, want[i])
		}
	}
	if len(trace.Messages) != len(want) {
		t.Errorf("got %d messages, want %d", len(trace.Messages), len(want))
	}
}

func TestDamagedHTTP2HasShortLabels(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 2))
	for range 2000 {
		payload := make([]byte, random.IntN(60))
		for i := range payload {
			payload[i] = byte(random.Uint32())
		}
		frame := append([]byte{0, 0, byte(len(payload)), headersFrame, byte(random.Uint32()), 0, 0, 0, 1}, payload...)
		reader := frameReader{requests: new(requests), ofClient: true}
		if label := reader.read(slices.Repeat(frame, 2)); len(label) > 2*maxLabel {
			t.Fatalf("%x: the label is %q", frame, label)
		}
	}
}

func TestAnOrphanDoesNotWaitForItsDebugger(t *testing.T) {
	s := NewSession(&Plan{Stop: &Stop{Dir: t.TempDir(), Debugger: os.Getpid()}}) // which is not its own parent
	s.AwaitDebugger(os.Getpid(), "", func() { t.Fatal("it waits") })
}
