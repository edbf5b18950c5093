// Package cluster says what a cluster is, and which faults its world can
// inject: the contract, and no implementation.
//
// A world runs nodes: as goroutines, operating-system processes or containers.
// The code above this package is written once and never learns which.
package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"
)

// A Node is named n1, n2, …; its name is its identity and outlives restarts.
type Node = string

// Names returns n1 … n<count>.
func Names(count int) []Node {
	nodes := make([]Node, count)
	for i := range nodes {
		nodes[i] = fmt.Sprintf("n%d", i+1)
	}
	return nodes
}

// A Link is the directed path of packets from one node to another, or from Clients to
// a node, or from a node to Clients.
type Link struct{ From, To Node }

// Clients is who is at one end of the links between clients and nodes, all clients
// together. No node has this name.
const Clients Node = "clients"

func (l Link) String() string { return l.From + ">" + l.To }

// OfClients reports whether Clients are at one end.
func (l Link) OfClients() bool { return l.From == Clients || l.To == Clients }

// Opposite is the way back.
func (l Link) Opposite() Link { return Link{From: l.To, To: l.From} }

// ParseLink is the inverse of Link.String.
func ParseLink(text string) (Link, error) {
	from, to, found := strings.Cut(text, ">")
	if !found || from == "" || to == "" || from == to || strings.Contains(to, ">") {
		return Link{}, fmt.Errorf("%q is not a link (want FROM>TO, such as n1>n2)", text)
	}
	return Link{from, to}, nil
}

// A Cut is how a link is severed.
type Cut string

const (
	Whole  Cut = ""       // not severed
	Silent Cut = "silent" // packets vanish, and nobody is told
	Reset  Cut = "reset"  // connections are reset, and new ones are refused
)

// A Condition is the state of a link. The zero Condition is a healthy link.
type Condition struct {
	Cut Cut `json:"cut,omitempty"`
	// Delay is added to every byte's way, one way.
	Delay time.Duration `json:"delay_ns,omitempty"`
	// Jitter widens Delay to a uniform draw from Delay±Jitter; bytes of one
	// connection stay in order.
	Jitter time.Duration `json:"jitter_ns,omitempty"`
	// Normal draws from a normal distribution instead, with Jitter as its
	// standard deviation, cut off at zero.
	Normal bool `json:"normal,omitempty"`
	// BytesPerSecond bounds the link's throughput; 0 means unbounded.
	BytesPerSecond int `json:"bytes_per_second,omitempty"`
	// Loss, Reorder, Duplicate and Corrupt are the shares of packets, in
	// [0, 1], that vanish, that arrive after later ones, that arrive twice, and
	// of which a bit is flipped.
	Loss      float64 `json:"loss,omitempty"`
	Reorder   float64 `json:"reorder,omitempty"`
	Duplicate float64 `json:"duplicate,omitempty"`
	Corrupt   float64 `json:"corrupt,omitempty"`
	// Repair makes the checksums of corrupt packets right, so that they reach
	// the application; otherwise its kernel drops them.
	Repair bool `json:"repair,omitempty"`
}

// MaxDelay bounds a Condition's Delay and Jitter, so that sums of some thousands are
// still durations.
const MaxDelay = time.Hour

// Validate returns what no link can have, in a line.
func (c Condition) Validate() error {
	if c.Cut != Whole && c.Cut != Silent && c.Cut != Reset {
		return fmt.Errorf("unknown cut %q (want %q or %q)", c.Cut, Silent, Reset)
	}
	if min(c.Delay, c.Jitter) < 0 || max(c.Delay, c.Jitter) > MaxDelay {
		return fmt.Errorf("delay %v ± %v is out of range (want 0 to %v)", c.Delay, c.Jitter, MaxDelay)
	}
	if c.BytesPerSecond < 0 {
		return fmt.Errorf("rate of %d bytes per second is negative (0 means unlimited)", c.BytesPerSecond)
	}
	for _, share := range []float64{c.Loss, c.Reorder, c.Duplicate, c.Corrupt} {
		if !(share >= 0 && share <= 1) {
			return fmt.Errorf("packet fraction %v is out of range (want 0 to 1)", share)
		}
	}
	return nil
}

// A Clock is how a node's processes see the time. The zero Clock is right.
type Clock struct {
	// Offset is added to the time, of either sign, up to years.
	Offset time.Duration `json:"offset_ns,omitempty"`
	// Drift is added per second that passes since the clock was set: 0.1 makes
	// the clock run 10 % fast.
	Drift float64 `json:"drift,omitempty"`
	// Strobe, if positive, applies Offset and takes it back in turns, each for
	// so long.
	Strobe time.Duration `json:"strobe_ns,omitempty"`
	// Monotonic skews the monotonic clock as well as the wall clock.
	Monotonic bool `json:"monotonic,omitempty"`
}

// A Harm is what happens to a node's disk.
type Harm string

// These last until the next one, also over Kill and Start.
const (
	Unharmed    Harm = ""            // the disk works
	ReadErrors  Harm = "read-errors" // EIO, and so on
	WriteErrors Harm = "write-errors"
	SyncErrors  Harm = "sync-errors" // as with Linux, what could not be synced is not tried again by the next sync
	Full        Harm = "full"        // ENOSPC
	SlowSyncs   Harm = "slow-syncs"  // each takes SyncDelay longer
)

// SyncDelay is how much longer a sync takes: 10 ms to 1 s with SlowSyncs, at random.
func (h Harm) SyncDelay() time.Duration {
	if h != SlowSyncs {
		return 0
	}
	return 10*time.Millisecond + rand.N(990*time.Millisecond)
}

// These are no harm.
const (
	Synced Harm = "synced" // all that was written so far is on the disk, as it is some time later
	Saved  Harm = "saved"  // there is a copy of all that was written so far, for RolledBack
)

// These are done at once to the files of a node that is down.
const (
	Unsynced   Harm = "unsynced"    // what was not synced is lost, names of files too
	Torn       Harm = "torn"        // of that, each sector of 512 bytes is kept or not, at random
	POSIX      Harm = "posix"       // like Unsynced or Torn, and a name is durable only after its own directory is synced
	Flipped    Harm = "flipped"     // one bit of one file is wrong
	Truncated  Harm = "truncated"   // the tail of one file is gone
	RolledBack Harm = "rolled-back" // all is as when it was Saved last, or gone if it never was
	Wiped      Harm = "wiped"       // all files are gone, and the next start is like the first
)

// AtRest reports whether it is done to a node that is down.
func (h Harm) AtRest() bool {
	harm, _ := h.Files()
	return slices.Contains([]Harm{Unsynced, Torn, POSIX, Flipped, Truncated, RolledBack, Wiped}, harm)
}

// In returns the harm, Flipped or Truncated, done to none but a file whose path in the node's data has
// that part, such as "snapshots".
func (h Harm) In(part string) Harm { return h + "/" + Harm(part) }

// Files returns the harm, and the part of the path that In has named, if it has.
func (h Harm) Files() (harm Harm, part string) {
	name, part, _ := strings.Cut(string(h), "/")
	return Harm(name), part
}

// A Fault names an ability that a world has or lacks.
type Fault string

const (
	KillFault   Fault = "kill"
	StopFault   Fault = "stop" // see Stopper
	PauseFault  Fault = "pause"
	SignalFault Fault = "signal" // some of a node's processes are killed or paused, not others
	LossFault   Fault = "loss"   // packets are lost, reordered, duplicated or corrupted
	ClockFault  Fault = "clock"  // a node's clock jumps or drifts
	DiskFault   Fault = "disk"   // disks lose what was not synced, fail, are full, or forget
	CutFault    Fault = "cut"
	DelayFault  Fault = "delay"
	RateFault   Fault = "rate"
	ClientFault Fault = "client" // links between clients and nodes are cut, slow or late
	// VersionFault: what Program says of a node may change from one start to the next.
	VersionFault Fault = "version"
	AddressFault Fault = "address" // see AddressChanger
)

// MembersFault is that nodes join and leave. No world is asked about it: it takes a target that
// can.
const MembersFault Fault = "members"

// These faults are maintenance operations. Like MembersFault, they depend on the target and not on the world.
const (
	TransferFault Fault = "transfer"
	SnapshotFault Fault = "snapshot"
	CompactFault  Fault = "compact"
	DefragFault   Fault = "defrag"
	AdminFault    Fault = "admin"
)

// A Place is where a node lives, told to its Program.
type Place struct {
	// World is the name of the node's world, such as "docker".
	World string
	Node  Node
	// Listen is the TCP address that the node must serve, to peers and
	// clients alike.
	Listen string
	// Peers maps every node, this one too, to the TCP address at which this
	// node reaches it.
	Peers map[Node]string
	// Ports are this node's further ports, by the names in Spec.Ports.
	Ports map[string]Port
	// Public gives, for every node, this one too, and each of the ports, its
	// Port.Public.
	Public map[Node]map[string]string
	// Roles is Spec.Roles: of every node, this one too.
	Roles map[Node]string
	// Members are the nodes that serve together when this one begins with empty Data. If it is
	// none of them, it is to join them. Nil means all, which it is unless a trial changes them.
	Members []Node
	// Data is the node's own directory. It survives kill and restart, and is
	// removed with the cluster. Empty for a simulated Program.Run, which has Env.Disk.
	Data string
	// Settings has the value of each setting that the target declares, by name. It is the same for
	// all nodes of a trial.
	Settings map[string]string `json:",omitempty"`
}

// A Port is a further TCP port of a node, for systems that need more than one,
// or whose nodes tell each other addresses.
type Port struct {
	// Listen is the address that the node must serve.
	Listen string
	// Public is the one address at which every node reaches the port, over
	// links that faults can sever. Nodes may announce it to each other.
	Public string
}

// A Program is how one node is run.
type Program struct {
	// Path is an executable's path, or its name in PATH. Empty means the image's own
	// or, without an image, this very binary, which then must hand its hidden "node"
	// arguments to targets.Main or harness.NodeMain.
	Path string
	// Package is a Go main package to build and run in place of Path: a directory such as
	// "./cmd/store", an import path in the current module's requirements, or a path with a version
	// such as "github.com/nats-io/nats-server/v2@v2.12.1". It is built with its own module's go.mod.
	// In the simulation, each start is a separate, deterministic process. The docker world builds it without cgo,
	// and runs it in an otherwise empty container. The kubernetes world refuses it.
	Package string
	// BuildFlags are passed to go build for Package, such as "-tags=debug". If they start with
	// "-C", DIR, then Package is resolved in DIR instead of the working directory.
	BuildFlags []string
	// Args are the arguments.
	Args []string
	// Env is added to the harness's own environment, as KEY=value; in a
	// container, to the image's. A simulated Package inherits nothing from the harness, and a
	// simulated Path only PATH and the variables by which runtimes find their code.
	Env []string
	// Run is the node as a function. Worlds whose nodes are goroutines ignore all else;
	// others, if there is nothing else, run it by this very binary, which then must call
	// harness.NodeMain. It serves until ctx ends, and then returns with every goroutine
	// that it began ended. When it is killed, its network and disk fail for it before ctx
	// ends. When it is stopped gracefully, they work until it returns.
	Run func(ctx context.Context, e Env) error
	// Main is an alternative to Run for a server that uses packages net, os and time directly.
	// It is like a program's main function: it must block while the node serves, and it is not
	// told when the node is killed. The simulation intercepts its system calls, which requires
	// Linux and the patched Go runtime. Other worlds run it as a process, as they do Run.
	Main func(Place) error
	// Container is the container that it runs in, in a world of containers.
	Container Container
	// Files are written before each start, executable, by slash-separated name: a
	// relative one such as "conf/store.conf" in Place.Data, an absolute one in the
	// container. Worlds without containers refuse absolute ones.
	Files map[string][]byte
	// Init is done once, before the node's first start.
	Init Init
	// DataDirs are the absolute paths of the directories in which the node keeps its data,
	// besides Place.Data; at most MaxDataDirs. The docker world puts them on the disk that
	// faults act on, with the contents and owners that they have in the image. There, nil means
	// the volumes that the image declares and those of Container.Volumes that no other program
	// shares. The process world faults only Place.Data, and reports other directories as out
	// of reach. EvidenceSuffix has no effect in a container with further data directories.
	DataDirs []string
	// SimulatedMemory and SimulatedDisk are the size of the node's machine in the simulation, in bytes; 0 means
	// 2 GiB of memory and 1 GiB of disk. A Package that uses more memory is killed, and another program
	// ends the trial. A node that writes more data finds its disk full. Other worlds use the real machine.
	SimulatedMemory, SimulatedDisk int64
	// Restart is "on-failure", "on-failure:N" or "always" if the node runs under a supervisor. A trial then starts it again
	// after an exit, which is a crash unless a service that the node depends on was faulted, unreachable or recovering.
	Restart string
	// StopSignal, such as "SIGINT", stops the node gracefully, and a trial kills it after StopGracePeriod. The defaults are
	// the image's STOPSIGNAL or SIGTERM, and 10 s. The period's limit is 10 minutes. A Run function gets no signal.
	StopSignal      string
	StopGracePeriod time.Duration
}

// A Container is what a world of containers needs to know of a program. Other worlds
// ignore it, but for Only.
type Container struct {
	// Image is any image. Program.Path takes the place of its ENTRYPOINT; if Path is
	// empty, Args take the place of its CMD; if they are empty too, the image runs as
	// it is. No image means that of this very binary.
	Image string
	// Equivalent is an image that takes the place of Image where the engine has
	// this one only: see package images of the targets.
	Equivalent string
	// Volumes are names of volumes, by the path at which each is mounted. All programs of a
	// cluster that name one share it; it is removed with the cluster.
	Volumes map[string]string
	// Files are as Program.Files, with absolute names, but written once, before the first start: what the
	// program makes of them stays. A name that ends in a slash is a directory's.
	Files map[string][]byte
	// Settings are what else the world docker can give to a container; others refuse.
	Settings Settings
	// Only says that no program of Path's name but the image's will do, so that a
	// world without containers refuses, and the simulation uses the image's files.
	Only bool
}

// Settings of a container have the names and meanings of docker run's. What is zero is the image's or the
// engine's choice.
type Settings struct {
	User            string   // a name or number, perhaps with :GROUP
	GroupAdd        []string // besides the user's own
	WorkDir         string
	CapAdd, CapDrop []string
	Tmpfs           map[string]string   // options, by path
	Ulimits         map[string][2]int64 // soft and hard, by name
	Memory, ShmSize int64               // bytes
}

// MaxDataDirs bounds Program.DataDirs.
const MaxDataDirs = 32

// A World builds clusters.
type World interface {
	// Name is the one that --world takes: "process".
	Name() string
	// Supports returns nil, or why this world cannot inject the fault here, in
	// a line that says what would help. It may have to build a cluster to find out,
	// and gives up when ctx ends.
	Supports(context.Context, Fault) error
	// Build lays out a cluster without starting a node. Its Close must be
	// called even after ctx has ended.
	Build(ctx context.Context, spec Spec) (Cluster, error)
}

// An Injector changes nodes and links: it injects faults and heals them. All methods
// may be called concurrently.
type Injector interface {
	// Start runs the node, which must not be running. It returns when the
	// process exists, not when it serves.
	Start(context.Context, Node) error
	// Kill ends the node at once, as SIGKILL does, and returns when it is
	// gone. Killing one that is not running does nothing; a paused one dies.
	Kill(context.Context, Node) error
	// Pause stops the node's execution until Resume; both do nothing if that
	// is the state already, and fail if the node is not running.
	Pause(context.Context, Node) error
	Resume(context.Context, Node) error
	// SetLinks gives each of the links that condition. It returns when every
	// byte read from now on obeys it. Bytes that a Silent cut holds back are
	// delivered after it is lifted, at TCP's next retransmission. The links of Clients are
	// there if the Spec has ClientFault, and do not lose packets.
	SetLinks(ctx context.Context, links []Link, condition Condition) error
	// SetClock gives the node's processes that clock, also those that it starts
	// later, and after Kill and Start.
	SetClock(context.Context, Node, Clock) error
	// HarmDisk does that to the node's disk. It fails if the harm is of a node that is down,
	// and this one runs.
	HarmDisk(context.Context, Node, Harm) error
	// Signal sends SIGKILL, SIGSTOP or SIGCONT to those of the node's processes
	// that have this name, as Linux' /proc/PID/comm tells it, and to no other. A simulated
	// Program.Package takes any signal, and an empty name stands for its only process.
	// Elsewhere, SIGQUIT with an empty name goes to the node's Go and Java processes, which print their stack traces.
	Signal(ctx context.Context, node Node, process string, signal syscall.Signal) error
}

// A Cluster is a set of nodes and the directed links between them. All methods
// may be called concurrently, except Close.
type Cluster interface {
	Injector
	// Nodes returns the names given in the Spec, in that order.
	Nodes() []Node
	// Role returns the node's role; empty if it has none.
	Role(Node) string
	// Address is the TCP address at which the harness reaches the node, whatever
	// happens to links. It stays the same over restarts.
	Address(Node) string
	// PortAddress is the same of one of the Spec's further ports.
	PortAddress(node Node, port string) string
	// ClientAddress is where clients reach the node's main port, if port is empty, or
	// one of the Spec's further ports. If the Spec has ClientFault, it leads over the
	// links between Clients and the node, and a node that is down refuses there as it does
	// at Address or PortAddress; which it is else.
	ClientAddress(node Node, port string) string
	// Dial connects a client, or whoever else is no node, to one of these addresses. Where
	// they are of TCP, who wants to may connect by other means.
	Dial(ctx context.Context, address string) (net.Conn, error)
	// Linked returns why faults of links do not separate the nodes, as far as that was
	// seen by now: no node has connected to another at the addresses that links lead
	// from, or one has at another address. Nil if there is nothing to say.
	Linked() error
	// Collect copies the node's data, what is in Place.Data, into the directory
	// dir, which it makes: regular files, whole, and 1 GiB at most, as well as directories
	// and the symbolic links that stay within the data. Other users get no more permissions than they had.
	// An error says what is missing of the copy. Pause the node first, or the
	// files may not be of one moment. If the Spec has DiskFault, what a node that runs or
	// is paused has not synced may be missing. If there are patterns, only files come whose
	// path within the data matches one of them, as path.Match does: "*.log".
	Collect(ctx context.Context, node Node, dir string, patterns ...string) error
	// Means says how the cluster injects a fault, for reports: "nft", "netem",
	// "nfqueue"; empty if there is nothing to say.
	Means(Fault) string
	// State returns what the world itself observes of a node.
	State(Node) State
	// Close kills every node and removes everything but the logs. It may be
	// called more than once.
	Close() error
}

// A State is a node's, as its world sees it.
type State string

const (
	Down    State = "down" // never started, or killed
	Running State = "running"
	Paused  State = "paused"
	Exited  State = "exited" // ended by itself, which no fault does
)
