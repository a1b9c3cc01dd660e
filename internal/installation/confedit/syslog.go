package confedit

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/distinct"
)

// This file has the keys syslog.*. In ossec.conf, each protocol has a <remote> section of its own, and the
// allowed networks of all sections count together.

const (
	syslogSection = "remote"
	syslogSetting = "remote.syslog"
	networks      = "allowed-ips"
	protocol      = "protocol"
	port          = "port"
	impliedPort   = "514" // that of a section without <port>
	overTLS       = "tls" // its section has a port of its own
)

var defaultProtocols = []string{"udp", "tcp"}

func defaultPort() string { return strconv.Itoa(config.NewSyslogPort()) }

// syslogOption is the place of an option in all sections for syslog.
type syslogOption string

func syslogSections(d *Draft) []*ossecxml.Element {
	return slices.DeleteFunc(d.Sections(syslogSection), func(e *ossecxml.Element) bool { return lastValue(e, "connection") != "syslog" })
}

func lastValue(section *ossecxml.Element, name string) string {
	if option := section.Child(name); option != nil {
		return strings.TrimSpace(option.Text)
	}
	return ""
}

func protocolOf(section *ossecxml.Element) string {
	return cmp.Or(strings.ToLower(lastValue(section, protocol)), "tcp")
}

func (o syslogOption) get(d *Draft) (values []string, isSet bool) {
	for _, section := range syslogSections(d) {
		found := Values(section, string(o))
		switch {
		case o == protocol:
			found = []string{protocolOf(section)}
		case o == port && protocolOf(section) == overTLS:
			continue
		case o == port:
			found = []string{cmp.Or(lastValue(section, port), impliedPort)}
		}
		for _, value := range found {
			values = distinct.Append(values, value)
		}
	}
	return values, values != nil
}

func (o syslogOption) set(d *Draft, values []string) error {
	if o == protocol {
		if err := setProtocols(d, values); err != nil {
			return err
		}
		return checkPortApplies(d)
	}
	if err := checkPortApplies(d); err != nil {
		return err
	}
	if ports, _ := syslogOption(port).get(d); o == port && len(ports) > 1 {
		return errors.New("the node has the syslog ports " + strings.Join(ports, " and ") + "; change them in " + config.ConfPath)
	}
	if len(syslogSections(d)) == 0 {
		if err := addSyslog(d, defaultProtocols); err != nil {
			return err
		}
	}
	for _, section := range slices.Backward(syslogSections(d)) {
		if o == port && protocolOf(section) == overTLS {
			continue
		}
		if err := d.SetOption(section, string(o), values...); err != nil {
			return err
		}
		if err := listenOnIPv6(d, section, values); err != nil {
			return err
		}
	}
	return removeUnusedSyslog(d)
}

// checkPortApplies refuses a change that sets a port which no section would take.
func checkPortApplies(d *Draft) error {
	protocols, _ := syslogOption(protocol).get(d)
	if slices.Contains(d.given, "syslog.port") && slices.Equal(protocols, []string{overTLS}) {
		return errors.New("TLS doesn't use syslog.port; add udp or tcp to syslog.protocol first, " +
			"or write <port> into the section for TLS in " + config.ConfPath)
	}
	return nil
}

func (o syslogOption) unset(d *Draft) error {
	switch _, isSet := o.get(d); {
	case !isSet:
		return nil
	case o == protocol:
		return setProtocols(d, defaultProtocols)
	case o == port:
		return o.set(d, []string{defaultPort()})
	}
	for _, section := range slices.Backward(syslogSections(d)) { // a port without networks would raise a warning
		var err error
		if slices.ContainsFunc(section.Children, isHandWritten) {
			err = d.SetOption(section, networks)
		} else {
			err = d.RemoveSection(section)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isHandWritten reports whether an option of a syslog section is one that only an operator writes.
func isHandWritten(option *ossecxml.Element) bool {
	return !slices.Contains([]string{"connection", protocol, port, networks, "local_ip", "ipv6"}, option.Name)
}

// listenOnIPv6 lets a port on all addresses accept IPv6, if one of the networks needs that.
func listenOnIPv6(d *Draft, section *ossecxml.Element, values []string) error {
	isIPv6 := func(network string) bool { return strings.Contains(network, ":") }
	if !slices.ContainsFunc(values, isIPv6) || section.Child("local_ip") != nil {
		return nil
	}
	return d.SetOption(section, "ipv6", "yes")
}

func setProtocols(d *Draft, wanted []string) error {
	if len(wanted) == 0 {
		return errors.New("name at least one protocol; to close the port, unset syslog.networks")
	}
	present, _ := syslogOption(protocol).get(d)
	missing := slices.DeleteFunc(slices.Clone(wanted), func(p string) bool { return slices.Contains(present, p) })
	allowed, _ := syslogOption(networks).get(d)
	if err := addSyslog(d, missing); err != nil {
		return err
	}
	for _, section := range slices.Backward(syslogSections(d)) {
		if slices.Contains(wanted, protocolOf(section)) {
			continue
		}
		if i := slices.IndexFunc(section.Children, isHandWritten); i >= 0 {
			return fmt.Errorf("the section of %s has <%.32s>, which would be lost; edit %s", protocolOf(section), section.Children[i].Name, config.ConfPath)
		}
		if err := d.RemoveSection(section); err != nil {
			return err
		}
	}
	if left, _ := syslogOption(networks).get(d); len(left) < len(allowed) {
		return syslogOption(networks).set(d, allowed)
	}
	return removeUnusedSyslog(d)
}

// addSyslog adds a section for each protocol. It listens where another syslog port does, or else the
// agents' port.
func addSyslog(d *Draft, protocols []string) error {
	var shared []Option
	if models := append(syslogSections(d), d.Sections(syslogSection)...); len(models) > 0 {
		for _, name := range []string{"local_ip", "ipv6"} {
			if value := lastValue(models[0], name); value != "" {
				shared = append(shared, Option{name, value})
			}
		}
	}
	allowed, _ := syslogOption(networks).get(d)
	for _, network := range allowed {
		shared = append(shared, Option{networks, network})
	}
	ports, _ := syslogOption(port).get(d)
	ports = append(ports, defaultPort())

	for i, name := range protocols {
		if slices.Index(protocols, name) < i {
			continue
		}
		options := []Option{{"connection", "syslog"}, {protocol, name}}
		if name != overTLS {
			options = append(options, Option{port, ports[0]})
		}
		if err := d.AddSection(syslogSection, append(options, shared...)...); err != nil {
			return err
		}
	}
	return nil
}

// removeUnusedSyslog removes the sections if they allow no network, and have only default values.
func removeUnusedSyslog(d *Draft) error {
	sections := syslogSections(d)
	protocols, _ := syslogOption(protocol).get(d)
	if !slices.Equal(slices.Sorted(slices.Values(protocols)), slices.Sorted(slices.Values(defaultProtocols))) {
		return nil
	}
	hasEffect := func(option *ossecxml.Element) bool {
		isOtherPort := option.Name == port && strings.TrimSpace(option.Text) != defaultPort()
		return isOtherPort || option.Name == networks || isHandWritten(option)
	}
	for _, section := range sections {
		if slices.ContainsFunc(section.Children, hasEffect) {
			return nil
		}
	}
	for _, section := range slices.Backward(sections) {
		if err := d.RemoveSection(section); err != nil {
			return err
		}
	}
	return nil
}
