// Package x86 reads linux/amd64 executables and libraries. It finds the instructions whose results differ between runs,
// the atomic instructions, and the names of functions.
package x86

// These tables give the operands that follow each opcode in 64-bit mode (Intel's Software Developer's Manual, volume 2, appendix A):
//
//	.  none           m  ModRM                 p  a prefix            x  invalid
//	b  1 byte         B  ModRM and 1 byte      f  like B for TEST, and otherwise m
//	z  2 or 4 bytes   Z  ModRM and z           F  like Z for TEST, and otherwise m
//	w  2 bytes        e  3 bytes               d  4 bytes             o  8 bytes
//	v  2, 4 or 8 bytes                         *  more bytes of the opcode
const (
	oneByteOpcodes = "" +
		"mmmmbzxxmmmmbzx*" + "mmmmbzxxmmmmbzxx" + "mmmmbzpxmmmmbzpx" + "mmmmbzpxmmmmbzpx" +
		"pppppppppppppppp" + "................" + "xx*mppppzZbB...." + "bbbbbbbbbbbbbbbb" +
		"BZxBmmmmmmmmmmmm" + "..........x....." + "oooo....bz......" + "bbbbbbbbvvvvvvvv" +
		"BBw.**BZe.w..bx." + "mmmmxxx.mmmmmmmm" + "bbbbbbbbddxb...." + "p.pp..fF......mm"
	twoByteOpcodes = "" +
		"mmmmx.....x.xm.B" + "mmmmmmmmmmmmmmmm" + "mmmmxxxxmmmmmmmm" + "......x.xxxxxxxx" +
		"mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "BBBBmmm.mmmmmmmm" +
		"dddddddddddddddd" + "mmmmmmmmmmmmmmmm" + "...mBmmm...mBmmm" + "mmmmmmmmmmBmmmmm" +
		"mmBmBBBm........" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm" + "mmmmmmmmmmmmmmmm"
)

// A Kind is the name of an instruction whose result differs between runs, or empty for any other.
type Kind string

// RDRAND includes rdseed.
const (
	RDTSC  Kind = "rdtsc"
	RDTSCP Kind = "rdtscp"
	CPUID  Kind = "cpuid"
	RDRAND Kind = "rdrand"
	RDPID  Kind = "rdpid"
)

// An Instruction is one that has been decoded.
type Instruction struct {
	Kind   Kind
	Offset uint64 // in its file
	Length int    // 0 if it is invalid
	// Register and Size are the number and the bytes of the operand of RDRAND or RDPID.
	Register, Size int

	atomic bool // it has a lock prefix, or exchanges with memory
}

// kindAt returns the kind of the opcode at the start of code, which has at least three bytes.
func kindAt(code []byte) Kind {
	switch {
	case code[0] != 0x0f:
	case code[1] == 0x31:
		return RDTSC
	case code[1] == 0xa2:
		return CPUID
	case code[1] == 0x01 && code[2] == 0xf9:
		return RDTSCP
	case code[1] == 0xc7 && code[2] >= 0xf0:
		return RDRAND
	}
	return ""
}

// decode returns the first instruction of text.
func decode(text []byte) Instruction {
	const longest = 15
	var code [2 * longest]byte
	available := copy(code[:longest], text)
	in, at, repeats := Instruction{Size: 4}, 0, false
	for ; oneByteOpcodes[code[at]] == 'p'; at++ {
		switch prefix := code[at]; {
		case prefix == 0x66:
			in.Size = 2
		case prefix == 0xf0:
			in.atomic = true
		case prefix == 0xf3:
			repeats = true
		case prefix&0xf0 == 0x40: // REX
			in.Register = int(prefix&1) << 3
			if prefix&8 != 0 {
				in.Size = 8
			}
		}
	}
	in.Kind, in.Register = kindAt(code[at:]), in.Register|int(code[at+2]&7)
	if in.Kind == RDRAND && repeats {
		in.Kind = RDPID
	}
	if isExchange := code[at]&^1 == 0x86; isExchange && code[at+1]>>6 != 3 {
		in.atomic = true
	}
	length, operands := opcode(code[at:])
	in.Length = at + length + operandsLength(code[at+length:], operands, in.Size)
	if operands == 'x' || in.Length > available {
		return Instruction{}
	}
	return in
}

// opcode returns the length of the opcode at the start of code, including a VEX or EVEX prefix, and its entry in the tables.
func opcode(code []byte) (length int, operands byte) {
	table := byte(1)
	switch {
	case code[0] == 0x0f && code[1]&^2 == 0x38:
		length, table = 3, 2+code[1]>>1&1
	case code[0] == 0x0f:
		length = 2
	case code[0] == 0xc5:
		length = 3
	case code[0] == 0xc4:
		length, table = 4, code[1]&0x1f
	case code[0] == 0x62:
		length, table = 5, code[1]&7
	default:
		return 1, oneByteOpcodes[code[0]]
	}
	switch table {
	case 1:
		return length, twoByteOpcodes[code[length-1]]
	case 3:
		return length, 'B'
	}
	return length, 'm'
}

func operandsLength(code []byte, operands byte, size int) int {
	if isTest := code[0]>>3&7 < 2; !isTest && (operands == 'f' || operands == 'F') {
		operands = 'm'
	}
	switch operands {
	case 'm':
		return modRMLength(code)
	case 'B', 'f':
		return modRMLength(code) + 1
	case 'Z', 'F':
		return modRMLength(code) + min(size, 4)
	case 'z':
		return min(size, 4)
	case 'v':
		return size
	}
	return int(fixedLengths[operands])
}

var fixedLengths = [128]byte{'b': 1, 'w': 2, 'e': 3, 'd': 4, 'o': 8}

// modRMLength includes the SIB byte and the displacement.
func modRMLength(code []byte) int {
	mode, base, length := code[0]>>6, code[0]&7, 1
	if mode != 3 && base == 4 {
		base, length = code[1]&7, 2
	}
	if mode == 1 {
		return length + 1
	} else if mode == 2 || mode == 0 && base == 5 {
		return length + 4
	}
	return length
}
