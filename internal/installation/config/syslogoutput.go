package config

import (
	"fmt"
	"strings"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/credential"
)

// SyslogOutput is a <syslog_output> section (docs/reference/notifications.md#syslog).
type SyslogOutput struct {
	Server   string
	Port     int
	Protocol string // "udp", "tcp" or "tls"
	Framing  string // "line" or "octet-counting"; "" for UDP
	Header   string // "rfc3164" or "rfc5424"
	Format   string // "default", "cef", "splunk" or "json"
	MaxSize  int    // maximum length of a message in bytes, with its header
	UseFQDN  bool   // send the node's host name with its domain
	FromText bool   // read alerts.log, because alerts.json is off
	TLS      credential.TLS
	AlertFilter
}

var syslogOutOptions = strings.Fields(`agent_group ca_file certificate format framing group header key level location max_size port
	protocol rule_id server use_fqdn`)

// Limits of SyslogOutput.MaxSize.
const (
	minSyslogSize = 1024
	maxDatagram   = 65507
	// streamSize is the default for TCP and TLS. rsyslog takes 8,096 bytes by default, and
	// treats the rest of a longer message as a new one, whose text an agent could choose.
	streamSize    = 8000
	maxStreamSize = 1 << 20
)

func (d *daemonReader) syslogOutput(section *ossecxml.Element, files alertFiles) {
	r := d.destination(section, syslogOutOptions)
	out := SyslogOutput{
		Server: childText(section, "server"), Protocol: r.choice("protocol", "udp", "tcp", "tls"),
		Format: r.choice("format", "default", "cef", "splunk", "json"), UseFQDN: r.choice("use_fqdn", "no", "yes") == "yes",
		FromText: !files.json, AlertFilter: r.filter("location"),
	}
	r.syslogTransport(&out)
	if !IsHost(out.Server) {
		r.reject("server", "must be a host name or an IP address, not %.64q", out.Server)
	}
	if !files.json && (out.Format == "json" || out.AgentGroups != nil || !files.text) {
		r.reject("", needsJSON)
	}
	if list := &d.config.Notifications.Syslog; r.accept(len(*list)) {
		*list = append(*list, out)
	}
}

// DefaultSyslogPort returns the port of a <syslog_output> that names none.
func DefaultSyslogPort(protocol string) int {
	if protocol == "tls" {
		return 6514
	}
	return 514
}

// syslogTransport reads the options that depend on the protocol. The defaults for TLS are
// those of RFC 5425.
func (r *destinationReader) syslogTransport(out *SyslogOutput) {
	size, maxSize := streamSize, maxStreamSize
	headers, framings := []string{"rfc3164", "rfc5424"}, []string{"line", "octet-counting"}
	switch out.Protocol {
	case "udp":
		size, maxSize = maxDatagram, maxDatagram
	case "tls":
		headers, framings = []string{"rfc5424", "rfc3164"}, []string{"octet-counting", "line"}
	}
	out.Port = r.number("port", DefaultSyslogPort(out.Protocol), 1, 65535)
	out.MaxSize = r.number("max_size", size, minSyslogSize, maxSize)
	out.Header = r.choice("header", headers...)
	if out.Protocol != "udp" {
		out.Framing = r.choice("framing", framings...)
	} else if r.text("framing") != "" {
		r.reject("framing", "needs the <protocol> tcp or tls")
	}
	path := func(name string) string {
		text := r.text(name)
		if text != "" && out.Protocol != "tls" {
			r.reject(name, "needs the <protocol> tls")
		}
		return r.config.Abs(text)
	}
	out.TLS.Certificate, out.TLS.Key = path("certificate"), path("key")
	if file := path("ca_file"); file != "" {
		out.TLS.CAFiles = []string{file}
	}
	if (out.TLS.Certificate == "") != (out.TLS.Key == "") {
		r.reject("", "needs both <certificate> and <key>, or neither")
	}
}

func (out *SyslogOutput) explain() string {
	return fmt.Sprintf("%q port=%d format=%s protocol=%s max_size=%d%s", out.Server, out.Port, out.Format, out.Protocol, out.MaxSize, out.describe())
}
