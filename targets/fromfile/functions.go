package fromfile

import (
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"math/big"
	"net"
	"os"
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
	"env":  variable,
	"raw":  asText, // An HTTP step does not escape its result.

	// The value comes last, so that these work in pipelines.
	"contains":   func(part, value any) bool { return strings.Contains(asText(value), asText(part)) },
	"hasPrefix":  func(prefix, value any) bool { return strings.HasPrefix(asText(value), asText(prefix)) },
	"hasSuffix":  func(suffix, value any) bool { return strings.HasSuffix(asText(value), asText(suffix)) },
	"trim":       func(value any) string { return strings.TrimSpace(asText(value)) },
	"trimPrefix": func(prefix, value any) string { return strings.TrimPrefix(asText(value), asText(prefix)) },
	"trimSuffix": func(suffix, value any) string { return strings.TrimSuffix(asText(value), asText(suffix)) },
	"split":      func(separator, value any) []string { return strings.Split(asText(value), asText(separator)) },
	"fields":     func(value any) []string { return strings.Fields(asText(value)) },
	"replace":    func(from, to, value any) string { return strings.ReplaceAll(asText(value), asText(from), asText(to)) },
	"lower":      func(value any) string { return strings.ToLower(asText(value)) },
	"upper":      func(value any) string { return strings.ToUpper(asText(value)) },
	"default":    orDefault,

	"add": arithmetic((*big.Int).Add, false),
	"sub": arithmetic((*big.Int).Sub, false),
	"mul": arithmetic((*big.Int).Mul, false),
	"div": arithmetic((*big.Int).Quo, true),
	"mod": arithmetic((*big.Int).Rem, true),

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

// variable returns a variable of Rashomon's own environment.
func variable(name string) (string, error) {
	value, isSet := os.LookupEnv(name)
	if !isSet {
		return "", fmt.Errorf("the environment variable %.100q is not set", name)
	}
	return value, nil
}

// asText returns a value as a template prints it, or "" if it is missing.
func asText(value any) string {
	if value == nil {
		return ""
	}
	return fmt.Sprint(value)
}

// orDefault returns fallback if the value is missing or an empty string. Zero is a value.
func orDefault(fallback, value any) any {
	if asText(value) == "" {
		return fallback
	}
	return value
}

// arithmetic returns a template function of two integers, which may be given as strings.
func arithmetic(operation func(result, a, b *big.Int) *big.Int, divides bool) func(a, b any) (int64, error) {
	return func(a, b any) (int64, error) {
		var operands [2]*big.Int
		for i, operand := range []any{a, b} {
			number, ok := numberOf(strings.TrimSpace(asText(operand)))
			if !ok || !number.IsInt() {
				return 0, fmt.Errorf("%.40q is not an integer", asText(operand))
			}
			operands[i] = number.Num()
		}
		if divides && operands[1].Sign() == 0 {
			return 0, errors.New("division by zero")
		}
		result := operation(new(big.Int), operands[0], operands[1])
		if !result.IsInt64() {
			return 0, errors.New("the result does not fit in 64 bits")
		}
		return result.Int64(), nil
	}
}
