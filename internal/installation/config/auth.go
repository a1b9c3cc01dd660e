package config

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ossecxml"
)

// Auth holds the enrolment settings: the section <auth> of ossec.conf and the internal
// options auth.* (docs/reference/settings.md#auth-enrolment). They are ignored if an
// external daemon handles enrolment; see Enrols.
type Auth struct {
	Present          bool // the <auth> section exists; without it, the node enrols no agents
	Disabled         bool
	Port             int  // 1 to 65535
	RemoteEnrollment bool // if false, agents can be enrolled only through the local socket
	IPv6             bool // the port also accepts IPv6
	UseSourceIP      bool // if an agent doesn't state its address, register the one it connects from
	Purge            bool // delete a removed agent's line from client.keys instead of marking it
	UsePassword      bool // require the password in etc/authd.pass
	OpenConfirmed    bool // auth.open_enrolment: agents without a credential may choose groups and replace agents
	Ciphers          string
	AgentCA          string // path of the CA that signs agent certificates; if empty, agents need none
	VerifyHost       bool   // an agent's certificate must match its address
	Certificate      string // path of the node's certificate; absolute or relative to the installation
	CertificateKey   string // path of the certificate's private key
	AutoNegotiate    bool   // also accept TLS versions older than 1.2
	HigherVersions   bool   // agents may be newer than their manager
	Force            AuthForce
	KeyRequest       AuthKeyRequest
	Timeout          time.Duration // auth.timeout_seconds: time that an agent has to send its request
	TimeoutMicros    int           // auth.timeout_microseconds: added to Timeout
}

// AuthForce is <force>: the conditions under which a new agent may replace one with the
// same name or address (docs/enrolment.md#reuse-a-name-or-address).
type AuthForce struct {
	Enabled             bool
	KeyMismatch         bool
	DisconnectedEnabled bool
	Disconnected        time.Duration
	AfterRegistration   time.Duration
}

// AuthKeyRequest holds the <key_request> section. The node shows these settings when
// asked for its configuration, but does not act on them.
type AuthKeyRequest struct {
	Present   bool
	Enabled   bool
	ExecPath  string
	Socket    string
	Timeout   int // seconds
	Threads   int
	QueueSize int
}

// ReadTime returns how long an agent may take to send its request.
func (a *Auth) ReadTime() time.Duration {
	return a.Timeout + time.Duration(a.TimeoutMicros)*time.Microsecond
}

// DefaultCiphers is the default of <ciphers>.
const DefaultCiphers = "HIGH:!ADH:!EXP:!MD5:!RC4:!3DES:!CAMELLIA:@STRENGTH"

func defaultAuth() Auth {
	return Auth{
		Port: 1515, RemoteEnrollment: true, Ciphers: DefaultCiphers,
		Certificate: layout.EnrolCertificate, CertificateKey: layout.EnrolPrivateKey,
		Force: AuthForce{
			Enabled: true, KeyMismatch: true, DisconnectedEnabled: true, Disconnected: time.Hour, AfterRegistration: time.Hour,
		},
		KeyRequest: AuthKeyRequest{Enabled: true, Timeout: 60, Threads: 1, QueueSize: 1024},
		Timeout:    time.Second,
	}
}

// Enrols reports whether this node enrols agents itself. If so, it listens
// on the local enrolment socket and, unless RemoteEnrollment is off, on the enrolment
// port.
func (c *Config) Enrols() bool { return c.CanEnrol() && !c.Auth.Disabled }

// CanEnrol is like Enrols, but ignores <disabled>, which can change while the node runs.
func (c *Config) CanEnrol() bool { return c.Runs(EnrolmentService) && c.Auth.Present }

// EnrolmentAddress returns the host and port at which agents enrol. An empty host means all
// IPv4 and IPv6 addresses.
func (c *Config) EnrolmentAddress() string {
	host := c.Testudo.Enrolment.Address
	if host == "" && !c.Auth.IPv6 {
		host = "0.0.0.0"
	}
	return net.JoinHostPort(host, strconv.Itoa(c.Auth.Port))
}

// OpenEnrolmentOption confirms that agents may enrol without a credential. It is an internal option
// because Wazuh and earlier releases ignore those that they don't know.
const OpenEnrolmentOption = "auth.open_enrolment"

// IsEnrolmentOpen reports whether the node's port gives a key to anyone who reaches it.
func (c *Config) IsEnrolmentOpen() bool {
	return c.Enrols() && c.Auth.RemoteEnrollment && !c.Auth.UsePassword && c.Auth.AgentCA == ""
}

// IsEnrolmentExposed reports whether enrolment is open, and other machines can reach its port.
func (c *Config) IsEnrolmentExposed() bool {
	return c.IsEnrolmentOpen() && !net.ParseIP(c.Testudo.Enrolment.Address).IsLoopback()
}

// authFields returns the options of <auth>.
func authFields() []field {
	return []field{
		{path: "auth.disabled", at: func(c *Config) any { return &c.Auth.Disabled }},
		{path: "auth.port", min: 1, max: 65535, at: func(c *Config) any { return &c.Auth.Port }},
		{path: "auth.ipv6", at: func(c *Config) any { return &c.Auth.IPv6 }},
		{path: "auth.remote_enrollment", at: func(c *Config) any { return &c.Auth.RemoteEnrollment }},
		{path: "auth.use_source_ip", at: func(c *Config) any { return &c.Auth.UseSourceIP }},
		{path: "auth.purge", at: func(c *Config) any { return &c.Auth.Purge }},
		{path: "auth.use_password", at: func(c *Config) any { return &c.Auth.UsePassword }},
		{path: "auth.ciphers", check: notEmpty, at: func(c *Config) any { return &c.Auth.Ciphers }},
		{path: "auth.ssl_agent_ca", check: anyText, at: func(c *Config) any { return &c.Auth.AgentCA }},
		{path: "auth.ssl_verify_host", at: func(c *Config) any { return &c.Auth.VerifyHost }},
		{path: "auth.ssl_manager_cert", check: notEmpty, at: func(c *Config) any { return &c.Auth.Certificate }},
		{path: "auth.ssl_manager_key", check: notEmpty, at: func(c *Config) any { return &c.Auth.CertificateKey }},
		{path: "auth.ssl_auto_negotiate", at: func(c *Config) any { return &c.Auth.AutoNegotiate }},
		{path: "auth.force.enabled", at: func(c *Config) any { return &c.Auth.Force.Enabled }},
		{path: "auth.force.key_mismatch", at: func(c *Config) any { return &c.Auth.Force.KeyMismatch }},
		{path: disconnectedEnabled, at: func(c *Config) any { return &c.Auth.Force.DisconnectedEnabled }},
		{path: disconnectedTime, max: 100 * year, at: func(c *Config) any { return &c.Auth.Force.Disconnected }},
		{path: "auth.force.after_registration_time", max: 100 * year, at: func(c *Config) any { return &c.Auth.Force.AfterRegistration }},
		{path: "auth.agents.allow_higher_versions", at: func(c *Config) any { return &c.Auth.HigherVersions }},
	}
}

const (
	disconnectedTime    = "auth.force.disconnected_time"
	disconnectedEnabled = disconnectedTime + ".enabled"
	keyRequest          = "auth.key_request"
)

// keyRequestFields returns the options of <key_request>.
func keyRequestFields() []field {
	return []field{
		{path: keyRequest + ".enabled", at: func(c *Config) any { return &c.Auth.KeyRequest.Enabled }},
		{path: keyRequest + ".exec_path", check: anyText, at: func(c *Config) any { return &c.Auth.KeyRequest.ExecPath }},
		{path: keyRequest + ".socket", check: anyText, at: func(c *Config) any { return &c.Auth.KeyRequest.Socket }},
		{path: keyRequest + ".timeout", min: 1, max: 3600, at: func(c *Config) any { return &c.Auth.KeyRequest.Timeout }},
		{path: keyRequest + ".threads", min: 1, max: 32, at: func(c *Config) any { return &c.Auth.KeyRequest.Threads }},
		{path: keyRequest + ".queue_size", min: 1, max: 220000, at: func(c *Config) any { return &c.Auth.KeyRequest.QueueSize }},
	}
}

// authOptionFields returns the internal options of enrolment.
func authOptionFields() []field {
	return []field{
		{path: readSeconds, max: hour, at: func(c *Config) any { return &c.Auth.Timeout },
			doc: "Timeout for an enrolment request, in seconds."},
		{path: readMicroseconds, max: 999999, at: func(c *Config) any { return &c.Auth.TimeoutMicros },
			doc: "Microseconds that are added to auth.timeout_seconds. They can't both be 0."},
		{path: OpenEnrolmentOption, max: 1, at: func(c *Config) any { return &c.Auth.OpenConfirmed },
			doc: "Confirms open enrolment. 'testudo config set enrolment.open true' sets it."},
	}
}

const (
	readSeconds      = "auth.timeout_seconds"
	readMicroseconds = "auth.timeout_microseconds"
)

// auth reads a section <auth>. A later section overrides an earlier one; see resetAuth.
func (d *daemonReader) auth(section *ossecxml.Element) {
	auth := &d.config.Auth
	d.resetAuth(section)
	auth.Present = true
	at := tableOf(append(authFields(), keyRequestFields()...))
	for _, option := range section.Children {
		path := "auth." + option.Name
		switch option.Name {
		case "force":
			d.force(option, at)
		case "agents":
			d.part(option, path, at)
		case "key_request":
			auth.KeyRequest.Present = true
			d.part(option, path, at)
			if auth.KeyRequest.Enabled {
				d.warnf(option.Line, path, "this node doesn't request keys of unknown agents from other programs; the section has no effect")
			}
		case "force_insert", "force_time":
			d.oldForce = append(d.oldForce, option)
		case "limit_maxagents":
			d.warnf(option.Line, path, "is deprecated and has no effect: the number of agents has no limit")
		case "ipv6": // the only yes/no option whose value Wazuh reads case-insensitively
			d.set(at[path], strings.ToLower(option.Text), option.Line)
		case "ssl_agent_ca":
			if option.Text == "" && auth.AgentCA != "" {
				d.warnf(option.Line, path, "is empty and is ignored; to stop requiring client certificates, remove the earlier <ssl_agent_ca>")
				continue
			}
			d.setOption(option, path, at)
		default:
			d.setOption(option, path, at)
		}
	}
	d.authDone()
}

// resetAuthOptions lists the options that a later <auth> returns to their defaults, as in Wazuh.
// Wazuh also resets those that restrict who may enrol, which would open enrolment by accident.
var resetAuthOptions = []string{"port", "purge", "ssl_manager_cert", "ssl_manager_key", "ssl_auto_negotiate"}

// LaterAuthResets reports whether an option of <auth>, such as "port", counts only in the last section.
func LaterAuthResets(option string) bool { return slices.Contains(resetAuthOptions, option) }

// resetAuth resets some options at the start of each <auth> section; see resetAuthOptions. It warns
// about each value from an earlier section that is lost.
func (d *daemonReader) resetAuth(section *ossecxml.Element) {
	d.newForce, d.oldForce = false, nil
	defaults := Default("")
	for _, f := range authFields() {
		isLost := LaterAuthResets(strings.TrimPrefix(f.path, "auth.")) && show(f.at(d.config)) != show(f.at(defaults))
		if isLost {
			_, line := d.config.place(0, f.path)
			d.warnf(line, f.path, "is ignored, because the section <auth> on line %d starts from the defaults again; join the two sections", section.Line)
			delete(d.config.sources, f.path)
		}
	}
	auth, standard := &d.config.Auth, &defaults.Auth
	auth.Port = standard.Port
	auth.Purge = standard.Purge
	auth.Certificate = standard.Certificate
	auth.CertificateKey = standard.CertificateKey
	auth.AutoNegotiate = standard.AutoNegotiate
}

// part reads the options in a child element of <auth>.
func (d *daemonReader) part(part *ossecxml.Element, path string, at map[string]*field) {
	for _, option := range part.Children {
		d.setOption(option, path+"."+option.Name, at)
	}
}

func (d *daemonReader) setOption(option *ossecxml.Element, path string, at map[string]*field) {
	if f := at[path]; f != nil {
		d.set(f, option.Text, option.Line)
		return
	}
	d.unknownOption(option, path, namesBelow(parentOf(path), at))
}

// force reads <force>. Its child <disconnected_time> has an attribute "enabled" that
// switches that condition on or off.
func (d *daemonReader) force(part *ossecxml.Element, at map[string]*field) {
	d.newForce = true
	for _, option := range part.Children {
		if option.Name == "disconnected_time" {
			enabled, ok := option.Attr("enabled")
			if !ok {
				d.errorf(option.Line, disconnectedTime, "needs an attribute: enabled=\"yes\" or enabled=\"no\"")
				continue
			}
			d.set(at[disconnectedEnabled], enabled, option.Line)
		}
		d.setOption(option, "auth.force."+option.Name, at)
	}
}

// authDone applies the deprecated <force_insert> and <force_time>, unless the section
// has <force>.
func (d *daemonReader) authDone() {
	at := tableOf(authFields())
	for _, option := range d.oldForce {
		path := "auth." + option.Name
		if d.newForce {
			d.warnf(option.Line, path, "is deprecated and has no effect together with <force>")
			continue
		}
		if option.Name == "force_insert" {
			d.warnf(option.Line, path, "is deprecated; write <force><enabled> instead")
			d.set(at["auth.force.enabled"], option.Text, option.Line)
			continue
		}
		d.warnf(option.Line, path, "is deprecated; write <force><disconnected_time> instead")
		if d.set(at[disconnectedTime], option.Text, option.Line) {
			force := &d.config.Auth.Force
			force.DisconnectedEnabled = force.Disconnected > 0
			d.config.sources[disconnectedEnabled] = d.config.sources[disconnectedTime]
		}
	}
}

// authRelations checks the enrolment settings for conflicts.
func (c *Config) authRelations() []Problem {
	if !c.Enrols() || c.Cluster.Disabled {
		return nil
	}
	var problems []Problem
	a := &c.Auth
	if a.ReadTime() <= 0 {
		r, line := c.place(0, readMicroseconds, readSeconds)
		r.errorf(line, readSeconds, "is 0, and so is "+readMicroseconds+": agents would have no time for their request")
		problems = append(problems, r.problems...)
	}
	if a.VerifyHost && a.AgentCA == "" {
		r, line := c.place(0, "auth.ssl_verify_host")
		r.warnf(line, "auth.ssl_verify_host", "has no effect without <ssl_agent_ca>: agents aren't asked for a certificate")
		problems = append(problems, r.problems...)
	}
	if a.RemoteEnrollment && a.Port == c.Cluster.Port && c.Cluster.Role == Master {
		r, line := c.place(0, "auth.port", "cluster.port")
		r.errorf(line, "auth.port", "%d is also the port of the cluster", a.Port)
		problems = append(problems, r.problems...)
	}
	return problems
}

// notEmpty rejects an empty text.
func notEmpty(text string) error {
	if text == "" {
		return errors.New("is empty")
	}
	return nil
}

func anyText(string) error { return nil }
