package preflight

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"testudo/internal/agents/link/syslogport"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/lowport"
)

// wantedPort is a port that a node opens at start-up.
type wantedPort struct {
	setting  string
	protocol string // "tcp" or "udp"
	family   string // "4" or "6" for one family, "" for IPv4 and IPv6
	address  string
	service  string // setting that leaves this port to another daemon if set to "external"; may be empty
}

// socketPort is the port of an open socket.
type socketPort struct {
	protocol string // "tcp" or "udp"
	number   int
}

const (
	metricsSetting = "metrics.address"
	apiSetting     = "api.port"
	startsWithout  = "the node starts without "
)

// LowPortHint is appended to the name of a privileged port that the node has no permission
// to open.
const LowPortHint = " needs root or CAP_NET_BIND_SERVICE; start the node as root or through its systemd unit, or choose a port above 1023"

// optionalPorts lists the ports that a node can start without. It maps each port's setting
// to the port's name in messages.
var optionalPorts = map[string]string{metricsSetting: "metrics", apiSetting: "the API"}

// wantedPorts returns the ports of a node in the order in which it opens them.
func wantedPorts(cfg *config.Config) (ports []wantedPort) {
	add := func(setting, service, protocol string, ipv6 bool, address string) {
		p := wantedPort{setting: setting, protocol: protocol, address: address, service: service}
		if !ipv6 {
			p.family = "4"
		}
		ports = append(ports, p)
	}
	addRemote := func(setting string, line *config.RemotePort) {
		if line.TCP {
			add(setting, "services.listener", "tcp", line.IPv6, line.Address())
		}
		if line.UDP {
			add(setting, "services.listener", "udp", line.IPv6, line.Address())
		}
	}
	if cfg.Cluster.Role != config.Worker || isEligible(cfg) {
		add("cluster.port", "", "tcp", true, failover.ListenAddress(cfg))
	}
	host := cfg.Testudo.Enrolment.Address
	if cfg.Enrols() && cfg.Auth.RemoteEnrollment {
		add("auth.port", "services.enrolment", "tcp", cfg.Auth.IPv6 || host != "", net.JoinHostPort(host, strconv.Itoa(cfg.Auth.Port)))
	}
	if cfg.Listens() && cfg.Remote.Secure != nil {
		addRemote("remote.secure", cfg.Remote.Secure)
	}
	if cfg.Listens() && len(cfg.Remote.Allowed) > 0 {
		for i := range cfg.Remote.Syslog {
			addRemote("remote.syslog", &cfg.Remote.Syslog[i])
		}
	}
	if cfg.ServesAPI() {
		for _, port := range cfg.API.Ports() {
			ports = append(ports, wantedPort{apiSetting, "tcp", strings.TrimPrefix(port.Network, "tcp"), port.Address, config.APIService.Setting()})
		}
	}
	if address := cfg.Testudo.Metrics.Address; address != "" {
		add(metricsSetting, "", "tcp", true, address)
	}
	return ports
}

// KeptPorts returns the ports that a node takes over from its predecessor.
func KeptPorts(cfg *config.Config) (kept []handover.Port) {
	for _, p := range wantedPorts(cfg) {
		if p.service == config.ListenerService.Setting() || p.service == config.EnrolmentService.Setting() {
			kept = append(kept, handover.PortOf(p.protocol+p.family, p.address))
		}
	}
	return kept
}

// addressSettings maps the name of a port setting to the name of the matching
// listen-address setting. Settings that hold both aren't listed.
var addressSettings = map[string]string{"cluster.port": "cluster.bind_addr", "auth.port": "enrolment.address", apiSetting: "api.host"}

// PortInUse follows the address in a problem about a port that another program has.
const PortInUse = " is in use by another program; stop that program or choose another port"

// ports tries to open each port that the node needs. It doesn't report a port that is
// in use by the node itself.
func (c *check) ports(ctx context.Context) {
	own := sync.OnceValue(func() map[socketPort]bool { return listeningPorts(c.pid) })
	ports := wantedPorts(c.cfg)
	for i, p := range ports {
		severity, name := config.SeverityError, p.address+" ("+p.protocol+")"
		if part, ok := optionalPorts[p.setting]; ok {
			severity, name = config.SeverityWarning, startsWithout+part+": "+name
		}
		if other := slices.IndexFunc(ports[:i], p.overlaps); other >= 0 {
			c.add(severity, p.setting, "", name+" is also the port of "+ports[other].setting+"; change one of the two")
			continue
		}
		switch err := p.try(ctx); {
		case err == nil:
		case errors.Is(err, syscall.EADDRINUSE):
			_, number := p.split()
			mayBeOwn := c.running && (own() == nil || own()[socketPort{p.protocol, number}])
			if !mayBeOwn {
				c.add(severity, p.setting, "", name+PortInUse+externalHint(p.service))
			}
		case errors.Is(err, syscall.EACCES):
			mayNodeOpen := c.running && c.pid != os.Getpid() && !lowport.IsDeniedTo(c.pid)
			if !mayNodeOpen {
				c.add(severity, p.setting, "", name+LowPortHint)
			}
		default:
			c.add(severity, cmp.Or(addressSettings[p.setting], p.setting), "", name+" can't be opened; set an address of this machine: "+err.Error())
		}
	}
}

// syslogCertificates checks the certificate files of the syslog ports that use TLS. It
// ignores a permission error on the default certificate and key if root still owns them,
// because the node changes their owner when it starts as root.
func (c *check) syslogCertificates() {
	for i := range c.cfg.Remote.Syslog {
		section := &c.cfg.Remote.Syslog[i]
		_, err := syslogport.SectionTLS(c.cfg, section)
		if errors.Is(err, os.ErrPermission) && section.TLS == (config.RemoteTLS{Enabled: true}) && c.readsPairAsRoot() {
			continue
		}
		if err != nil && c.cfg.Listens() {
			c.add(config.SeverityError, "remote.syslog", "", "syslog over TLS at "+section.Address()+": "+err.Error())
		}
	}
}

// externalHint returns advice to append to a message: set the given service to
// "external". It returns "" if service is empty.
func externalHint(service string) string {
	if service == "" {
		return ""
	}
	return "; if it is a daemon of the installation, set " + service + " to external in " + layout.Settings
}

func (p wantedPort) split() (host string, port int) {
	host, number, _ := net.SplitHostPort(p.address) // package config has validated the address
	port, _ = strconv.Atoi(number)
	return host, port
}

// overlaps reports whether p and other conflict, so that only one of them can be
// opened.
func (p wantedPort) overlaps(other wantedPort) bool {
	covers := func(a, b wantedPort) bool {
		hostA, _ := a.split()
		hostB, _ := b.split()
		isAll := hostA == "" || net.ParseIP(hostA).IsUnspecified()
		return hostA == hostB || isAll && (a.family == "" || net.ParseIP(hostB).To4() != nil)
	}
	_, port := p.split()
	_, otherPort := other.split()
	return p.protocol == other.protocol && port == otherPort && port != 0 && (covers(p, other) || covers(other, p))
}

func (p wantedPort) try(ctx context.Context) (err error) {
	var lc net.ListenConfig
	var open io.Closer
	if p.protocol == "udp" {
		open, err = lc.ListenPacket(ctx, p.protocol+p.family, p.address)
	} else {
		open, err = lc.Listen(ctx, p.protocol+p.family, p.address)
	}
	if err != nil {
		return err
	}
	return open.Close()
}

// Restart is like Check, for a node that runs with one configuration and is about to restart
// with another. It also counts it as an error if the API or the metrics move to a port that
// can't be opened, because they would be lost.
func Restart(ctx context.Context, running, next *config.Config) []config.Problem {
	optional := func(cfg *config.Config) []wantedPort {
		return slices.DeleteFunc(wantedPorts(cfg), func(p wantedPort) bool { return optionalPorts[p.setting] == "" })
	}
	problems, before := Check(ctx, next, true), optional(running)
	for _, port := range optional(next) {
		for i, p := range problems {
			if text, ok := strings.CutPrefix(p.Text, startsWithout); ok && strings.Contains(text, port.address) && !slices.Contains(before, port) {
				problems[i].Severity, problems[i].Text = config.SeverityError, text
			}
		}
	}
	return problems
}
