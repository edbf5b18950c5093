package cluster

import (
	"net/netip"
	"time"
)

// Services are how programs know each other that choose host names and port themselves, and who
// runs beside them. Only a world of containers has them, and the simulation if the nodes run images.
type Services struct {
	Names map[Node]string // further host names, such as db1
	Port  int             // the main one of every node; 0 means the world's choice, which in docker follows the image's EXPOSE
	// Hosts are what else is known of nodes' and companions' names, by name.
	Hosts map[string]Host
	// Companions run beside the nodes, by host name: a proxy, a configuration store, a job that
	// ends. No fault hits them, nor their links. One that ends with another status than 0 has
	// failed, and so has one that its Check never finds healthy. Relative Files are of no use.
	Companions map[string]Program
	// Checks are of nodes and companions, by name.
	Checks map[string]Check
	// After says what must have become of others before a node, or a companion, starts for the
	// first time; all by name.
	After map[string]map[string]Stage
	// Optional has the services that others can do without, by name. If such a companion fails, or such a service stays
	// unhealthy, the world reports that and starts those that wait for it.
	Optional map[string]bool
	// Restarts is how many times a service is restarted after it fails, by name. A node is restarted only
	// until AwaitCompanions is called, and Program.Restart applies after that. A companion whose Program.Restart is "always"
	// is also restarted after the status 0, unless it is a job: another service waits for its completion,
	// or it exits within five seconds without having been healthy.
	Restarts map[string]int
	// Builds has the images that the world builds, by their name in Container.Image.
	Builds map[string]Build
	// Subnet contains every Host.Address. If it is zero, the world chooses all addresses.
	Subnet Subnet
	// HostNames keeps the nodes' IP addresses out of their places, as [AddressFault] requires. Peers and public ports
	// then have the node's name as their host, and nodes listen on 0.0.0.0. It works in the netns, docker and sim worlds.
	HostNames bool
	// Commands lets drivers run in the containers of nodes and companions, and collects what Antithesis SDKs write there.
	Commands bool
}

// A Build describes how to build an image.
type Build struct {
	Context    string // absolute path of a directory
	Dockerfile string // absolute path; ignored if Inline is set
	Inline     string // the text of a Dockerfile
	Args       map[string]string
	Target     string // the stage to build; empty means the last
	NoCache    bool
	// Fallback builds the image only if the engine does not have it and cannot pull it.
	Fallback bool
}

// A Subnet is the IPv4 address range of a cluster's network.
type Subnet struct {
	Prefix  netip.Prefix
	Gateway netip.Addr // zero means the first address
	// Required makes it an error if the range is in use. Otherwise the world reports that, and
	// chooses all addresses itself.
	Required bool
}

// A PublishedPort is a TCP port of a node that clients can also reach at a fixed port of 127.0.0.1,
// over the links between Clients and the node.
type PublishedPort struct {
	Host, Node int
	// Required makes it an error if the host's port is in use. Otherwise the world reports that,
	// and does not publish the port.
	Required bool
}

// ExposedPort in Host.Ports stands for the only TCP port that the node's image exposes.
const ExposedPort = -1

// A Host has further names.
type Host struct {
	Name    string   // its own, if that is not the one of the service
	Aliases []string // by which others find it, besides all its other names
	Knows   []string // NAME:ADDRESS, of hosts outside the cluster
	// Address is a static address in Services.Subnet, or zero.
	Address netip.Addr
	// Ports overrides a node's port numbers, by the names in Spec.Ports. The main port's name is empty.
	Ports     map[string]int
	Published []PublishedPort
}

// A Stage is how far a node or companion has come. It does not go back.
type Stage string

const (
	Started   Stage = "started"
	Healthy   Stage = "healthy"   // its Check has succeeded once
	Completed Stage = "completed" // it has ended with status 0, as only companions do
)

// A Check is a command that succeeds in a container once that serves. It is not asked again.
type Check struct {
	Command  []string      // empty means the image's HEALTHCHECK, with its timing
	Patience time.Duration // until it must have succeeded, if another service waits for it
	Timeout  time.Duration // of one attempt; at least 30 seconds are allowed
	// StartPeriod, Interval and Retries are Docker's. A service may outlast its Patience until Docker would have counted
	// that many failures. If Command is empty, those that are not zero override the timing of the image's HEALTHCHECK,
	// as Timeout does, and the result replaces Patience in the world.
	StartPeriod, Interval time.Duration
	Retries               int
}
