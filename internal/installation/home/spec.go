package home

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
)

// Spec holds the settings for a new installation. Empty fields get the defaults given
// here.
type Spec struct {
	Role      string // "master" or "worker"; required
	Name      string // name of the node; required
	Cluster   string // name of the cluster; default "wazuh"
	Key       string // 32 letters and digits; required on a worker, generated on a master, unless NoKey
	NoKey     bool   // a master generates no key, and so admits only nodes that join
	Master    string // address of the master; required on a worker
	Port      int    // port for cluster traffic; default 1516
	Bind      string // address on which a master listens; default "0.0.0.0"
	Retention config.RetentionSettings

	Metrics string // host:port that serves metrics, or "off"; empty for the default address
	Version string // the version that the node presents; default "auto"

	// Joins is set for a worker that gets an identity instead of a key, and follows the
	// master's settings. NoLogs keeps it from reading the logs that those name.
	Joins, NoLogs bool

	EnrolPort int    // enrolment port; 0 means 1515, and -1 disables enrolment
	EnrolBind string // address of the enrolment port; empty means all

	// EnrolPassword is the content of etc/authd.pass. Without it enrolment is open, and confirmed as
	// such, except on a node that joins.
	EnrolPassword config.Secret

	AgentPort int    // port that agents connect to; 0 means 1514, and -1 disables it
	AgentBind string // address of the ports for agents and syslog; empty means all

	SyslogFrom []netip.Prefix // networks that may send syslog; none means no syslog ports
	SyslogPort int            // port for syslog over UDP and TCP; default 514

	Logs []LocalLog // logs of this machine that the node reads

	// Ruleset selects the files of the shipped ruleset that the home gets, by their paths in it.
	// Nil selects all.
	Ruleset func(path string) bool

	APIPort int // port of the HTTP API, which listens on Bind; 0 means no API

	// Masters lists the master-eligible nodes, if the master is elected. The field Master
	// defaults to the first of them.
	Masters    []config.MasterEntry
	MastersKey config.Secret // content of etc/masters.key; empty means no such file
}

// ErrSpec is wrapped in the error for an invalid Spec.
var ErrSpec = errors.New("invalid settings for a new home")

// starterFile is a file that Init puts into a new installation.
type starterFile struct {
	path    string
	mode    fs.FileMode
	own     bool // true: owned by Account; false: owned by root, with Account's group
	content []byte
}

//go:embed starter
var starter embed.FS

// complete validates s and fills in the defaults. key is the generated cluster key, if
// any.
func (s Spec) complete() (full Spec, key string, err error) {
	role := config.Role(s.Role)
	if role == config.Worker && s.Master == "" && len(s.Masters) > 0 {
		if address, err := config.MasterAddress(s.Masters[0].Address, 1); err == nil { // only the host is needed, so any default port will do
			s.Master, _, _ = net.SplitHostPort(address)
		}
	}
	switch {
	case role != config.Master && role != config.Worker:
		return s, "", fmt.Errorf("%w: the role must be master or worker, not %q", ErrSpec, s.Role)
	case s.Name == "":
		return s, "", fmt.Errorf("%w: the node has no name", ErrSpec)
	case role == config.Worker && s.Key == "" && !s.Joins:
		return s, "", fmt.Errorf("%w: a worker needs the key of its master, which 'testudo ctl rotate key' creates if there is none; "+
			"or use 'testudo join', which needs no key", ErrSpec)
	case role == config.Worker && s.Master == "":
		return s, "", fmt.Errorf("%w: a worker needs the address of its master", ErrSpec)
	}
	if s.Key == "" && !s.Joins && !s.NoKey {
		if key, err = NewKey(); err != nil {
			return s, "", err
		}
		s.Key = key
	}
	if s.Cluster == "" {
		s.Cluster = "wazuh"
	}
	if s.Port == 0 {
		s.Port = 1516
	}
	if s.Bind == "" {
		s.Bind = "0.0.0.0"
	}
	if s.EnrolPort == 0 {
		s.EnrolPort = 1515
	}
	if s.AgentPort == 0 {
		s.AgentPort = 1514
	}
	if s.SyslogPort == 0 {
		s.SyslogPort = 514
	}
	if s.Master == "" {
		s.Master = s.ownAddress()
	}
	return s, key, nil
}

// Enrols reports whether agents enrol at the node.
func (s Spec) Enrols() bool { return s.EnrolPort > 0 }

// OpensEnrolment reports whether agents enrol without a password. A node that joins requires one
// until it has the master's settings.
func (s Spec) OpensEnrolment() bool { return s.Role != "" && s.EnrolPassword == "" && !s.Joins }

// EnrolAt returns the enrolment port to write into ossec.conf. The file needs a port
// number even if enrolment is disabled.
func (s Spec) EnrolAt() int {
	if s.EnrolPort == -1 {
		return 1515
	}
	return s.EnrolPort
}

// Listens reports whether agents connect to the node.
func (s Spec) Listens() bool { return s.AgentPort > 0 }

// AgentsUseIPv6 reports whether the ports for agents listen on an IPv6 address.
func (s Spec) AgentsUseIPv6() bool { return strings.Contains(s.AgentBind, ":") }

// SyslogUsesIPv6 reports whether the syslog ports must accept IPv6.
func (s Spec) SyslogUsesIPv6() bool {
	return s.AgentsUseIPv6() || slices.ContainsFunc(s.SyslogFrom, func(p netip.Prefix) bool { return p.Addr().Is6() })
}

// SyslogProtocols returns the protocols that get a syslog port.
func (s Spec) SyslogProtocols() []string {
	if len(s.SyslogFrom) == 0 {
		return nil
	}
	return []string{"udp", "tcp"}
}

// ownAddress returns the address to write into <nodes> in a master's ossec.conf. The
// master doesn't use that address, but validation rejects placeholders such as
// "0.0.0.0" there.
func (s Spec) ownAddress() string {
	addr, err := netip.ParseAddr(s.Bind)
	if err != nil || addr.IsUnspecified() || s.Bind == "127.0.1.1" {
		return "127.0.0.1"
	}
	return s.Bind
}

// files returns the files of a new installation, with ossec.conf last. An empty s.Role
// means that the installation already has an ossec.conf, so files doesn't generate one.
func (s Spec) files() ([]starterFile, error) {
	var conf []byte
	if s.Role != "" {
		var err error
		if conf, err = s.conf(); err != nil {
			return nil, err
		}
	}
	settings, err := s.settings()
	if err != nil {
		return nil, err
	}
	options, err := s.localOptions()
	if err != nil {
		return nil, err
	}
	files := []starterFile{
		{config.OptionsPath, 0o640, false, nil},
		{layout.LocalInternalOptions, 0o640, false, options},
		{"etc/shared/default/agent.conf", 0o660, true, nil},
		{layout.Keys, 0o640, true, []byte{}},
		{layout.Settings, 0o660, false, settings},
		{config.ConfPath, 0o660, false, conf},
	}
	if s.Role != "" { // add the examples only to a new installation; in an existing one they could hide the operator's rules
		files = slices.Insert(files, 0, examples()...)
	}
	for _, name := range RootcheckLists() {
		files = slices.Insert(files, len(files)-3, starterFile{path.Join(DefaultGroupDir, name), 0o660, true, nil})
	}
	if s.MastersKey != "" {
		files = slices.Insert(files, 0, starterFile{layout.MastersKey, 0o640, false, []byte(s.MastersKey.Reveal() + "\n")})
	}
	if overrides, err := s.overrides(); err != nil {
		return nil, err
	} else if s.Joins && overrides != nil {
		files = slices.Insert(files, 0, starterFile{layout.Overrides, 0o660, false, overrides})
	}
	if s.EnrolPassword != "" {
		files = slices.Insert(files, 0, starterFile{layout.EnrolPassword, 0o640, false, []byte(s.EnrolPassword.Reveal() + "\n")})
	}
	for i := range files {
		if files[i].content != nil || files[i].path == config.ConfPath {
			continue
		}
		if files[i].content, err = starter.ReadFile("starter/" + path.Base(files[i].path)); err != nil {
			return nil, fmt.Errorf("read starter file: %w", err)
		}
	}
	return files, nil
}

// localOptions returns the text of local_internal_options.conf.
func (s Spec) localOptions() ([]byte, error) {
	text, err := starter.ReadFile("starter/" + path.Base(layout.LocalInternalOptions))
	if err != nil {
		return nil, fmt.Errorf("read starter file: %w", err)
	}
	if s.OpensEnrolment() {
		text = append(text, config.OpenEnrolmentOption+"=1\n"...)
	}
	return text, nil
}

// conf renders ossec.conf. As a check, it parses the result, which must give no
// warnings and the same values as s.
func (s Spec) conf() ([]byte, error) {
	text, err := template.ParseFS(starter, "starter/ossec.conf.tmpl")
	if err != nil {
		return nil, fmt.Errorf("read template of ossec.conf: %w", err)
	}
	var b bytes.Buffer
	if err := text.Execute(&b, s); err != nil {
		return nil, fmt.Errorf("fill in template of ossec.conf: %w", err)
	}
	got, problems := config.CheckConf(config.ConfPath, bytes.NewReader(b.Bytes()))
	if s.Joins {
		got, problems = config.CheckJoinedConf(config.ConfPath, bytes.NewReader(b.Bytes()))
	}
	if len(problems) > 0 {
		p := problems[0]
		return nil, fmt.Errorf("%w: %s: %s", ErrSpec, p.Path, p.Text)
	}
	if got.Name != s.Cluster || got.NodeName != s.Name || string(got.Role) != s.Role || got.Key.Reveal() != s.Key ||
		got.Port != s.Port || got.BindAddr != s.Bind || !slices.Equal(got.Nodes, []string{s.Master}) {
		return nil, fmt.Errorf("%w: a name or an address has characters that ossec.conf can't store", ErrSpec)
	}
	return b.Bytes(), nil
}

func (s Spec) settings() ([]byte, error) {
	set := map[string]string{"version": wazuhversion.Auto, "mail.tls": config.Auto}
	if s.Version != "" && s.Version != wazuhversion.Auto {
		if _, err := wazuhversion.Parse(s.Version); err != nil {
			return nil, fmt.Errorf("%w: version: %w", ErrSpec, err)
		}
		set["version"] = s.Version
	}
	if s.Role != "" { // an existing installation keeps its way of counting
		set["correlation.event_time"] = "true"
	}
	switch s.Metrics {
	case "":
	case "off":
		set["metrics.address"] = `""`
	default:
		set["metrics.address"] = strconv.Quote(s.Metrics)
	}
	if s.EnrolBind != "" {
		set["enrolment.address"] = strconv.Quote(s.EnrolBind)
	}
	for _, limit := range s.Retention.Limits() {
		set[limit.Setting] = limit.Value
	}
	set[config.MastersSetting] = config.FormatMasters(s.Masters)
	text := []byte(config.Reference(set))
	settings, problems := config.CheckSettings(layout.Settings, text)
	if !config.HasErrors(problems) {
		problems = config.CheckMasters(settings.Masters, config.Cluster{NodeName: s.Name, Role: config.Role(s.Role), Port: s.Port})
	}
	if config.HasErrors(problems) {
		return nil, fmt.Errorf("%w: %s: %s", ErrSpec, problems[0].Path, problems[0].Text)
	}
	return text, nil
}
