package inspect

import (
	"encoding/binary"
	"slices"
	"strings"
)

// This file finds the request that each HTTP/2 frame belongs to (RFC 9113). It decodes only as much of the header
// compression (RFC 7541) as that takes, because a library for it would enter every user's go.mod, and would use maps.

// The types and flags of frames.
const (
	frameHeaderSize = 9

	dataFrame, headersFrame, resetFrame, continuationFrame = 0, 1, 3, 9
	endsHeaders, isPadded, hasPriority                     = 0x4, 0x8, 0x20
)

// The limits of what is remembered of one connection.
const (
	maxHeaderBlock = 64 << 10
	maxRequests    = 4096
	maxFields      = 4096
)

// A frameReader follows one direction of a connection.
type frameReader struct {
	requests *requests
	ofClient bool

	header  []byte // of the current frame
	left    int    // of its payload
	payload []byte // if it has headers
	block   []byte // the headers so far
}

// read takes the next bytes, and describes the first frame in them that is part of a request or its reply.
func (r *frameReader) read(text []byte) (label string) {
	for len(text) > 0 {
		if missing := frameHeaderSize - len(r.header); missing > 0 {
			n := min(missing, len(text))
			r.header, text = append(r.header, text[:n]...), text[n:]
			if n < missing {
				break
			}
			r.left = int(binary.BigEndian.Uint32(r.header) >> 8)
		}
		kind, stream := r.header[3], binary.BigEndian.Uint32(r.header[5:])
		hasHeaders := r.ofClient && (kind == headersFrame || kind == continuationFrame)
		n := min(r.left, len(text))
		if hasHeaders && len(r.block)+len(r.payload) < maxHeaderBlock {
			r.payload = append(r.payload, text[:n]...)
		}
		r.left, text = r.left-n, text[n:]
		if r.left == 0 {
			if hasHeaders {
				r.endHeaders(stream)
			}
			r.header = r.header[:0]
		}
		if label == "" && (kind == dataFrame || kind == headersFrame || kind == resetFrame) {
			label = r.describe(kind, stream)
		}
	}
	return label
}

func (r *frameReader) describe(kind byte, stream uint32) string {
	switch name := r.requests.name(stream); {
	case name == "":
		return ""
	case kind == resetFrame:
		return name + " (canceled)"
	case !r.ofClient:
		return name + " (reply)"
	default:
		return name
	}
}

// endHeaders takes a complete HEADERS or CONTINUATION frame.
func (r *frameReader) endHeaders(stream uint32) {
	payload, kind, flags := r.payload, r.header[3], r.header[4]
	if kind == headersFrame && flags&isPadded != 0 && len(payload) > 0 {
		payload = payload[1:max(len(payload)-int(payload[0]), 1)]
	}
	if kind == headersFrame && flags&hasPriority != 0 {
		payload = payload[min(5, len(payload)):]
	}
	r.block, r.payload = append(r.block, payload...), r.payload[:0]
	if flags&endsHeaders != 0 {
		r.requests.add(stream, r.block)
		r.block = r.block[:0]
	}
}

// requests are the latest requests of a connection.
type requests struct {
	named []request
	// fields is the dynamic table, with the newest entry last. Indexes count from there, so nothing needs to be evicted.
	fields []field
}

type request struct {
	stream uint32
	name   string
}

type field struct{ name, value string }

func (r *requests) name(stream uint32) string {
	for _, known := range slices.Backward(r.named) {
		if known.stream == stream {
			return known.name
		}
	}
	return ""
}

// add decodes a block of headers.
func (r *requests) add(stream uint32, block []byte) {
	protocol, path := "HTTP/2", ""
	for d := (headerDecoder{block}); len(d.rest) > 0; {
		switch f := r.next(&d); {
		case f.name == ":path":
			path = f.value
		case f.name == "content-type" && strings.HasPrefix(f.value, "application/grpc"):
			protocol = "gRPC"
		}
	}
	if path != "" {
		r.named = append(r.named[max(len(r.named)-maxRequests, 0):], request{stream, protocol + " " + clip(path)})
	}
}

// next decodes one representation (section 6).
func (r *requests) next(d *headerDecoder) field {
	first, prefix := d.rest[0], 4
	switch {
	case first&0x80 != 0:
		return r.lookUp(d.integer(7))
	case first&0x40 != 0:
		prefix = 6
	case first&0x20 != 0: // a new size of the table
		d.integer(5)
		return field{}
	}
	index := d.integer(prefix)
	f := r.lookUp(index)
	if index == 0 {
		f.name = d.text()
	}
	f.value = d.text()
	if prefix == 6 {
		r.fields = append(r.fields[max(len(r.fields)-maxFields, 0):], f)
	}
	return f
}

// lookUp returns an entry of the tables. Of the static one, it knows only the path and the content type (appendix A).
func (r *requests) lookUp(index int) field {
	const firstDynamic = 62
	switch {
	case index == 4:
		return field{":path", "/"}
	case index == 5:
		return field{":path", "/index.html"}
	case index == 31:
		return field{name: "content-type"}
	case index >= firstDynamic && index-firstDynamic < len(r.fields):
		return r.fields[len(r.fields)-1-(index-firstDynamic)]
	}
	return field{}
}

// A headerDecoder reads the primitives of section 5. It returns zeros at the end of its input.
type headerDecoder struct{ rest []byte }

func (d *headerDecoder) integer(prefixBits int) int {
	if len(d.rest) == 0 {
		return 0
	}
	full := 1<<prefixBits - 1
	value := int(d.rest[0]) & full
	d.rest = d.rest[1:]
	if value < full {
		return value
	}
	more, n := binary.Uvarint(d.rest)
	if n <= 0 || more > maxHeaderBlock {
		d.rest = nil
		return 0
	}
	d.rest = d.rest[n:]
	return value + int(more)
}

func (d *headerDecoder) text() string {
	isHuffman := len(d.rest) > 0 && d.rest[0]&0x80 != 0
	length := d.integer(7)
	raw := d.rest[:min(length, len(d.rest))]
	d.rest = d.rest[len(raw):]
	if isHuffman {
		return decodeHuffman(raw)
	}
	return string(raw[:min(len(raw), maxLabel)])
}

// huffmanSymbols lists the symbols of the canonical code of appendix B by the length of their codes. The longer codes are
// of characters that paths do not contain.
var huffmanSymbols = [...]string{
	5: "012aceiost", 6: " %-./3456789=A_bdfghlmnpru", 7: ":BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz", 8: "&*,;XZ",
	10: `!"()?`, 11: "'+|", 12: "#>", 13: "\x00$@[]~",
}

// decodeHuffman returns the text up to the first symbol that is not in huffmanSymbols.
func decodeHuffman(raw []byte) string {
	var text []byte
	rank, length := 0, 0 // the bits so far, less the first code of their length
	for i := 0; i < 8*len(raw) && length+1 < len(huffmanSymbols) && len(text) < maxLabel; i++ {
		rank, length = 2*rank+int(raw[i/8]>>(7-i%8)&1), length+1
		if symbols := huffmanSymbols[length]; rank < len(symbols) {
			text, rank, length = append(text, symbols[rank]), 0, 0
		} else {
			rank -= len(symbols)
		}
	}
	return string(text)
}
