package keylife

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
)

// An encoding is a way to write an integer.
type encoding uint8

const (
	asDecimal encoding = iota
	asHexText          // the decimal digits, in hex
	asPayload          // see harness.ValueCodec
	asBig64
	asLittle64
	asBig32
	asLittle32
	asBig16
	asLittle16
	asVarint // as in protobuf
	asZigzag
	asGobUint
	asGobInt
	asMsgpack
	numEncodings
)

// isShort reports whether random bytes often look like a value in this encoding.
func (e encoding) isShort() bool { return e >= asBig16 }

// decimal returns the value of some digits, or noValue.
func decimal(digits []byte) (value int64) {
	const maxDigits = 18
	if len(digits) == 0 || len(bytes.TrimLeft(digits, "0")) > maxDigits {
		return noValue
	}
	for _, c := range digits {
		if !isDigit(c) {
			return noValue
		}
		value = 10*value + int64(c-'0')
	}
	return value
}

// hexText returns the value of digits such as "3836", or noValue.
func hexText(digits []byte) int64 {
	if digits[0] != '3' || len(digits)%2 != 0 {
		return noValue
	}
	plain, _ := hex.AppendDecode(nil, digits) // they are valid
	return decimal(plain)
}

// read decodes the binary integer at the start of p, which is not empty. The size is not positive if there is none.
func (e encoding) read(p []byte) (value int64, size int) {
	switch e {
	case asBig64, asLittle64:
		return fixed(p, 0, 8, e == asBig64)
	case asBig32, asLittle32:
		return fixed(p, 0, 4, e == asBig32)
	case asBig16, asLittle16:
		return fixed(p, 0, 2, e == asBig16)
	case asVarint:
		unsigned, size := binary.Uvarint(p)
		return int64(unsigned), size
	case asZigzag:
		return binary.Varint(p)
	case asGobInt:
		value, size = asGobUint.read(p)
		return value>>1 ^ -(value & 1), size
	}
	switch first := p[0]; {
	case first < 0x80:
		return int64(first), 1
	case e == asGobUint && first >= 0xf8: // the negated length
		return fixed(p, 1, 256-int(first), true)
	case e == asMsgpack && 0xcc <= first && first <= 0xd3: // uint 8 to int 64
		return fixed(p, 1, 1<<(first&3), true)
	}
	return 0, 0
}

func fixed(p []byte, header, width int, bigEndian bool) (value int64, size int) {
	if len(p) < header+width {
		return 0, 0
	}
	for i, c := range p[header : header+width] {
		if bigEndian {
			value = value<<8 | int64(c)
		} else {
			value |= int64(c) << (8 * i)
		}
	}
	return value, header + width
}
