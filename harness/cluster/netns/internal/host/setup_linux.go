package host

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"strconv"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// device is a host's only interface besides loopback. At the gateway it is the bridge.
const device = "eth0"

func (s Setup) apply() error {
	if err := s.mount(); err != nil {
		return err
	}
	if s.Name != "" {
		if err := unix.Sethostname([]byte(s.Name)); err != nil {
			return fmt.Errorf("set the host name: %w", err)
		}
	}
	// Hosts share /tmp, where programs such as the JVM name files after their PID. Not every
	// kernel has this setting.
	_ = sysctl("kernel/ns_last_pid", strconv.Itoa(s.FirstPID))
	return s.connect()
}

func (s Setup) mount() error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_SLAVE, ""); err != nil {
		return fmt.Errorf("make mounts private: %w", err)
	}
	if err := unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
		return fmt.Errorf("mount /proc: %w", err)
	}
	for target, source := range s.Mounts {
		if err := unix.Mount(source, target, "", unix.MS_BIND, ""); err != nil && !errors.Is(err, unix.ENOENT) {
			return fmt.Errorf("mount %s: %w", target, err)
		}
	}
	return nil
}

func (s Setup) connect() error {
	isGateway := s.Address == s.Gateway
	if isGateway {
		if err := netlink.LinkAdd(&netlink.Bridge{LinkAttrs: named(device)}); err != nil {
			return fmt.Errorf("create a bridge: %w", err)
		}
	}
	link, err := netlink.LinkByName(device)
	if err != nil {
		return fmt.Errorf("find %s: %w", device, err)
	}
	settings := map[string]string{
		"net/ipv6/conf/" + device + "/disable_ipv6": "1", // faults apply to IPv4 only
		"net/ipv4/ip_unprivileged_port_start":       "0",
	}
	if isGateway {
		settings["net/ipv4/ip_forward"] = "1" // without a route, this rejects outside addresses at once
	}
	for name, value := range settings {
		if err := sysctl(name, value); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return s.configure(link)
}

// configure gives an interface without an address its address, route and neighbors.
func (s Setup) configure(link netlink.Link) error {
	err := errors.Join(
		netlink.LinkSetUp(&netlink.Device{LinkAttrs: named("lo")}),
		netlink.LinkSetHardwareAddr(link, hardwareAddress(s.Address)),
		netlink.AddrAdd(link, interfaceAddress(s.Address)),
		netlink.LinkSetUp(link),
	)
	if err == nil && s.Address != s.Gateway { // many servers advertise the address of the default route's interface
		err = netlink.RouteAdd(&netlink.Route{LinkIndex: link.Attrs().Index, Gw: s.Gateway.AsSlice()})
	}
	// Learned ARP entries count against a limit for the whole machine, which a large cluster would exceed.
	for _, neighbor := range s.Neighbors {
		if err == nil && neighbor != s.Address {
			err = netlink.NeighSet(arpEntry(link, neighbor))
		}
	}
	if err != nil {
		return fmt.Errorf("configure %s: %w", device, err)
	}
	return nil
}

func arpEntry(link netlink.Link, ip netip.Addr) *netlink.Neigh {
	return &netlink.Neigh{LinkIndex: link.Attrs().Index, State: netlink.NUD_PERMANENT, IP: ip.AsSlice(), HardwareAddr: hardwareAddress(ip)}
}

func (m Move) apply() error {
	link, err := netlink.LinkByName(device)
	if err != nil {
		return fmt.Errorf("find %s: %w", device, err)
	}
	if !bytes.Equal(link.Attrs().HardwareAddr, hardwareAddress(m.From)) { // Another host moves.
		return errors.Join(netlink.NeighDel(arpEntry(link, m.From)), netlink.NeighSet(arpEntry(link, m.To)))
	}
	if err := netlink.AddrDel(link, interfaceAddress(m.From)); err != nil {
		return fmt.Errorf("remove %s from %s: %w", m.From, device, err)
	}
	return Setup{Address: m.To, Gateway: m.Gateway, Neighbors: m.Neighbors}.configure(link)
}

func interfaceAddress(ip netip.Addr) *netlink.Addr {
	return &netlink.Addr{IPNet: &net.IPNet{IP: ip.AsSlice(), Mask: net.CIDRMask(24, 32)}}
}

// attach connects the network namespace of a process to this host's bridge.
func attach(pid int) error {
	bridge, err := netlink.LinkByName(device)
	if err != nil {
		return fmt.Errorf("find the bridge: %w", err)
	}
	port := named("veth" + strconv.Itoa(pid))
	port.MasterIndex, port.Flags = bridge.Attrs().Index, net.FlagUp
	if err := netlink.LinkAdd(&netlink.Veth{LinkAttrs: port, PeerName: device, PeerNamespace: netlink.NsPid(pid)}); err != nil {
		return fmt.Errorf("create a veth pair: %w", err)
	}
	return nil
}

func named(name string) netlink.LinkAttrs {
	attributes := netlink.NewLinkAttrs()
	attributes.Name = name
	return attributes
}

// hardwareAddress derives a locally administered MAC address from an IPv4 address.
func hardwareAddress(ip netip.Addr) net.HardwareAddr {
	return append(net.HardwareAddr{2, 0}, ip.AsSlice()...)
}

func sysctl(name, value string) error { return os.WriteFile("/proc/sys/"+name, []byte(value), 0) }
