package setupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/tcpport"
)

// initPortFlags are the flags of "testudo init" and "testudo join" for the node's ports.
type initPortFlags struct {
	Listen  string `placeholder:"ADDRESS" group:"Ports:" help:"IP address of all ports, also of the metrics. Default: all addresses, and loopback for the metrics."`
	Bind    string `placeholder:"ADDR" group:"Ports:" help:"Address of the cluster's port and the API, if it differs from --listen."`
	Port    int    `placeholder:"PORT" group:"Ports:" help:"Port of the cluster, 1025 to 65534. Default: 1516; a node that joins takes the master's, or a free one if that is in use."`
	Metrics string `placeholder:"HOST:PORT" group:"Ports:" help:"Listen address for metrics and health checks; off disables them. Default: 127.0.0.1:9616."`
	Enrol   int    `name:"enrol-port" default:"1515" placeholder:"PORT" group:"Ports:" help:"Port for agent enrolment; 0 disables it. Default: 1515."`
	Agents  *int   `name:"agent-port" placeholder:"PORT" group:"Ports:" help:"Port for agent connections; 0 disables it. Default: 1514, or a free one if the cluster is on loopback and --enrol-port isn't 1515."`
	API     *int   `name:"api-port" placeholder:"PORT" group:"Ports:" help:"Port of the HTTP API and the page; 0 disables them. Default: 55000, or a free one as for --agent-port. init --force adds the API to an existing home."`

	SyslogFrom []string `placeholder:"NETWORK" group:"Ports:" help:"Receive syslog over UDP and TCP from these addresses or networks, such as 192.0.2.0/24."`
	SyslogPort int      `placeholder:"PORT" group:"Ports:" help:"Port for syslog. Default: 514 for root, otherwise 5514."`
}

const defaultEnrolPort = 1515

// unprivilegedSyslogPort replaces 514 for users who can't open ports below 1024.
const unprivilegedSyslogPort = 5514

func (f *initPortFlags) checkPorts() error {
	check := func(flag string, port *int) error {
		if port != nil && (*port < 0 || *port > 65535) {
			return fmt.Errorf("%s: %d is not a valid port", flag, *port)
		}
		return nil
	}
	if f.SyslogPort != 0 && len(f.SyslogFrom) == 0 {
		return errors.New("--syslog-port needs --syslog-from")
	}
	if _, err := netip.ParseAddr(f.Listen); err != nil && f.Listen != "" {
		return fmt.Errorf("--listen: %.80q is not an IP address such as 127.0.0.1 or ::1", f.Listen)
	}
	_, err := f.syslogNetworks()
	return cmp.Or(check("--enrol-port", &f.Enrol), check("--agent-port", f.Agents), check("--api-port", f.API), check("--syslog-port", &f.SyslogPort), err)
}

func (f *initPortFlags) syslogNetworks() (networks []netip.Prefix, err error) {
	for _, text := range f.SyslogFrom {
		network, err := config.ParseNetwork(text)
		if err != nil {
			return nil, fmt.Errorf("--syslog-from: %.80q is neither an IP address nor a network such as 192.0.2.0/24", text)
		}
		if own, err := netip.ParseAddr(f.Listen); err == nil && own != netip.IPv6Unspecified() && own.Is4() != network.Addr().Is4() {
			return nil, fmt.Errorf("--syslog-from: %s can't reach --listen %s, because their IP versions differ", text, f.Listen)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

// addPorts adds the ports and bind addresses to spec. A node on loopback with a non-default
// enrolment port probably shares its machine with other nodes, so it gets free ports
// instead of the standard ones. For an existing home, the API is enabled only if a flag
// asks for it.
func (f *initPortFlags) addPorts(spec *home.Spec, isNew bool) (err error) {
	spec.Port, spec.Bind, spec.Metrics, spec.EnrolPort, spec.SyslogPort = f.Port, f.Bind, f.Metrics, portOrNone(f.Enrol), f.SyslogPort
	if address := f.Listen; address != "" {
		spec.Bind, spec.AgentBind = cmp.Or(f.Bind, address), address
		if !net.ParseIP(address).IsUnspecified() { // don't pass a wildcard to enrolment, where "::" would exclude IPv4
			spec.EnrolBind = address
		}
		_, port, _ := net.SplitHostPort(config.Default("").Testudo.Metrics.Address) // the default is valid
		spec.Metrics = cmp.Or(f.Metrics, net.JoinHostPort(address, port))
	}
	if spec.SyslogFrom, err = f.syslogNetworks(); err != nil {
		return err
	}
	if spec.SyslogPort == 0 && os.Geteuid() != 0 {
		spec.SyslogPort = unprivilegedSyslogPort
	}
	spec.APIPort = config.DefaultAPIPort
	loopback := spec.Master == "localhost" || net.ParseIP(spec.Master).IsLoopback() || net.ParseIP(spec.Bind).IsLoopback()
	if loopback && f.Enrol != defaultEnrolPort && (f.Agents == nil || f.API == nil) {
		free, release, err := tcpport.Reserve(2)
		if err != nil {
			return fmt.Errorf("%w; give --agent-port and --api-port", err)
		}
		release() // a reservation can't outlive this process
		spec.AgentPort, spec.APIPort = free[0], free[1]
	}
	if f.Agents != nil {
		spec.AgentPort = portOrNone(*f.Agents)
	}
	if f.API != nil {
		spec.APIPort = *f.API
	} else if !isNew {
		spec.APIPort = 0
	}
	return nil
}

// portOrNone converts the value of a port flag for [home.Spec]. In a flag, 0 disables
// the port. In home.Spec, -1 disables it and 0 selects the default.
func portOrNone(port int) int {
	if port == 0 {
		return -1
	}
	return port
}
