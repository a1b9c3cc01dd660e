package destinationapi

import (
	"cmp"
	"net"
	"strconv"
	"strings"

	"testudo/internal/analysis/notify/syslogout"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ossecxml"
)

// editSyslog changes the server, the protocol, the format and the certificate authority of a <syslog_output>.
func editSyslog(d *confedit.Draft, found *Destination, section *ossecxml.Element, u *Update) (name string, _ error) {
	cfg := d.Config()
	present := &cfg.Notifications.Syslog[found.index]
	server := present.Server // a default port follows the protocol
	if present.Port != config.DefaultSyslogPort(present.Protocol) {
		server = net.JoinHostPort(present.Server, strconv.Itoa(present.Port))
	}
	wanted := Options{
		Server: cmp.Or(u.Server, server), Protocol: cmp.Or(u.Protocol, present.Protocol), Format: cmp.Or(u.Format, present.Format), CA: u.CA,
	}
	out, err := wanted.syslogOutput()
	if err != nil {
		return "", err
	}
	name = found.Name
	if id := syslogout.NameOf(out); id != syslogout.NameOf(present) {
		if err := checkNewID(cfg, id, "server"); err != nil {
			return "", err
		}
		_, name, _ = strings.Cut(id, " ")
	}

	for _, o := range []struct{ option, was, now string }{
		{"server", present.Server, out.Server},
		{"port", strconv.Itoa(present.Port), strconv.Itoa(out.Port)},
		{"protocol", present.Protocol, out.Protocol},
		{"format", present.Format, out.Format},
	} {
		// Without <port>, another protocol would also change the port.
		if o.was == o.now && (o.option != "port" || present.Protocol == out.Protocol) {
			continue
		}
		if err := d.SetOption(section, o.option, o.now); err != nil {
			return "", err
		}
	}
	hasNewCA := u.CA != "" && !hasCA(caFileOf(present), u.CA)
	if hasNewCA || u.unsets("ca") || out.Protocol != "tls" {
		return name, replaceFile(d, section, "ca_file", TypeSyslog, "ca", u.CA)
	}
	return name, nil
}
