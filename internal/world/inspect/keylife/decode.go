package keylife

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"
	"sort"
)

// maxNesting limits the encodings within each other.
const maxNesting = 3

// The marks around decoded text.
const (
	base64Mark = "base64‹"
	hexMark    = "hex‹"
	endMark    = "›"
)

// A decoded text has base64 and hex replaced by their contents, and large values by their start and their length.
type decoded struct {
	text         []byte
	replacements []replacement
}

// A span is a range of bytes.
type span struct{ from, to int }

type replacement struct{ original, decoded span }

// original returns the position before decoding. Within a replacement, it is an estimate.
func (d *decoded) original(at int) int {
	i := sort.Search(len(d.replacements), func(i int) bool { return d.replacements[i].decoded.from > at })
	if i == 0 {
		return at
	}
	was, is := d.replacements[i-1].original, d.replacements[i-1].decoded
	if at >= is.to {
		return was.to + at - is.to
	}
	return was.from + (at-is.from)*(was.to-was.from)/(is.to-is.from)
}

// A decoder decodes the words that turn out to have text or a key in them.
type decoder struct {
	keys      *keyIndex
	valueSize int
}

func (d decoder) decode(data []byte, depth int) (out decoded) {
	copied := 0
	for at := 0; at < len(data) && depth < maxNesting; {
		word := span{at, skip(data, at, isBase64)}
		at = word.to + 1
		if word.to-word.from < 2 {
			continue
		}
		part, text := d.shorten(data, word)
		if text == nil {
			part, text = d.decodeWord(data, word, depth)
		}
		if text == nil {
			continue
		}
		out.text = append(out.text, data[copied:part.from]...)
		out.replacements = append(out.replacements, replacement{part, span{len(out.text), len(out.text) + len(text)}})
		out.text = append(out.text, text...)
		at, copied = part.to, part.to
	}
	if copied == 0 {
		return decoded{text: data}
	}
	out.text = append(out.text, data[copied:]...)
	return out
}

// shorten replaces the padding of the word's first large value, which harness.ValueCodec writes as "v86_" and letters.
func (d decoder) shorten(data []byte, word span) (padding span, text []byte) {
	for at := word.from; d.valueSize > 0 && at < word.to; at++ {
		if data[at] != 'v' {
			continue
		}
		end := skip(data, at+1, isDigit)
		if end == at+1 || end == len(data) || data[end] != '_' {
			continue
		}
		padding = span{end + 1, skip(data[:min(at+d.valueSize, len(data))], end+1, isPadding)}
		if length := padding.to - at; length < d.valueSize {
			return padding, fmt.Appendf(nil, "‹%d of %d bytes%s", length, d.valueSize, endMark)
		}
		return padding, []byte("‹…" + endMark)
	}
	return padding, nil
}

// decodeWord tries each alignment, because a word may begin with a path or with a byte of a binary header.
func (d decoder) decodeWord(data []byte, word span, depth int) (span, []byte) {
	const shortestHex, shortestText = 6, 9
	letters := data[word.from:word.to]
	digits := letters[skipBack(letters, len(letters), isHex):]
	for shift := 0; shift < 2 && len(digits) >= shortestHex; shift++ {
		plain, _ := hex.AppendDecode(nil, digits[shift:]) // an odd digit at the end is left out
		if d.keys.within(plain) || len(plain) >= shortestText && isText(plain) && skip(digits, 0, isDigit) < len(digits) {
			from := word.to - len(digits) + shift
			return span{from, from + 2*len(plain)}, d.enclose(hexMark, plain, depth)
		}
	}
	if !slices.ContainsFunc(letters[1:], func(c byte) bool { return isUpper(c) || isDigit(c) }) && len(letters) > 4 || !slices.ContainsFunc(letters, isUpper) {
		return word, nil
	}
	end := skip(data[:min(word.to+2, len(data))], word.to, func(c byte) bool { return c == '=' })
	whole := (end-word.from)%4 == 0
	quoted := whole && end > word.to && end < len(data) && data[end] == '"'
	encoding := base64.RawStdEncoding
	if bytes.ContainsAny(letters, "-_") {
		encoding = base64.RawURLEncoding
		letters = bytes.ReplaceAll(letters, []byte("/"), []byte("_"))
	}
	var buffer [64]byte
	for shift := 0; shift < 4 && shift+2 <= len(letters); shift++ {
		plain, _ := encoding.AppendDecode(buffer[:0], letters[shift:]) // likewise
		isNumber := len(plain) > 0 && skip(plain, 0, isDigit) == len(plain) && (whole || len(plain) > 1)
		if shift == 0 && (quoted || isNumber || len(plain) >= shortestText && isText(plain)) || d.keys.within(plain) {
			return span{word.from + shift, end}, d.enclose(base64Mark, bytes.Clone(plain), depth)
		}
	}
	return word, nil
}

func (d decoder) enclose(mark string, plain []byte, depth int) []byte {
	return slices.Concat([]byte(mark), d.decode(plain, depth+1).text, []byte(endMark))
}

// skip returns the end of the bytes of a class that begin at a position.
func skip(text []byte, at int, class func(byte) bool) int {
	for at < len(text) && class(text[at]) {
		at++
	}
	return at
}

// skipBack returns the start of the bytes of a class that end at a position.
func skipBack(text []byte, at int, class func(byte) bool) int {
	for at > 0 && class(text[at-1]) {
		at--
	}
	return at
}

func isDigit(c byte) bool   { return '0' <= c && c <= '9' }
func isUpper(c byte) bool   { return 'A' <= c && c <= 'Z' }
func isLetter(c byte) bool  { return isUpper(c &^ ' ') }
func isHex(c byte) bool     { return isDigit(c) || 'a' <= c|' ' && c|' ' <= 'f' }
func isPadding(c byte) bool { return 'a' <= c && c <= 'z' || '2' <= c && c <= '7' }
func isControl(c byte) bool { return c < ' ' && c != '\r' && c != '\n' && c != '\t' }
func isPlain(c byte) bool   { return c <= '~' && !isControl(c) }
func isText(p []byte) bool  { return skip(p, 0, isPlain) == len(p) }

func isBase64(c byte) bool {
	return isLetter(c) || isDigit(c) || c == '+' || c == '/' || c == '-' || c == '_'
}
