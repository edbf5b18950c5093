package docker

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/moby/moby/client"
)

// properties are the settings in ~/.testcontainers.properties, where tools such as
// Testcontainers Desktop record the address of their engine.
type properties map[string]string

// readProperties returns no settings if the file cannot be read.
func readProperties() properties {
	home, err := os.UserHomeDir()
	if err != nil {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(home, ".testcontainers.properties"))
	if err != nil {
		return nil
	}
	return parseProperties(string(text))
}

// parseProperties parses the single-line entries of a Java properties file. Comments become
// keys that start with # or !, which nothing looks up.
func parseProperties(text string) properties {
	unescape := strings.NewReplacer(`\:`, ":", `\=`, "=", `\ `, " ", `\\`, `\`)
	parsed := properties{}
	lines := strings.FieldsFunc(strings.TrimPrefix(text, "\uFEFF"), func(r rune) bool { return r == '\n' || r == '\r' })
	for _, line := range lines {
		line = strings.TrimSpace(line)
		if end := strings.IndexAny(line, "=: \t"); end > 0 {
			parsed[line[:end]] = unescape.Replace(strings.TrimLeft(line[end:], "=: \t"))
		}
	}
	return parsed
}

// tls returns the client options for the TLS settings, if there are any.
func (p properties) tls() []client.Opt {
	if p["docker.tls.verify"] != "1" {
		return nil
	}
	dir := p["docker.cert.path"]
	return []client.Opt{client.WithTLSClientConfig(filepath.Join(dir, "ca.pem"), filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem"))}
}

// withHubPrefix returns the name of a Docker Hub image in the mirror that the user has configured for
// testcontainers. It returns other names, and all names if there is no mirror, unchanged.
func withHubPrefix(image string) string {
	prefix := cmp.Or(os.Getenv("TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX"), readProperties()["hub.image.name.prefix"])
	first, _, hasPath := strings.Cut(image, "/")
	if prefix == "" || image == "" || hasPath && (strings.ContainsAny(first, ".:") || first == "localhost") {
		return image
	}
	return path.Join(prefix, image)
}
