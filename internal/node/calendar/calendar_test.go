package calendar

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"strconv"
	"strings"
	"testing"
	"time"
)

const day = 24 * time.Hour

var issued = time.Date(2031, time.May, 6, 7, 8, 9, 0, time.UTC)

func certificate(t *testing.T, from time.Time, life time.Duration) []byte {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotBefore: from, NotAfter: from.Add(life)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func TestDateFollowsCertificates(t *testing.T) {
	year := string(certificate(t, issued, 365*day))
	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: []byte(year)}))
	const unchanged, midnight = "2026-01-01 00:00:00", "2031-05-07 00:00:00"
	for name, test := range map[string]struct {
		files []string
		want  string
	}{
		"no certificate":   {[]string{"", "\x17\x0d31", "CERTIFICATE-----?"}, unchanged},
		"an old one":       {[]string{string(certificate(t, Default.Add(-day), 3650*day))}, unchanged},
		"PEM":              {[]string{text}, midnight},
		"in YAML":          {[]string{strings.ReplaceAll("ca: |\n"+text, "\n", "\n  ")}, midnight},
		"in JSON":          {[]string{strconv.Quote(text)}, midnight},
		"in a key store":   {[]string{"\xfe\xed\xfe\xed" + year}, midnight},
		"encrypted":        {[]string{"\x30\x82\x04\x00\x02\x01\x03\x30\x82\x03"}, midnight},
		"past 2050":        {[]string{string(certificate(t, issued, 36500*day))}, midnight},
		"one has expired":  {[]string{year, string(certificate(t, issued.Add(-9*day), day))}, midnight},
		"an hour":          {[]string{year, string(certificate(t, issued, time.Hour))}, "2031-05-06 07:10:00"},
		"half of a minute": {[]string{string(certificate(t, issued, 30*time.Second)), year}, "2031-05-06 07:08:09"},
	} {
		var c Calendar
		moves := 0
		c.OnMove(func(string) { moves++ })
		for range 2 {
			moves = 0
			for _, file := range test.files {
				if err := c.Admit("file", []byte(file), issued); err != nil {
					t.Errorf("%s: %v", name, err)
				}
			}
		}
		if got := c.Date().Format(time.DateTime); got != test.want || moves > 0 {
			t.Errorf("%s: the date is %s after %d moves at the second start, want %s", name, got, moves, test.want)
		}
	}
}

func TestLateCertificateIsReported(t *testing.T) {
	var c Calendar
	err := c.Admit("late.der", certificate(t, issued, day), time.Time{})
	if err == nil || !strings.Contains(err.Error(), "late.der") || !c.Date().Equal(Default) {
		t.Errorf("got %v and the date %v", err, c.Date())
	}
	if err := c.Admit("valid.der", certificate(t, Default, day), time.Time{}); err != nil {
		t.Error(err)
	}
}
