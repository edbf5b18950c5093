package secrets

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestMask(t *testing.T) {
	for _, test := range []struct{ learned, text, want string }{
		{"GET /k?token=Hunter2&n=1", "Hunter2 is invalid", "******* is invalid"},
		{"GET /k?token=Hunter%2B2", "Hunter+2", "********"},
		{"curl -H 'Authorization: Bearer Hunter2'", "got Hunter2", "got *******"},
		{"curl -u me:Hunter2 host", "got Hunter2", "got *******"},
		{"http://me:Hunter2@host", "Hunter2 bWU6SHVudGVyMg==", "******* ****************"},
		{`{"password": "a Hunter2"}`, "a+Hunter2", "*********"},
		{"db --password=refused", "--password=refused: connection refused", "--password=*******: connection refused"},
		{"db --token-file /etc/db/token", "open /etc/db/token", "open /etc/db/token"},
		{"", `Get "http://me:x@host/k?key=a&access_token=x": EOF`, `Get "http://***@host/k?key=a&access_token=***": EOF`},
		{"app:Hun@ter/2@tcp(db:3306)/shop", "got Hun@ter/2", "got *********"},
		{"db --dsn=app:Hunter2@/shop", "got Hunter2", "got *******"},
		{"", "open app:x@unix(/run/db)/shop", "open app:***@unix(/run/db)/shop"},
		{"", "mysql://app:x@tcp(db)/shop", "mysql://***@tcp(db)/shop"},
		{"", "pull redis:7@sha256:ab for app@tcp(db:3306)/shop", "pull redis:7@sha256:ab for app@tcp(db:3306)/shop"},
		{"", "get token: connection refused?", "get token: connection refused?"},
	} {
		var set Set
		set.Learn(test.learned)
		if got := set.Mask(test.text); got != test.want {
			t.Errorf("after %q: got %q, want %q", test.learned, got, test.want)
		}
	}
}

func TestMaskFileAcrossBlocks(t *testing.T) {
	var set Set
	set.LearnSetting("DB_PASSWORD", "Hunter 2&")
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	padding := strings.Repeat(".", blockSize-3)
	if _, err := file.WriteString(padding + "Hunter 2& Hunter 2&"); err != nil {
		t.Fatal(err)
	}
	if err := set.MaskFile(file); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(file.Name())
	if got := strings.TrimPrefix(string(content), padding); got != "********* *********" {
		t.Errorf("got %.50q, %v", got, err)
	}
}

func TestMaskPrinted(t *testing.T) {
	var set *Set
	for text, want := range map[string]string{
		"API_TOKEN=Zq9print22\nnext":          "API_TOKEN=***\nnext",
		"Authorization: Bearer Zq9hdr33 sent": "Authorization: *** sent",
		`{"password": "Zq9 quoted", "n": 1}`:  `{"password": ***, "n": 1}`,
		"password: 'Zq9 unclosed\nnext":       "password: ***\nnext",
		"tool --token Zq9flag44 -v":           "tool --token *** -v",
		"get token: connection refused":       "",
		"fencing token: 1234, want token=17":  "",
		"no token: unavailable.":              "",
		"--token-file=/run/Store1":            "",
		"password=**************":             "",
	} {
		if got := set.MaskPrinted(text); got != cmp.Or(want, text) {
			t.Errorf("%q gives %q", text, got)
		}
	}
}
