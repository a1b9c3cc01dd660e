package destinationapi

import (
	"net"
	"strconv"

	"testudo/internal/analysis/notify/syslogout"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
)

const syslogSection = "syslog_output"

// The values of Spec.Protocol and Spec.Format. The first one is the default.
var (
	SyslogProtocols = []string{"udp", "tcp", "tls"}
	SyslogFormats   = []string{"default", "json", "cef", "splunk"}
)

// addSyslog writes a <syslog_output>.
func addSyslog(d *confedit.Draft, s Spec) (name string, err error) {
	out, err := s.syslogOutput()
	if err != nil {
		return "", err
	}
	d.Touch(syslogSection)
	cfg := d.Config()
	name = net.JoinHostPort(out.Server, strconv.Itoa(out.Port)) + " " + out.Format
	if present := withID(cfg, syslogout.NameOf(out)); present != nil {
		was := &cfg.Notifications.Syslog[present.index]
		differs := ""
		switch {
		case was.Protocol != out.Protocol:
			differs = "the protocol " + was.Protocol
		case !hasCA(caFileOf(was), s.CA):
			differs = "another certificate authority"
		}
		return name, checkSame(present, &s, differs)
	}

	options := []confedit.Option{
		{Name: "server", Value: out.Server},
		{Name: "port", Value: strconv.Itoa(out.Port)},
		{Name: "format", Value: out.Format},
	}
	if out.Protocol != SyslogProtocols[0] { // wazuh-csyslogd refuses the option
		options = append(options, confedit.Option{Name: "protocol", Value: out.Protocol})
	}
	if s.CA != "" {
		options = append(options, fileOption(d, "ca_file", TypeSyslog, "ca", s.CA))
	}
	return name, d.AddSection(syslogSection, append(options, s.filterOptions()...)...)
}

func caFileOf(out *config.SyslogOutput) string {
	if len(out.TLS.CAFiles) == 0 {
		return ""
	}
	return out.TLS.CAFiles[0]
}

// syslogOutput returns the address, the protocol and the format of o.
func (o *Options) syslogOutput() (out *config.SyslogOutput, err error) {
	out = &config.SyslogOutput{Server: o.Server}
	if out.Protocol, err = choice("protocol", o.Protocol, SyslogProtocols...); err != nil {
		return nil, err
	}
	if out.Format, err = choice("format", o.Format, SyslogFormats...); err != nil {
		return nil, err
	}
	if o.CA != "" && out.Protocol != "tls" {
		return nil, fieldError("ca", "needs the protocol tls")
	}
	out.Port = config.DefaultSyslogPort(out.Protocol)
	if host, port, err := net.SplitHostPort(o.Server); err == nil {
		out.Server = host
		out.Port, _ = strconv.Atoi(port) // checked below
	}
	if !config.IsHost(out.Server) || out.Port < 1 || out.Port > 65535 {
		return nil, fieldError("server", "must be HOST or HOST:PORT, not %.64q", o.Server)
	}
	return out, nil
}
