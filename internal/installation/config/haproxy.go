package config

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/lazyregexp"
)

// HAProxySetting is the path of the section <haproxy_helper>.
const HAProxySetting = "cluster." + haproxySection

const haproxySection = "haproxy_helper"

// HAProxy is the section <haproxy_helper> of <cluster> (docs/reference/haproxy.md#settings).
type HAProxy struct {
	Disabled          bool
	Address, Protocol string // these, Port, User and Password belong to the Data Plane API
	Port              int
	User              string
	Password          Secret
	Backend, Resolver string
	Certificate       string // path of the CA certificates that verify the API
	ClientCertificate string
	ClientKey         string
	ClientPassword    Secret // decrypts ClientKey
	Excluded          []string
	Frequency         int // seconds between two checks of HAProxy
	ChunkSize         int // number of agents that are asked to reconnect at once
	ChunkPause        int // seconds between two chunks
	StabilityTime     int // seconds that agents get to settle after they have been moved
	Tolerance         float64
	RemoveAfter       int // minutes after which the server of a lost node is removed

	// AgentPort is the TCP port for agents in <remote>; 0 if this node has none.
	AgentPort int
}

// haproxyOption describes one option of the section.
type haproxyOption struct {
	name      string
	at        any // points to the value
	low, high int // allowed range, for an integer option
}

func (h *HAProxy) options() []haproxyOption {
	const most = 10_000_000 // even in minutes, this fits a time.Duration
	return []haproxyOption{
		{name: "haproxy_disabled", at: &h.Disabled}, {name: "haproxy_address", at: &h.Address},
		{name: "haproxy_user", at: &h.User}, {name: "haproxy_password", at: &h.Password},
		{"haproxy_port", &h.Port, 1024, 65535}, {name: "haproxy_protocol", at: &h.Protocol},
		{name: "haproxy_backend", at: &h.Backend}, {name: "haproxy_resolver", at: &h.Resolver},
		{name: "haproxy_cert", at: &h.Certificate}, {name: "client_cert", at: &h.ClientCertificate},
		{name: "client_cert_key", at: &h.ClientKey}, {name: "client_cert_password", at: &h.ClientPassword},
		{name: "excluded_nodes", at: &h.Excluded}, {"frequency", &h.Frequency, 10, most},
		{"agent_chunk_size", &h.ChunkSize, 100, most}, {"agent_reconnection_time", &h.ChunkPause, 0, most},
		{"agent_reconnection_stability_time", &h.StabilityTime, 10, most}, {name: "imbalance_tolerance", at: &h.Tolerance},
		{"remove_disconnected_node_after", &h.RemoveAfter, 0, most},
	}
}

// DefaultHAProxy returns the default settings of <haproxy_helper>.
func DefaultHAProxy() *HAProxy {
	return &HAProxy{
		Port: 5555, Protocol: "http", Backend: "wazuh_reporting",
		Frequency: 60, ChunkSize: 300, ChunkPause: 5, StabilityTime: 60, Tolerance: 0.1, RemoveAfter: 240,
	}
}

// Enabled reports whether a master manages HAProxy. h may be nil.
func (h *HAProxy) Enabled() bool { return h != nil && !h.Disabled }

// Missing returns the required options that the section lacks.
func (h *HAProxy) Missing() (names []string) {
	for i, value := range []string{h.Address, h.User, h.Password.Reveal()} {
		if value == "" {
			names = append(names, []string{"<haproxy_address>", "<haproxy_user>", "<haproxy_password>"}[i])
		}
	}
	return names
}

// Masked returns a copy of h whose passwords are "***". h may be nil.
func (h *HAProxy) Masked() *HAProxy {
	if h == nil {
		return nil
	}
	c := *h
	c.Password, c.ClientPassword = Secret(h.Password.String()), Secret(h.ClientPassword.String())
	return &c
}

var haproxyName = lazyregexp.New(`^[A-Za-z0-9_.:-]+$`)

// IsHAProxyName reports whether name is valid for a section or a server of HAProxy. It
// rejects a name that consists only of dots, because in a URL of the Data Plane API
// "servers/.." would address the whole backend.
func IsHAProxyName(name string) bool {
	return haproxyName.MatchString(name) && strings.Trim(name, ".") != ""
}

// readHAProxy reads the last <haproxy_helper> of a <cluster> section, and the port for agents.
func (r *report) readHAProxy(c *Config, cluster *ossecxml.Element, roots []*ossecxml.Element) {
	var section *ossecxml.Element
	for _, e := range cluster.Children {
		if e.Name == haproxySection && len(e.Children) > 0 {
			section = e
		}
	}
	if section == nil {
		return
	}
	h := DefaultHAProxy()
	h.AgentPort, c.Cluster.HAProxy = agentPort(roots), h
	c.sources[HAProxySetting] = r.source(section.Line)
	options := h.options()
	names := make([]string, len(options))
	for i, o := range options {
		names[i] = o.name
	}
	for _, e := range section.Children {
		path, i := HAProxySetting+"."+e.Name, slices.Index(names, e.Name)
		if i < 0 {
			r.unknownOption(e, path, names)
		} else if e.Text != "" || len(e.Children) > 0 {
			c.sources[path] = r.source(e.Line)
			if want := options[i].set(e); want != "" {
				r.add(SeverityError, errcode.ClusterConfig, e.Line, path, "Invalid value for "+e.Name+". It must be "+want+".")
			}
		}
	}
	if h.Protocol == "https" && h.Certificate == "" {
		r.add(SeverityError, errcode.ProxyConfig, section.Line, HAProxySetting, "HAProxy certificate file required in the haproxy_cert parameter")
	}
	if h.Enabled() && h.Protocol == "http" && h.Certificate+h.ClientCertificate+h.ClientKey+h.ClientPassword.Reveal() != "" {
		r.warnf(section.Line, HAProxySetting, "HTTPS related parameters have been set but will be ignored since HTTP is defined as protocol.")
	}
}

// set stores the value of e. If the value is invalid, set returns a description of the
// valid values. It never quotes the value, which may be a misplaced password.
func (o haproxyOption) set(e *ossecxml.Element) (want string) {
	if _, isList := o.at.(*[]string); len(e.Children) > 0 && !isList {
		return "a plain text"
	}
	switch at := o.at.(type) {
	case *bool:
		if e.Text != "yes" && e.Text != "no" {
			return "yes or no"
		}
		*at = e.Text == "yes"
	case *int:
		n, err := strconv.Atoi(strings.TrimSpace(e.Text))
		if err != nil || n < o.low || n > o.high {
			return fmt.Sprintf("a whole number from %d to %d", o.low, o.high)
		}
		*at = n
	case *float64:
		n, err := strconv.ParseFloat(strings.TrimSpace(e.Text), 64)
		if err != nil || math.IsNaN(n) || n <= 0 || n > 1 {
			return "a number above 0 and at most 1"
		}
		*at = n
	case *Secret:
		*at = Secret(e.Text)
	case *[]string:
		names := e.Text
		for _, node := range e.Children {
			names += "," + node.Text
		}
		*at = strings.Fields(strings.ReplaceAll(names, ",", " "))
	case *string:
		switch {
		case o.name == "haproxy_protocol" && e.Text != "http" && e.Text != "https":
			return "http or https"
		case o.name == "haproxy_address" && !plausibleHost(strings.Trim(e.Text, "[]")):
			return "an IP address or a host name"
		case (o.name == "haproxy_backend" || o.name == "haproxy_resolver") && !IsHAProxyName(e.Text):
			return "a name of letters, digits and -_.:"
		}
		*at = e.Text
	}
	return ""
}

// agentPort returns the TCP port for agents, or 0. It reads <remote> itself, because
// Config.Remote is empty if an external daemon listens.
func agentPort(roots []*ossecxml.Element) int {
	quiet := daemonReader{report: &report{}, config: Default("")}
	for _, root := range roots {
		for _, section := range root.Children {
			if root.Name == confRoot && section.Name == "remote" {
				quiet.remote(section)
			}
		}
	}
	if line := quiet.config.Remote.Secure; line != nil && line.TCP {
		return line.Port
	}
	return 0
}

// members returns the section as Wazuh shows it, with the passwords in plain text.
func (h *HAProxy) members() (list []jsonMember) {
	for _, o := range h.options() {
		value := o.at
		switch at := o.at.(type) {
		case *Secret:
			value = orNull(at.Reveal())
		case *string:
			if value = orNull(*at); value == nil && at == &h.Certificate {
				value = true
			}
		case *float64:
			if *at == 1 {
				value = json.RawMessage("1.0")
			}
		case *[]string:
			value = *at
			if len(*at) == 1 {
				value = (*at)[0]
			}
		}
		if value != nil || !slices.Contains(h.Missing(), "<"+o.name+">") {
			list = append(list, jsonMember{o.name, value})
		}
	}
	return list
}

func orNull(text string) any {
	if text == "" {
		return nil
	}
	return text
}

func (h *HAProxy) explain(add func(path, value string)) {
	if h == nil {
		return
	}
	for _, o := range h.options() {
		value := show(o.at)
		switch at := o.at.(type) {
		case *bool:
			value = map[bool]string{true: "yes", false: "no"}[*at]
		case *Secret:
			value = at.String()
		case *[]string:
			value = quoteAll(*at)
		}
		add(HAProxySetting+"."+o.name, value)
	}
}
