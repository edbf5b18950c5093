package equivalent

import (
	_ "embed"
	"strings"
)

var (
	//go:embed postgres-entrypoint.sh
	postgresEntrypoint string
	//go:embed redis-entrypoint.sh
	redisEntrypoint string
	//go:embed redis-server.sh
	redisServer string
)

// entrypoint is the name by which users' own scripts call that of an official image.
const entrypoint = "docker-entrypoint.sh"

var redisSetup = []string{
	addUser("redis", "/data"), addScript(entrypoint, redisEntrypoint), addScript("redis-server", redisServer),
	"install -d -m 777 data",
}

var postgresSetup = []string{
	addUser("postgres", "/var/lib/postgresql"), addScript(entrypoint, postgresEntrypoint),
	"install -d -m 1777 -o 999 -g 999 var/lib/postgresql var/lib/postgresql/data var/run/postgresql docker-entrypoint-initdb.d",
	"chmod 666 etc/passwd", // The entry point adds any other user.
	"ln -s C.utf8 usr/lib/locale/en_US.utf8",
}

// addUser returns the commands that create root and the server's user.
func addUser(name, home string) string {
	return addFile("etc/passwd", "644", "root:x:0:0::/root:/bin/sh\n"+name+":x:999:999::"+home+":/bin/sh\n") + "\n" +
		addFile("etc/group", "644", "root:x:0:\n"+name+":x:999:\n")
}

func addScript(name, text string) string { return addFile("usr/local/bin/"+name, "755", text) }

func addFile(path, mode, text string) string {
	return "printf %s '" + strings.ReplaceAll(text, "'", `'\''`) + "' | install -D -m " + mode + " /dev/stdin " + path
}
