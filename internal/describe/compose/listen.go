package compose

import (
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

// Words in the name of an environment variable.
var (
	// listenWords say that the value is where a server listens.
	listenWords = []string{"listen", "listener", "listeners", "bind", "port", "pgport", "addr", "address"}
	// notClientWords say that it is not for this server's clients.
	notClientWords = []string{
		"peer", "peers", "raft", "cluster", "gossip", "serf", "transport", "bus", "replication", "election", "quorum", "dist", "epmd",
		"master", "primary", "leader", "seed", "seeds", "join", "upstream", "remote", "discovery",
		"advertise", "advertised", "announce", "broadcast", "public", "external", "connect",
		"admin", "management", "restapi", "metrics", "health", "debug", "pprof", "jmx", "exporter", "ui", "console", "smtp",
	}
)

// A namedPort is a port that an environment variable names.
type namedPort struct {
	variable string
	port     int
}

var (
	// portFlag matches --port, PostgreSQL's -c port=, and -p or -P before a number that is too large for a count.
	portFlag = regexp.MustCompile(`(?:^|[\s"'])(?:(?:--?|-c\s*["']?)port[\s=]+["']?(\d+)|-[pP]\s*["']?(\d{4,5}))\b`)
	// statementEnd separates the commands of a script.
	statementEnd = regexp.MustCompile(`[;&|\n]`)
	// shellPrefix matches the shell that runs a script.
	shellPrefix = regexp.MustCompile(`^\S*sh( -\w+)+ `)
	// ownAddress finds a port in a command, a health check or a Dockerfile.
	ownAddress = regexp.MustCompile(`(?:(?:0\.0\.0\.0|localhost|127\.0\.0\.1|[\s=]):|EXPOSE\s+)(\d+)\b`)
)

// likelyPort returns the client port of a service, or 0 to use the one that its image exposes. Dialed are the
// ports that other services name. The note is not empty if the environment suggests another port.
func likelyPort(project *types.Project, c *candidate, dialed []int) (port int, note string) {
	service := c.ServiceConfig
	if flagged := flaggedPort(service); flagged != 0 {
		return flagged, ""
	}
	listed, named := listedPorts(service), environmentPorts(project, service)
	var usual, set, plain, mentioned []int
	if c.store != nil {
		usual = []int{c.store.port}
	}
	for _, n := range named {
		set = append(set, n.port)
		// A variable such as APP_SANDBOX_ADDR is about one feature of the server.
		if c.store != nil || strings.Count(n.variable, "_") < 2 || hasWord(n.variable, "http", "server", "api", "client", "listen") {
			plain = append(plain, n.port)
		}
	}
	texts := slices.Concat([]string{commandOf(service)}, valueOf(service.HealthCheck).Test, []string{buildStage(service.Build)})
	for _, match := range ownAddress.FindAllStringSubmatch(strings.Join(texts, " "), -1) {
		mentioned = append(mentioned, portNumber(service, match[1]))
	}
	// Two sources that agree come before any one source.
	candidates := slices.Concat(common(usual, set), common(listed, plain), common(usual, listed), common(usual, dialed), common(listed, dialed))
	if len(usual) > 0 {
		candidates = append(candidates, set...)
	}
	candidates = slices.Concat(candidates, listed, set, usual, dialed, mentioned, []int{0})
	port = candidates[0]
	if slices.Contains(common(usual, set), port) {
		return port, ""
	}
	if i := slices.IndexFunc(named, func(n namedPort) bool { return n.port != port }); i >= 0 {
		note = fmt.Sprintf("Does %s serve clients on port %d? Its %s names port %d. If that is the client port, change it under nodes.",
			service.Name, port, named[i].variable, named[i].port)
	}
	return port, note
}

// flaggedPort returns the last port that a flag in a service's command gives to a server, or 0. A script may also run
// clients, whose flags name the port of another service.
func flaggedPort(service types.ServiceConfig) (port int) {
	for _, statement := range statementEnd.Split(strings.ReplaceAll(commandOf(service), "\\\n", " "), -1) {
		program, _, _ := strings.Cut(shellPrefix.ReplaceAllString(statement, ""), " -")
		if clientProgram.MatchString(program+" ") || hasWord(program, "basebackup", "isready", "mysqladmin") {
			continue
		}
		for _, match := range portFlag.FindAllStringSubmatch(statement, -1) {
			port = portNumber(service, match[1]+match[2])
		}
	}
	return port
}

func common[T comparable](a, b []T) []T {
	return slices.DeleteFunc(slices.Clone(a), func(item T) bool { return !slices.Contains(b, item) })
}

// environmentPorts returns the ports on which a service's environment may tell it to serve clients.
// If some variables have the word client, it returns only theirs.
func environmentPorts(project *types.Project, service types.ServiceConfig) []namedPort {
	var all, forClients []namedPort
	for _, variable := range slices.Sorted(maps.Keys(service.Environment)) {
		if !hasWord(variable, listenWords...) || hasWord(variable, notClientWords...) || isAboutAnother(project, service, variable) {
			continue
		}
		value := valueOf(service.Environment[variable])
		if hasWord(variable, "port", "pgport") && !strings.Contains(value, ":") {
			value = ":" + value
		}
		for _, port := range ownPorts(service, value) {
			all = append(all, namedPort{variable, port})
			if hasWord(variable, "client") {
				forClients = append(forClients, namedPort{variable, port})
			}
		}
	}
	if len(forClients) > 0 {
		return forClients
	}
	return all
}

// isAboutAnother reports whether a variable configures the connection to another server: it names
// another system, or it is like DB_PORT beside a DB_HOST that names another service.
func isAboutAnother(project *types.Project, service types.ServiceConfig, variable string) bool {
	own := systemOf(service)
	ofOwn := own != nil && hasWord(variable, own.words...)
	for i := range knownSystems {
		other := &knownSystems[i]
		// A system that supports others is often configured in their terms, as in REDIS_SENTINEL_PORT.
		if other != own && hasWord(variable, other.words...) && (other.supports || !ofOwn) {
			return true
		}
	}
	prefix, isPort := strings.CutSuffix(variable, "PORT")
	host := valueOf(service.Environment[prefix+"HOST"])
	_, isService := project.Services[host]
	return isPort && isService && host != service.Name || own == nil && hasWord(variable, "db", "database", "pgport", "mail", "email")
}

// ownPorts returns the ports in a list of addresses or URLs. It leaves out those of other hosts,
// and of the loopback address, which clients cannot reach.
func ownPorts(service types.ServiceConfig, value string) (ports []int) {
	ownHosts := []string{"", "0.0.0.0", "::", "*", service.Name, service.Hostname, service.ContainerName}
	for _, network := range service.Networks {
		if network != nil {
			ownHosts = append(append(ownHosts, network.Ipv4Address), network.Aliases...)
		}
	}
	for address := range strings.FieldsSeq(strings.ReplaceAll(value, ",", " ")) {
		if _, rest, isURL := strings.Cut(address, "://"); isURL {
			address, _, _ = strings.Cut(rest, "/")
		}
		host, text, err := net.SplitHostPort(address)
		if err != nil || !slices.Contains(ownHosts, host) {
			continue
		}
		if port, err := strconv.ParseUint(text, 10, 16); err == nil && port > 0 {
			ports = append(ports, int(port))
		}
	}
	return ports
}
