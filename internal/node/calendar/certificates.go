package calendar

import (
	"bytes"
	"encoding/base64"
	"math"
	"time"
)

// MaxFileSize is the size of the largest file that is worth searching for certificates.
const MaxFileSize = 1 << 20

// periodsIn returns the periods of the certificates and revocation lists in a file. An encrypted key store hides them,
// so it counts as valid from its last modification on.
func periodsIn(contents []byte, modified time.Time) []period {
	all := periodsInDER(contents)
	for _, header := range []string{"CERTIFICATE-----", "X509 CRL-----"} {
		for _, block := range bytes.Split(contents, []byte(header))[1:] {
			all = append(all, periodsInDER(decodePEM(block))...)
		}
	}
	if len(all) == 0 && isPKCS12(contents) && !modified.IsZero() {
		return []period{{modified.Unix(), math.MaxInt64}}
	}
	return all
}

// decodePEM decodes the text after the header of a block. Unlike package pem, it accepts one that is indented, as in YAML, or
// has escaped line breaks, as in JSON.
func decodePEM(text []byte) []byte {
	text, _, _ = bytes.Cut(text, []byte("-"))
	for _, space := range []string{`\n`, `\r`, " ", "\t"} {
		text = bytes.ReplaceAll(text, []byte(space), nil)
	}
	decoded, _ := base64.StdEncoding.AppendDecode(nil, text) // The part before an error may have the period.
	return decoded
}

// periodsInDER looks for two ASN.1 times in a row, so that it need not know the format around a certificate.
// The first is a UTCTime, as RFC 5280 requires until 2050.
func periodsInDER(data []byte) (all []period) {
	for {
		at := bytes.Index(data, []byte(utcTime))
		if at < 0 {
			return all
		}
		from, rest := cutTime(data[at:])
		until, _ := cutTime(rest)
		if !from.IsZero() && until.After(from) {
			all = append(all, period{from.Unix(), until.Unix()})
		}
		data = data[at+len(utcTime):]
	}
}

// The tag and the length of each kind of time.
const utcTime, generalizedTime = "\x17\x0d", "\x18\x0f"

// cutTime parses the time at the start of data. It returns zero if there is none.
func cutTime(data []byte) (_ time.Time, rest []byte) {
	isUTC := bytes.HasPrefix(data, []byte(utcTime))
	if !isUTC && !bytes.HasPrefix(data, []byte(generalizedTime)) {
		return time.Time{}, nil
	}
	end := min(2+int(data[1]), len(data))
	text := string(data[2:end])
	if isUTC && text < "50" {
		text = "20" + text
	} else if isUTC {
		text = "19" + text
	}
	parsed, _ := time.Parse("20060102150405Z", text)
	return parsed, data[end:]
}

// isPKCS12 reports whether data starts with a sequence of the version 3 and another sequence (RFC 7292).
func isPKCS12(data []byte) bool {
	const longestHeader = 9
	return len(data) > longestHeader && data[0] == 0x30 && bytes.Contains(data[:longestHeader], []byte("\x02\x01\x03\x30"))
}
