package docker

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/cpuguy83/dockercfg"
	"github.com/distribution/reference"
	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/api/types/registry"
)

// registryAuth returns the encoded credentials for an image's registry, or "" if the user has
// none. It runs only that registry's credential helper.
func registryAuth(image string) (string, error) {
	name, err := reference.ParseNormalizedNamed(image)
	if err != nil {
		return "", err
	}
	config, err := dockerConfig()
	if err != nil {
		return "", err
	}
	key, found := registryKey(config, reference.Domain(name))
	if !found {
		return "", nil
	}
	user, secret, err := config.GetRegistryCredentials(key)
	if err != nil {
		return "", fmt.Errorf("get the credentials for %s: %w", key, err)
	}
	auth := registry.AuthConfig{Username: user, Password: secret, RegistryToken: config.AuthConfigs[key].RegistryToken}
	if user == "" {
		auth.Password, auth.IdentityToken = "", secret
	}
	if auth == (registry.AuthConfig{}) {
		return "", nil
	}
	return authconfig.Encode(auth)
}

// dockerConfig reads DOCKER_AUTH_CONFIG if it is set, and otherwise the docker command's config.json.
func dockerConfig() (config dockercfg.Config, err error) {
	if text := os.Getenv("DOCKER_AUTH_CONFIG"); text != "" {
		if err := json.Unmarshal([]byte(text), &config); err != nil {
			return config, fmt.Errorf("DOCKER_AUTH_CONFIG: %w", err)
		}
		return config, nil
	}
	path, err := dockercfg.ConfigPath()
	if err != nil {
		return config, err
	}
	if err := dockercfg.FromFile(path, &config); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return config, fmt.Errorf("%s: %w", path, err)
	}
	return config, nil
}

// registryKey returns the key under which the configuration lists a registry. Keys are host
// names or URLs.
func registryKey(config dockercfg.Config, host string) (key string, found bool) {
	for _, key := range slices.Concat(slices.Sorted(maps.Keys(config.CredentialHelpers)), slices.Sorted(maps.Keys(config.AuthConfigs))) {
		listed, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(key, "https://"), "http://"), "/")
		if dockercfg.ResolveRegistryHost(listed) == dockercfg.ResolveRegistryHost(host) {
			return key, true
		}
	}
	return "", false
}
