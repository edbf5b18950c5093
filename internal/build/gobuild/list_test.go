package gobuild

import "testing"

func TestOnlySDKUsesCgo(t *testing.T) {
	pure := listed{ImportPath: "example.com/store"}
	sdk := listed{ImportPath: "github.com/antithesishq/antithesis-sdk-go/internal", CgoFiles: []string{"voidstar_handler.go"}}
	sqlite := listed{ImportPath: "github.com/mattn/go-sqlite3", CgoFiles: []string{"sqlite3.go"}}
	for _, test := range []struct {
		packages []listed
		enabled  string
		want     bool
	}{
		{[]listed{sdk, pure}, "", true}, {[]listed{sdk, pure}, "1", false}, {[]listed{sdk, sqlite, pure}, "", false}, {[]listed{pure}, "", false},
	} {
		t.Setenv("CGO_ENABLED", test.enabled)
		if onlySDKUsesCgo(test.packages) != test.want {
			t.Errorf("%v with CGO_ENABLED=%s: got %t", test.packages, test.enabled, !test.want)
		}
	}
}
