package hostfacts

import (
	"time"
	"unique"

	"testudo/internal/installation/agent"
)

// Topics is a set of the kinds of facts. Each is read and copied separately.
type Topics uint8

// The topics.
const (
	Software Topics = 1 << iota // the system and the packages
	Ports
	Checks
)

// System is an agent's operating system, from its inventory. Blank values are empty.
type System struct {
	Platform       string // os_platform, such as "ubuntu"
	Name           string // os_name
	Version        string // os_version
	Major, Minor   string
	Build          string // os_build
	DisplayVersion string // os_display_version, such as "22H2"
	Kernel         string // the release of the running kernel
	KernelBuild    string // as "uname -v" prints it
	Architecture   string
}

// Fields returns all fields, in their order. Nodes exchange them in this order.
func (s *System) Fields() [10]*string {
	return [...]*string{
		&s.Platform,
		&s.Name,
		&s.Version,
		&s.Major,
		&s.Minor,
		&s.Build,
		&s.DisplayVersion,
		&s.Kernel,
		&s.KernelBuild,
		&s.Architecture,
	}
}

// Package is one installed package. Blank values are empty.
type Package struct {
	Name, Version, Architecture string

	Source string // empty, "NAME" or "NAME (VERSION)"
	Format string // such as "deb", "rpm" or "pypi"
	Vendor string
}

// Port is a socket at which a host listens.
type Port struct {
	Protocol, Address string
	Number            uint16
	Process           string
}

// Check is one check of a security policy.
type Check struct {
	Policy string
	ID     int
	Title  string
}

// Host holds the facts of one agent. It never changes. Equal values of all hosts share their memory.
type Host struct {
	ID       agent.ID
	Revision uint64 // differs between any two Hosts that a node has read
	System   System
	Packages []unique.Handle[Package] // sorted by name, without duplicates
	Ports    []unique.Handle[Port]

	Failed, Passed []unique.Handle[Check]
}

// Gap says why an agent's facts of one topic are missing, or may be incomplete or outdated.
type Gap uint8

// The gaps. Nodes exchange these numbers: add new ones at the end.
const (
	NoGap          Gap = iota
	NeverConnected     // the agent has no node
	NotReported        // the agent hasn't sent these facts
	Unread             // its node is still reading them; this ends by itself
	Unreadable         // its database can't be read
	Stale              // it is synchronising them, as after a move
	NodeAbsent         // its node doesn't answer
	NodeUnable         // its node runs Wazuh or an external database
	Oversized          // its facts exceed a limit, so some are left out
	Elsewhere          // a worker answers, and the agent isn't its own
)

var reasons = [...]string{
	NeverConnected: "it hasn't connected yet",
	NotReported:    "it hasn't reported this inventory",
	Unread:         "its node is still reading its inventory",
	Unreadable:     "its node can't read its database",
	Stale:          "its inventory isn't synchronised yet",
	NodeAbsent:     "its node doesn't answer",
	NodeUnable:     "its node runs Wazuh's database",
	Oversized:      "its inventory exceeds a size limit",
	Elsewhere:      "it isn't at this worker, and the master can't answer",
}

// String returns the reason for users, as a clause about the agent. It is empty for NoGap.
func (g Gap) String() string {
	if int(g) >= len(reasons) {
		return "its node gives a reason that this version doesn't know"
	}
	return reasons[g]
}

// Entry holds one agent's facts of one topic, and says how far they can be trusted.
type Entry struct {
	Host *Host // nil if nothing is known; with a gap, the last known facts
	Gap  Gap
	AsOf time.Time // when the facts were last known to be current; zero if that is unknown
	// IsMute means that the facts are Stale only because the agent doesn't confirm them. Nodes don't exchange it.
	IsMute bool
}
