package containerrules

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

const (
	// UsualPort is a node's main port, unless its target or its image names another. Further ports follow it.
	UsualPort = worldrules.UsualPort
	// PeersPort is the port of the peers in a provisional place. It differs from the node's own ports, so
	// that Ports can see which of them a program uses.
	PeersPort = UsualPort - 1
)

// Ports returns the numbers of a node's ports, by the names in Spec.Ports. The main port's name is empty. If the spec
// does not choose that, it is preferred, or else follows the image. Provisional returns the node's program at a place with
// the usual ports and PeersPort, and the configuration of its image, which may be empty.
func Ports(spec cluster.Spec, node cluster.Node, preferred int, provisional func() (cluster.Program, imagefiles.Image, error)) (map[string]int, error) {
	ports, chosen := map[string]int{}, spec.Services.Hosts[node].Ports
	for i, name := range slices.Concat([]string{""}, spec.Ports) {
		usual := cmp.Or(spec.Services.Port, UsualPort) + i
		ports[name] = cmp.Or(chosen[name], usual)
		optional := ports[name] == worldrules.ExposedPortIfAny
		if ports[name] != cluster.ExposedPort && !optional {
			continue
		}
		_, image, err := provisional()
		if err != nil {
			return nil, err
		}
		if optional && len(image.Ports) != 1 {
			ports[name] = usual
		} else if ports[name], err = onlyPort(cmp.Or(spec.Services.Names[node], node), image.Ports); err != nil {
			return nil, err
		}
	}
	switch {
	case spec.Services.Port != 0 || chosen[""] != 0:
	case preferred != 0:
		ports[""] = preferred
	default:
		program, image, err := provisional()
		ports[""] = defaultPort(program, image, ports)
		return ports, err
	}
	return ports, nil
}

// defaultPort returns the lowest TCP port that the image exposes, unless the program refers to the usual ports.
func defaultPort(program cluster.Program, image imagefiles.Image, usual map[string]int) int {
	if len(image.Ports) == 0 {
		return UsualPort
	}
	texts := slices.Concat(program.Args, program.Init.Args, program.Env, image.Entrypoint, image.Cmd, image.Env)
	for _, files := range []map[string][]byte{program.Files, program.Init.Files, program.Container.Files} {
		for _, content := range files {
			texts = append(texts, string(content))
		}
	}
	numbers := strings.FieldsFunc(strings.Join(texts, " "), func(r rune) bool { return r < '0' || r > '9' })
	for _, port := range usual {
		if slices.Contains(numbers, strconv.Itoa(port)) || slices.Contains(image.Ports, port) {
			return UsualPort
		}
	}
	if len(image.Ports) > 1 && slices.Contains(numbers, strconv.Itoa(PeersPort)) { // It may look up its own address among the peers.
		return UsualPort
	}
	return image.Ports[0]
}

// onlyPort returns the only TCP port that a service's image exposes.
func onlyPort(service string, exposed []int) (int, error) {
	if len(exposed) == 1 {
		return exposed[0], nil
	}
	found := "no TCP port"
	if len(exposed) > 0 {
		found = fmt.Sprint("the ports ", exposed)
	}
	return 0, fmt.Errorf("service %s lists no port, and its image exposes %s; name the client port among the nodes, as in \"%[1]s:PORT\", "+
		"or, if it is a worker, give it a role that does not serve", service, found)
}
