package fromfile

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"text/template"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// functions are available in every template.
var functions = template.FuncMap{
	"base64": func(plain any) string { return base64.StdEncoding.EncodeToString([]byte(fmt.Sprint(plain))) },
	"unbase64": func(coded string) (string, error) {
		plain, err := base64.StdEncoding.DecodeString(coded)
		return string(plain), err
	},
	"find": find,
	"host": func(address string) (string, error) { host, _, err := net.SplitHostPort(address); return host, err },
	"port": func(address string) (string, error) { _, port, err := net.SplitHostPort(address); return port, err },
	// join is one text of all nodes: join "," "%s=http://%s" .Peers
	"join": func(between, format string, addresses map[cluster.Node]string) (string, error) {
		var all []string
		for _, node := range slices.Sorted(maps.Keys(addresses)) {
			one := fmt.Sprintf(format, node, addresses[node])
			if strings.Contains(one, "%!") {
				return "", fmt.Errorf("invalid format %q (use %%s twice, for the node name and the address, or %%[2]s for the address alone)", format)
			}
			all = append(all, one)
		}
		return strings.Join(all, between), nil
	},
}
