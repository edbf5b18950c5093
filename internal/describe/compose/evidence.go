package compose

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Words in the name, image or command of a service.
var (
	// toolWords name products that stand beside a system: proxies, dashboards, telemetry and mail catchers.
	toolWords = []string{
		"haproxy", "nginx", "traefik", "envoy", "caddy", "varnish", "certbot", "cloudflared", "proxysql", "pgpool", "pgbouncer", "maxscale",
		"exporter", "prometheus", "alertmanager", "grafana", "kibana", "logstash", "loki", "jaeger", "zipkin", "otel", "opentelemetry",
		"adminer", "pgadmin", "pgweb", "phpmyadmin", "redisinsight", "commander", "kafdrop", "akhq", "flower", "swagger",
		"mailhog", "mailpit", "maildev", "mailcatcher", "watchtower", "portainer",
	}
	// accessoryWords describe such products, but may also be in the name of the user's own server.
	accessoryWords = []string{
		"proxy", "lb", "ui", "frontend", "console", "dashboards", "express", "insight", "client", "cli", "registry", "connect", "rest",
		"tracing", "backup", "backups", "docs", "test", "tests", "webpack", "vite",
	}
	serverWords = []string{"server", "serve", "runserver", "start", "api", "app", "web", "backend", "gateway", "gunicorn", "uvicorn"}
	workerWords = []string{
		"worker", "workers", "work", "consumer", "scheduler", "cron", "queue", "jobs", "beat",
		"celery", "celeryworker", "celerybeat", "rqworker", "sidekiq", "resque", "horizon",
	}
	setupWords = []string{"migrate", "migrations", "migrator", "flyway", "liquibase", "seed", "seeder", "init", "setup", "install", "upgrade", "chown"}
	// failoverWords name the components and modes that promote a replica of a store.
	failoverWords = []string{
		"sentinel", "cluster", "failover", "patroni", "spilo", "repmgr", "pgpool", "stolon", "autoctl",
		"galera", "wsrep", "group", "orchestrator", "maxscale",
	}
)

var (
	clientProgram = regexp.MustCompile(`(^|[\s/])(\w+-cli|\w+ctl|psql|mysql|mongosh|mongo|mongoimport|cqlsh|mc|kafka-topics(\.sh)?|curl|wget)\s`)
	endlessScript = regexp.MustCompile(`\bexec\s|while (true|:|sleep)|sleep inf|tail -f`)
	// hostAndPort matches a word that may be a host, with what follows it.
	hostAndPort = regexp.MustCompile(`([\w.-]+)(?::(\d+)\b|(:[^\s@,/]*@|://))?`)
)

// A candidate is a service, and what the Compose file shows about its purpose.
type candidate struct {
	types.ServiceConfig
	uses   []*candidate // those that it waits for, or has the address of
	usedBy []*candidate
	store  *knownSystem // that it runs, or nil
	port   int          // for clients, or 0
	doubt  string       // about the port

	// Each pair of services is compared by these, so they are computed once. Stores needs all the fields above.
	lastCommand        func() string
	isWorker, runsOnce func() bool
	stores             func() []*candidate
}

func newCandidate(service types.ServiceConfig) *candidate {
	c := &candidate{ServiceConfig: service, store: systemOf(service)}
	c.lastCommand = sync.OnceValue(c.findLastCommand)
	c.isWorker = sync.OnceValue(func() bool { return hasWord(c.Name+" "+c.lastCommand(), workerWords...) })
	c.runsOnce = sync.OnceValue(c.looksLikeJob)
	c.stores = sync.OnceValue(c.findStores)
	return c
}

// candidatesOf returns the named services, in that order.
func candidatesOf(project *types.Project, names []string) []*candidate {
	all := xslices.Map(names, func(name string) *candidate { return newCandidate(project.Services[name]) })
	hostNames := xslices.Map(all, func(c *candidate) []string {
		return append(hostOf(c.ServiceConfig, project).Aliases, c.Name, c.Hostname)
	})
	dialed := map[*candidate][]int{}
	for _, c := range all {
		hosts := namedHosts(c.ServiceConfig)
		for i, other := range all {
			_, uses := c.DependsOn[other.Name]
			for _, name := range hostNames[i] {
				port, named := hosts[name]
				uses = uses || named
				if port != 0 && c.program() != other.program() { // Peers may have a port of their own.
					dialed[other] = append(dialed[other], port)
				}
			}
			if uses && other != c {
				c.uses, other.usedBy = append(c.uses, other), append(other.usedBy, c)
			}
		}
	}
	for _, c := range all {
		if c.isNamedAfterItsStore() {
			c.store = nil
		}
		c.port, c.doubt = likelyPort(project, c, dialed[c])
	}
	return all
}

// namedHosts returns the words of a service's command and environment that may be hosts, each with its port or 0.
func namedHosts(service types.ServiceConfig) map[string]int {
	hosts := map[string]int{}
	scan := func(text string, needsPort bool) {
		for _, at := range hostAndPort.FindAllStringSubmatchIndex(text, -1) {
			before, host, port := text[:at[0]], text[at[2]:at[3]], 0
			if at[4] >= 0 {
				port, _ = strconv.Atoi(text[at[4]:at[5]])
			}
			inURL := strings.HasSuffix(before, "//") || strings.HasSuffix(before, "@")
			isSchemeOrUser, isPath := at[6] >= 0, strings.HasSuffix(before, "/")
			isOption := strings.HasSuffix(before, "-h ") || strings.HasSuffix(strings.TrimRight(before, " ="), "host")
			if !isSchemeOrUser && (port != 0 || inURL || isOption || !needsPort && !isPath) {
				hosts[host] = cmp.Or(hosts[host], port)
			}
		}
	}
	scan(commandOf(service), true)
	for _, variable := range slices.Sorted(maps.Keys(service.Environment)) {
		isAddress := strings.Contains(strings.ToLower(variable), "host") || hasWord(variable, "addr", "address", "server", "url", "endpoint", "seeds")
		scan(valueOf(service.Environment[variable]), !isAddress)
	}
	return hosts
}

// isNamedAfterItsStore recognizes an application such as shop-postgres, which uses that store and has other ports.
func (c *candidate) isNamedAfterItsStore() bool {
	if c.store == nil || slices.Contains(c.store.words, imageName(c.ServiceConfig)) {
		return false
	}
	ports := listedPorts(c.ServiceConfig)
	isItsStore := func(other *candidate) bool { return other.store == c.store && other.program() != c.program() }
	return len(ports) > 0 && !slices.Contains(ports, c.store.port) && slices.ContainsFunc(c.uses, isItsStore)
}

// program is the same for services that run one image, in any version, or one build.
func (c *candidate) program() string {
	if c.Image == "" && c.Build != nil {
		return path.Join(c.Build.Context, c.Build.Dockerfile, c.Build.Target)
	}
	return path.Join(path.Dir(c.Image), imageName(c.ServiceConfig))
}

// stem returns the name without a replica's number.
func (c *candidate) stem() string { return strings.TrimRight(c.Name, "0123456789-_") }

// isCalled reports whether one of the words is in the name of the service, or of an image that it does not build.
func (c *candidate) isCalled(words []string) bool {
	return hasWord(c.Name, words...) || c.Build == nil && hasWord(imageName(c.ServiceConfig), words...)
}

// mentions reports whether one of the words is in the service's name, image, command, Dockerfile or names of variables.
func (c *candidate) mentions(words []string) bool {
	return hasWord(fmt.Sprintln(c.Name, c.Image, commandOf(c.ServiceConfig), buildStage(c.Build), slices.Collect(maps.Keys(c.Environment))), words...)
}

// isReplica reports whether a store follows a primary.
func (c *candidate) isReplica() bool {
	namesPrimary := func(variable string) bool { return hasWord(variable, "master", "primary") && hasWord(variable, "host") }
	return hasWord(c.Name, "replica", "slave", "standby", "secondary") || hasWord(commandOf(c.ServiceConfig), "replicaof", "slaveof", "basebackup") ||
		slices.ContainsFunc(slices.Collect(maps.Keys(c.Environment)), namesPrimary)
}

// findLastCommand returns what the service finally runs, up to the first flag.
func (c *candidate) findLastCommand() string {
	script := strings.NewReplacer("sh -c ", ";", "\\\n", " ", "2>&1", "").Replace(commandOf(c.ServiceConfig))
	script = strings.TrimRight(script, "; \n")
	last, _, _ := strings.Cut(script[strings.LastIndexAny(script, ";&\n")+1:], " -")
	return last
}

func (c *candidate) isTool() bool {
	if c.isCalled(toolWords) || slices.Contains(c.Command, "flower") { // Celery's dashboard runs in the application's image.
		return true
	}
	isOwn := c.Build != nil || c.isCalled(serverWords) && systemOf(c.ServiceConfig) == nil
	servesData := isOwn && c.port != 0 && len(c.stores()) > 0
	return c.isCalled(accessoryWords) && !servesData
}

// looksLikeJob reports whether the service is expected to exit.
func (c *candidate) looksLikeJob() bool {
	awaits := func(other *candidate) bool {
		return other.DependsOn[c.Name].Condition == types.ServiceConditionCompletedSuccessfully
	}
	command := commandOf(c.ServiceConfig)
	keptRunning := c.Restart == types.RestartPolicyAlways || c.Restart == types.RestartPolicyUnlessStopped
	switch {
	case slices.ContainsFunc(c.usedBy, awaits):
		return true
	case keptRunning || len(listedPorts(c.ServiceConfig)) > 0 || c.isWorker():
		return false
	case hasWord(c.Name, jobWords...):
		return true
	case c.HealthCheck != nil || endlessScript.MatchString(command) || hasWord(path.Base(c.lastCommand()), serverWords...):
		return false
	}
	setsUp := c.isCalled(setupWords) || hasWord(c.lastCommand(), setupWords...)
	return len(c.uses) > 0 && (setsUp || clientProgram.MatchString(command))
}

// findStores returns the stores that the service uses, itself or through a job or a proxy.
func (c *candidate) findStores() []*candidate {
	passes := func(other *candidate) bool { return other.runsOnce() || other.isCalled(toolWords) }
	used := reachable([]*candidate{c}, func(from, _ *candidate) bool { return from == c || passes(from) })
	return xslices.Filter(used, func(other *candidate) bool { return other.store != nil && !passes(other) })
}

// reachable returns the other services that a group uses, directly or not, over the links that follow accepts.
func reachable(group []*candidate, follow func(from, to *candidate) bool) []*candidate {
	found, seen := slices.Clone(group), map[*candidate]bool{}
	for _, c := range group {
		seen[c] = true
	}
	for i := 0; i < len(found); i++ {
		for _, to := range found[i].uses {
			if !seen[to] && follow(found[i], to) {
				seen[to] = true
				found = append(found, to)
			}
		}
	}
	return found[len(group):]
}

func anyLink(_, _ *candidate) bool { return true }

func waitsFor(from, to *candidate) bool {
	_, waits := from.DependsOn[to.Name]
	return waits
}

func without(all, unwanted []*candidate) []*candidate {
	return xslices.Filter(all, func(c *candidate) bool { return !slices.Contains(unwanted, c) })
}
