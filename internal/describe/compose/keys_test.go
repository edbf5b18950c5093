package compose

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// composeKeys calls visit for each listed key below a type of compose-go, and for each field that no
// listed key covers. The function set gives a value of that type in which only this key is set.
func composeKeys(of reflect.Type, path string, visit func(key string, set func(reflect.Value))) {
	within := func(path string, inner reflect.Type, descend func(v reflect.Value, set func(reflect.Value))) {
		composeKeys(inner, path, func(key string, set func(reflect.Value)) {
			visit(key, func(v reflect.Value) { descend(v, set) })
		})
	}
	switch kind := of.Kind(); {
	case path == "/services":
	case !isListed(path) && kind == reflect.Struct:
		for field := range of.Fields() {
			inner := path
			if key := keyOf(field); key != "" && path != "" && path != "/" {
				inner += "." + key
			} else {
				inner += key
				if key == "" && !field.Anonymous {
					continue
				}
			}
			within(inner, field.Type, func(v reflect.Value, set func(reflect.Value)) { set(v.FieldByIndex(field.Index)) })
		}
	case !isListed(path) && (kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map):
		within(path, of.Elem(), addElement)
	default:
		visit(path, setNonZero)
	}
}

// addElement gives a pointer, slice or map one element.
func addElement(v reflect.Value, set func(reflect.Value)) {
	element := reflect.New(v.Type().Elem())
	set(element.Elem())
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(element)
	case reflect.Slice:
		v.Set(reflect.Append(v, element.Elem()))
	default:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.ValueOf("x").Convert(v.Type().Key()), element.Elem())
	}
}

func setNonZero(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		addElement(v, setNonZero)
	case reflect.Struct:
		setNonZero(v.Field(0))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("x")
	case reflect.Interface:
		v.Set(reflect.ValueOf("x"))
	default:
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
	}
}

func TestEveryComposeKeyIsAppliedNotedOrRejected(t *testing.T) {
	listed := map[string]int{}
	for _, key := range slices.Concat(applied, withoutEffect, slices.Collect(maps.Keys(refused)), slices.Concat(slices.Collect(maps.Values(missed))...)) {
		listed[key]++
	}
	check := func(key string, project *types.Project) {
		if listed[key] != 1 {
			t.Errorf("%s is listed %d times", key, listed[key])
		}
		delete(listed, key)
		if slices.Contains(applied, key) {
			return // See TestAppliedComposeKeysMatter.
		}
		p := newProject(project, Config{Serves: func(int) bool { return true }, Nodes: []string{"db"}})
		told := p.Notes
		if refused[key] != "" {
			told = p.problems
		}
		if !strings.Contains(strings.Join(told, "\n"), " "+strings.TrimPrefix(key, "/")) {
			t.Errorf("%s is not mentioned in %q", key, told)
		}
	}
	composeKeys(reflect.TypeFor[types.ServiceConfig](), "", func(key string, set func(reflect.Value)) {
		service := types.ServiceConfig{Name: "db"}
		set(reflect.ValueOf(&service).Elem())
		check(key, &types.Project{Services: types.Services{"db": service}})
	})
	composeKeys(reflect.TypeFor[types.Project](), "/", func(key string, set func(reflect.Value)) {
		project := types.Project{Services: types.Services{"db": {Name: "db"}}}
		set(reflect.ValueOf(&project).Elem())
		check(key, &project)
	})
	if len(listed) > 0 {
		t.Errorf("compose-go does not have the keys %v", listed)
	}
}

// Each example has keys of the service db, then a line break and any top-level keys. The part «A|B»
// makes two files of it, which must give different clusters, notes or errors.
func TestAppliedComposeKeysMatter(t *testing.T) {
	testtier.Full(t, "converts many files")
	const (
		static   = "networks: {x: {ipv4_address: 10.1.0.2}}\nnetworks: {x: {ipam: {config: [{subnet: 10.1.0.0/"
		twoParts = "volumes: ['aa:/a', 'bb:/b']\nvolumes: {aa: {name: one}, bb: "
	)
	examples := map[string]string{
		"/name":                              "\nname: «a|b»",
		"/networks.driver":                   "networks: [x]\nnetworks: {x: {driver: «bridge|macvlan»}}",
		"/networks.enable_ipv4":              "networks: [x]\nnetworks: {x: {enable_ipv4: «true|false»}}",
		"/networks.ipam.config.gateway":      static + "24, gateway: 10.1.0.«1|9»}]}}}",
		"/networks.ipam.config.subnet":       static + "«16|24»}]}}}",
		"/networks.name":                     "command: db.a, networks: [x]\nnetworks: {x: {name: «a|b»}}",
		"/volumes.driver":                    twoParts + "{driver: «local|nfs»}}",
		"/volumes.driver_opts":               twoParts + "{«|driver_opts: {type: nfs}»}}",
		"/volumes.external":                  twoParts + "{external: «true|false»}}",
		"/volumes.name":                      twoParts + "{name: «one|two»}}",
		"build.context":                      "build: {context: «.|sub»}",
		"cap_add":                            "cap_add: [«A|B»]",
		"cap_drop":                           "cap_drop: [«A|B»]",
		"depends_on.condition":               "depends_on: {aux: {condition: service_«started|healthy»}}",
		"depends_on.required":                "depends_on: {off: {condition: service_started, required: «true|false»}}",
		"depends_on.restart":                 "depends_on: {aux: {condition: service_started, restart: «true|false»}}",
		"deploy.replicas":                    "deploy: {replicas: «1|2»}",
		"deploy.resources.limits.cpus":       "deploy: {resources: {limits: {«|cpus: 1»}}}",
		"deploy.resources.limits.memory":     "deploy: {resources: {limits: {memory: «1|2»g}}}",
		"deploy.resources.limits.pids":       "mem_limit: 1g, deploy: {resources: {limits: {memory: 1g, «|pids: 9»}}}",
		"deploy.restart_policy.condition":    "deploy: {restart_policy: {condition: «none|any»}}",
		"deploy.restart_policy.max_attempts": "deploy: {restart_policy: {max_attempts: «1|2»}}",
		"env_file":                           "env_file: «a|b».env",
		"environment":                        "environment: [A=«1|2»]",
		"expose":                             "expose: [«1|2»]",
		"extends":                            "«|extends: {service: aux}»",
		"extra_hosts":                        "extra_hosts: {a: 10.0.0.«1|2»}",
		"group_add":                          "group_add: [«a|b»]",
		"healthcheck.disable":                "healthcheck: {test: a, disable: «true|false»}",
		"healthcheck.retries":                "healthcheck: {retries: «1|2»}",
		"healthcheck.test":                   "healthcheck: {test: «a|b»}",
		"links":                              "links: ['aux:«a|b»']",
		"mem_limit":                          "mem_limit: «1|2»g",
		"name":                               "}, «a|b»: {image: a",
		"network_mode":                       "network_mode: «bridge|host»",
		"networks.aliases":                   "networks: {default: {aliases: [«a|b»]}}",
		"networks.ipv4_address":              "networks: {default: {ipv4_address: 10.0.0.«2|3»}}",
		"networks.ipv6_address":              "networks: {default: {ipv6_address: 'fd00::«2|3»'}}",
		"ports.host_ip":                      "ports: ['127.0.0.«1|2»:80:80']",
		"ports.mode":                         "ports: [{target: 80, mode: «ingress|host»}]",
		"ports.name":                         "ports: [{target: 80, name: «admin|other»}]",
		"ports.protocol":                     "ports: ['80:80/«tcp|udp»']",
		"ports.published":                    "ports: ['8«0|1»:80']",
		"ports.target":                       "ports: ['80:8«0|1»']",
		"profiles":                           "}, more: {image: a«|, profiles: [off]»",
		"pull_policy":                        "build: ., pull_policy: «missing|build»",
		"restart":                            "restart: «always|'no'»",
		"scale":                              "scale: «1|2»",
		"shm_size":                           "shm_size: «1|2»m",
		"stop_signal":                        "stop_signal: SIGUSR«1|2»",
		"stop_grace_period":                  "stop_grace_period: «1|2»m",
		"ulimits":                            "ulimits: {nofile: «1|2»}",
		"image":                              "}, more: {image: «a|b»",
		"volumes.bind.create_host_path":      "volumes: [{type: bind, source: ./new, target: /a, bind: {create_host_path: «true|false»}}]",
		"volumes.read_only":                  "volumes: ['aa:/a«|:ro»']\nvolumes: {aa: {}}",
		"volumes.source":                     "volumes: ['./«a|b».env:/a']",
		"volumes.target":                     "volumes: [/«a|b»]",
		"volumes.tmpfs.mode":                 "volumes: [{type: tmpfs, target: /a, tmpfs: {mode: «1|2»}}]",
		"volumes.tmpfs.size":                 "volumes: [{type: tmpfs, target: /a, tmpfs: {size: «1|2»}}]",
		"volumes.type":                       "volumes: [{type: «tmpfs|volume», target: /a}]",
		"volumes.volume.subpath":             "volumes: [{type: volume, source: a, target: /a, volume: {subpath: «a|b»}}]\nvolumes: {a: {}}",
	}
	for _, key := range []string{"command", "container_name", "entrypoint", "hostname", "tmpfs", "user", "working_dir"} {
		examples[key] = key + ": «aa|bb»"
	}
	for _, key := range []string{"interval", "start_period", "timeout"} {
		examples["healthcheck."+key] = "healthcheck: {" + key + ": «1|2»s}"
	}
	for key, value := range map[string]string{
		"additional_contexts": "{a: .}", "args": "[A=1]", "dockerfile": "a.env", "dockerfile_inline": "FROM a", "entitlements": "[a]", "extra_hosts": "{a: 10.0.0.1}",
		"network": "host", "no_cache": "true", "no_cache_filter": "[a]", "privileged": "true", "pull": "true", "secrets": "[s]", "ssh": "[default]", "target": "a",
	} {
		examples["build."+key] = "build: {context: .«|, " + key + ": " + value + "»}\nsecrets: {s: {file: a.env}}"
	}
	for _, kind := range []string{"configs", "secrets"} {
		for key, value := range map[string]string{"gid": "'1'", "mode": "0400", "target": "/b", "uid": "'1'"} {
			examples[kind+"."+key] = kind + ": [{source: a«|, " + key + ": " + value + "»}]\n" + kind + ": {a: {file: a.env}}"
		}
		examples[kind+".source"] = kind + ": [«a|b»]\n" + kind + ": {a: {file: a.env}, b: {file: b.env}}"
		for key, definition := range map[string]string{
			"file": "file: «a|b».env", "environment": "environment: «A|B»", "external": "«file: a.env|external: true»", "content": "«file: a.env|content: b»",
		} {
			examples["/"+kind+"."+key] = kind + ": [a]\n" + kind + ": {a: {" + definition + "}}"
		}
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		"a.env": {Data: []byte("A=1")}, "b.env": {Data: []byte("A=2")}, ".env": {Data: []byte("A=1\nB=2")},
		"Dockerfile": {Data: []byte("FROM a")}, "sub/Dockerfile": {Data: []byte("FROM b")},
	}); err != nil {
		t.Fatal(err)
	}
	alternatives := regexp.MustCompile(`«(.*)\|(.*)»`)
	outcome := func(example string) any {
		service, rest, _ := strings.Cut(example, "\n")
		compose := "services: {aux: {image: a, user: aux}, off: {image: a, profiles: [off]}, db: {image: a, " + service + "}}\n" + rest
		if err := os.WriteFile(filepath.Join(dir, "compose.yaml"), []byte(compose), 0o666); err != nil {
			t.Fatal(err)
		}
		from, err := load(filepath.Join(dir, "compose.yaml"), nil)
		if err != nil {
			return err.Error()
		}
		p := newProject(from, Config{Serves: func(int) bool { return true }, Nodes: []string{"db"}, Ports: []string{"admin"}})
		p.from = nil
		return p
	}
	for _, key := range applied {
		if key == "/configs.name" || key == "/secrets.name" {
			continue // compose-go sets these names, which matter only to external objects. Those are rejected.
		}
		first, second := outcome(alternatives.ReplaceAllString(examples[key], "$1")), outcome(alternatives.ReplaceAllString(examples[key], "$2"))
		if _, loaded := first.(*Project); reflect.DeepEqual(first, second) || !loaded && key != "depends_on.required" {
			t.Errorf("%s makes no difference in %q: %+v", key, examples[key], first)
		}
	}
}
