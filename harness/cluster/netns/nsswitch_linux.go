package netns

import (
	"errors"
	"io/fs"
	"os"
	"regexp"
)

const nsswitchFile = "/etc/nsswitch.conf"

var hostsSources = regexp.MustCompile(`(?m)^[ \t]*hosts[ \t]*:.*$`)

// writeNsswitch copies the name service configuration, with /etc/hosts as the first source of host names. Modules such
// as systemd's resolve would ask a daemon of the machine, which does not know the nodes.
func writeNsswitch(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text = append(hostsSources.ReplaceAll(text, nil), "\nhosts: files dns\n"...)
	return os.WriteFile(to, text, 0o644)
}
