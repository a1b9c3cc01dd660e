package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/ossecxml"
)

// Wazuh's messages about <remote>. Operators search for them, so keep the wording.
const (
	invalidElement = "(1230): Invalid element in the configuration: '%s'."
	invalidValue   = "(1235): Invalid value for element '%s': %s."
	invalidAddress = "(1237): Invalid ip address: '%s'."
	ignoredValue   = "(9001): Ignored invalid value '%s' for '%s'."
)

// manyMessages is the queue size above which Wazuh warns about memory use.
const manyMessages = 262144

// remoteReader reads one section <remote>.
type remoteReader struct {
	*daemonReader
	line     RemotePort
	syslog   bool
	protocol *ossecxml.Element // the last <protocol>
	queue    *ossecxml.Element
	tlsFile  *ossecxml.Element // the last option that needs TLS
}

// remote reads a section <remote>. A section without a valid <connection> is an error.
// If an option is repeated, the last one wins.
func (d *daemonReader) remote(section *ossecxml.Element) {
	r := remoteReader{daemonReader: d, line: RemotePort{
		QueueSize: defaultQueueSize, Overtake: defaultOvertake,
		HigherVersions: d.config.Installed.AllowsHigherVersions(),
	}}
	if !r.connection(section) {
		return
	}
	for _, option := range section.Children {
		r.option(option)
	}
	r.protocols()
	r.tls()
	r.queueSize()
	remote := &d.config.Remote
	path := "remote.syslog"
	if r.syslog {
		r.line.Port = cmp.Or(r.line.Port, syslogPort)
		remote.Syslog = append(remote.Syslog, r.line)
	} else {
		r.line.Port = cmp.Or(r.line.Port, securePort)
		remote.Secure, path = &r.line, "remote.secure"
	}
	d.config.sources[path] = d.source(section.Line)
}

// connection reads <connection>, which says whether the section is for agents
// ("secure") or for syslog. It reports whether the value is valid.
func (r *remoteReader) connection(section *ossecxml.Element) bool {
	kind := section.Child("connection")
	if kind == nil {
		r.errorf(section.Line, "remote", "(1201): No remote connection configured.")
		return false
	}
	switch kind.Text {
	case "syslog":
		r.syslog = true
	case "secure":
		if r.config.Remote.Secure != nil {
			r.errorf(section.Line, "remote.connection", "(1244): Can't add more than one secure connection.")
			return false
		}
	default:
		r.refuse(kind, invalidValue, kind.Name, printable(kind.Text))
		return false
	}
	return true
}

func (r *remoteReader) refuse(option *ossecxml.Element, format string, args ...any) {
	r.errorf(option.Line, "remote."+printable(option.Name), format, args...)
}

func (r *remoteReader) ignore(option *ossecxml.Element, format string, args ...any) {
	r.warnf(option.Line, "remote."+printable(option.Name), format, args...)
}

func (r *remoteReader) option(option *ossecxml.Element) {
	text := option.Text
	switch option.Name {
	case "connection":
	case "port":
		r.port(option)
	case "protocol":
		r.protocol = option
	case "queue_size":
		r.queue = option
	case "tls_certificate":
		r.line.TLS.Certificate, r.tlsFile = text, option
	case "tls_key":
		r.line.TLS.Key, r.tlsFile = text, option
	case "tls_client_ca":
		r.line.TLS.ClientCA, r.tlsFile = text, option
		if text == "" {
			r.refuse(option, "<tls_client_ca> is empty; name a file, or remove the option to accept devices without a certificate.")
		}
	case "ipv6":
		lower := *option // Wazuh accepts this flag in any letter case
		lower.Text = strings.ToLower(text)
		r.flag(&lower, &r.line.IPv6)
	case "local_ip":
		address, err := netip.ParseAddr(text)
		if err != nil {
			r.refuse(option, invalidAddress, printable(text))
		}
		r.line.LocalIP = address
	case "allowed-ips", "denied-ips":
		r.peers(option)
	case "rids_closing_time":
		if seconds, err := parseConfTime(text); err != nil || seconds < 1 { // only checked: the option has no effect
			r.ignore(option, "(9004): Invalid value '%s' in 'rids_closing_time' option. Default value will be used.", printable(text))
		}
	case "connection_overtake_time":
		seconds, err := parseDigits(text)
		if err != nil || text == "" || seconds > 3600 {
			r.ignore(option, "Invalid value for element 'connection_overtake_time':'%s'. Setting to default value: '60'.", printable(text))
			return
		}
		r.line.Overtake = time.Duration(seconds) * time.Second
	case "agents":
		r.agents(option)
	default:
		hint := strings.Replace(didYouMean(option.Name, remoteOptions), "; did", " Did", 1)
		r.refuse(option, invalidElement+"%s", printable(option.Name), hint)
	}
}

func (r *remoteReader) port(option *ossecxml.Element) {
	number, err := parseDigits(option.Text)
	switch {
	case err != nil || option.Text == "":
		r.refuse(option, invalidValue, option.Name, printable(option.Text))
	case number < 1 || number > 65535:
		r.refuse(option, "(1205): Invalid port number: '%d'.", number)
	default:
		r.line.Port = int(number)
	}
}

func (r *remoteReader) flag(option *ossecxml.Element, to *bool) {
	switch option.Text {
	case "yes":
		*to = true
	case "no":
		*to = false
	default:
		r.ignore(option, ignoredValue, printable(option.Text), option.Name)
	}
}

func (r *remoteReader) agents(part *ossecxml.Element) {
	for _, option := range part.Children {
		if option.Name != "allow_higher_versions" {
			r.ignore(option, invalidElement, printable(option.Name))
			continue
		}
		r.flag(option, &r.line.HigherVersions)
	}
}

// peers adds a network to the list of allowed or denied syslog senders. There is only
// one such pair of lists: all <remote> sections add to it, even the one for agents.
func (r *remoteReader) peers(option *ossecxml.Element) {
	list := &r.config.Remote.Allowed
	if option.Name == "denied-ips" {
		list = &r.config.Remote.Denied
	}
	r.config.sources["remote."+option.Name] = r.source(option.Line)
	if option.Text == "any" {
		*list = append(*list, netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0))
		return
	}
	network, err := ParseNetwork(option.Text)
	if err != nil {
		r.refuse(option, invalidAddress, printable(option.Text))
		return
	}
	*list = append(*list, network)
}

// ParseNetwork reads an address, or a network as 10.0.0.0/8 or
// 10.0.0.0/255.0.0.0.
func ParseNetwork(text string) (netip.Prefix, error) {
	host, mask, ok := strings.Cut(text, "/")
	address, err := netip.ParseAddr(host)
	if err != nil || !ok {
		return netip.PrefixFrom(address, address.BitLen()), err
	}
	bits, err := strconv.Atoi(mask)
	if dotted, dottedErr := netip.ParseAddr(mask); dottedErr == nil && dotted.Is4() && address.Is4() {
		bits, err = maskBits(dotted)
	}
	if err != nil {
		return netip.Prefix{}, err
	}
	return address.Prefix(bits)
}

func maskBits(mask netip.Addr) (int, error) {
	for bits := range 33 {
		if p, err := netip.AddrFrom4([4]byte{255, 255, 255, 255}).Prefix(bits); err == nil && p.Addr() == mask {
			return bits, nil
		}
	}
	return 0, fmt.Errorf("%v is not a network mask", mask)
}

// protocols reads <protocol>. The default is TCP, and only the agents' port may use
// both TCP and UDP.
func (r *remoteReader) protocols() {
	r.line.TCP = r.protocol == nil
	if r.protocol == nil {
		return
	}
	for word := range strings.SplitSeq(r.protocol.Text, ",") {
		switch word = strings.TrimSpace(word); {
		case strings.EqualFold(word, "tcp"):
			r.line.TCP = true
		case strings.EqualFold(word, "udp"):
			r.line.UDP = true
		case strings.EqualFold(strings.TrimSpace(r.protocol.Text), "tls") && r.syslog:
			r.line.TCP, r.line.TLS.Enabled = true, true
		default:
			r.ignore(r.protocol, ignoredValue, printable(word), "protocol")
		}
	}
	switch {
	case !r.line.TCP && !r.line.UDP:
		r.ignore(r.protocol, "(9000): Error getting protocol. Default value (TCP) will be used.")
		r.line.TCP = true
	case r.line.TCP && r.line.UDP && r.syslog:
		r.ignore(r.protocol, "(9002): Only secure connection supports TCP and UDP at the same time. Default value (TCP) will be used.")
		r.line.UDP = false
	}
}

// tls applies the default TLS port, and rejects TLS options in a section that doesn't use
// TLS.
func (r *remoteReader) tls() {
	if r.line.TLS.Enabled {
		r.line.Port = cmp.Or(r.line.Port, syslogTLSPort)
	} else if r.tlsFile != nil {
		r.refuse(r.tlsFile, "<%s> needs <connection>syslog</connection> and <protocol>tls</protocol>.", r.tlsFile.Name)
	}
}

func (r *remoteReader) queueSize() {
	if r.queue == nil {
		return
	}
	number, err := parseDigits(r.queue.Text)
	switch {
	case r.syslog:
		r.refuse(r.queue, "Invalid option <queue_size> for Syslog remote connection.")
	case err != nil || number < 1:
		r.refuse(r.queue, "Invalid value for option '<queue_size>'")
	default:
		if number > manyMessages {
			r.ignore(r.queue, "Queue size is very high. The application may run out of memory.")
		}
		r.line.QueueSize = int(number)
	}
}

// remoteRelations checks the listener's settings for conflicts.
func (c *Config) remoteRelations() []Problem {
	if !c.Listens() || c.Cluster.Disabled || len(c.Remote.Syslog) == 0 || len(c.Remote.Allowed) > 0 {
		return nil
	}
	r, line := c.place(0, "remote.syslog")
	r.warnf(line, "remote.syslog", "(1501): IP or network must be present in syslog access list (allowed-ips). Syslog server disabled.")
	return r.problems
}
