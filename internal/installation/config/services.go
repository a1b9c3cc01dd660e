package config

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"testudo/internal/installation/layout"
)

// Service is a job that either the node or one of Wazuh's daemons does
// (docs/reference/wazuh.md#services-that-follow-the-installation).
type Service int

// The services. The first four are the main ones; see IsMain.
const (
	AgentDBService      Service = iota // keeps the agent database, and builds the groups' shared files
	EnrolmentService                   // gives agents their keys
	ListenerService                    // accepts agents and syslog
	AnalysisService                    // turns events into alerts
	ExecService                        // runs active responses on the node's machine
	MailService                        // sends alerts by mail
	IntegrationService                 // passes alerts to programs and webhooks
	SyslogOutputService                // sends alerts to syslog servers
	MonitorService                     // compresses, signs and deletes old logs
	AgentlessService                   // checks devices that have no agent
	APIService                         // serves the HTTP API
	UpgradeService                     // upgrades agents
	LocalLogService                    // reads the logs of the node's machine
	serviceCount
)

// Auto is the default setting of all services except the main ones. The node then runs the
// service itself, unless Wazuh's daemon is running or is expected to start; see
// findDaemons. APIService also needs api.yaml.
const Auto = "auto"

// serviceRow describes one Service.
type serviceRow struct {
	key    string // the service's key in the section "services" of testudo.yaml
	daemon string // the Wazuh daemon that does the same work
	work   string // describes the service at the start of a message

	// The other fields are optional.
	isMain          bool   // the setting is Embedded (the default) or External, never Auto
	network, socket string // the daemon's socket, which reveals a daemon that has no pid file
	doc             string // replaces the standard description of the setting
}

var serviceTable = [serviceCount]serviceRow{
	AgentDBService: {
		key: "agentdb", daemon: databaseDaemon, work: "The agent database", isMain: true, network: "unix", socket: layout.DatabaseSocket,
		doc: "The agent database: \"embedded\" (this node) or \"external\" (the installation's wazuh-db, " +
			"which must run). If the node is started as wazuh-clusterd, the default is external.",
	},
	EnrolmentService: {
		key: "enrolment", daemon: enrolmentDaemon, work: "Enrolment", isMain: true, network: "unix", socket: layout.EnrolSocket,
		doc: "Agent enrolment: \"embedded\" (this node, if ossec.conf has an enabled section <auth>) " +
			"or \"external\" (the installation's wazuh-authd). If the node is started as wazuh-clusterd, the default is external.",
	},
	ListenerService: {
		key: "listener", daemon: listenerDaemon, work: "Connections of agents", isMain: true, network: "unix", socket: layout.ListenerSocket,
		doc: "The agents' port: \"embedded\" (this node, if ossec.conf has a section <remote>) or " +
			"\"external\" (the installation's wazuh-remoted). If the node is started as wazuh-clusterd, the default is external.",
	},
	AnalysisService: {
		key: "analysis", daemon: analysisDaemon, work: "The analysis of events", isMain: true, network: "unixgram", socket: layout.EventSocket,
		doc: "Event analysis and alerts: \"embedded\" (this node) or \"external\" (the installation's " +
			"wazuh-analysisd). If the node is started as wazuh-clusterd, the default is external.",
	},
	ExecService:         {key: "execd", daemon: "wazuh-execd", work: "Active responses on this machine", network: "unixgram", socket: layout.ExecSocket},
	MailService:         {key: "mail", daemon: "wazuh-maild", work: "Alerts by mail"},
	IntegrationService:  {key: "integrations", daemon: "wazuh-integratord", work: "Alerts to programs and webhooks"},
	SyslogOutputService: {key: "syslog_output", daemon: "wazuh-csyslogd", work: "Alerts to syslog servers"},
	MonitorService:      {key: "monitor", daemon: "wazuh-monitord", work: "The daily work on old logs"},
	AgentlessService:    {key: "agentless", daemon: "wazuh-agentlessd", work: "Checks of devices without an agent"},
	APIService:          {key: "api", daemon: "wazuh-apid", work: "The HTTP API and the web UI"},
	UpgradeService:      {key: "upgrades", daemon: modulesDaemon, work: "Upgrades of agents"},
	LocalLogService:     {key: "local_logs", daemon: "wazuh-logcollector", work: "The logs of this machine"},
}

// Services returns all services.
func Services() []Service {
	all := make([]Service, serviceCount)
	for s := range serviceCount {
		all[s] = s
	}
	return all
}

// MainServices returns the agent database, enrolment, the listener and the analysis.
func MainServices() []Service {
	return slices.DeleteFunc(Services(), func(s Service) bool { return !s.IsMain() })
}

// ServiceOf returns the service that replaces the named daemon.
func ServiceOf(daemon string) (s Service, ok bool) {
	for s := range serviceCount {
		if s.Daemon() == daemon {
			return s, true
		}
	}
	return 0, false
}

// Setting returns the service's path in testudo.yaml, such as "services.mail".
func (s Service) Setting() string { return "services." + serviceTable[s].key }

// Daemon returns the name of Wazuh's daemon for the service.
func (s Service) Daemon() string { return serviceTable[s].daemon }

// IsMain reports whether the service is embedded by default, instead of following the
// installation with Auto.
func (s Service) IsMain() bool { return serviceTable[s].isMain }

// Socket returns the socket that reveals a running daemon, relative to the home. Both results
// are empty if only a pid file reveals it.
func (s Service) Socket() (network, path string) {
	return serviceTable[s].network, serviceTable[s].socket
}

// Runs reports whether the node provides the service itself. It doesn't check whether
// ossec.conf gives the service anything to do.
func (c *Config) Runs(s Service) bool {
	choice := c.Testudo.Services.Choice[s]
	return choice == Embedded || choice == Auto && !c.leftToDaemon[s]
}

// WithExternal returns a shallow copy of c in which a service is external. The copy still has
// the service's sections of ossec.conf.
func (c *Config) WithExternal(s Service) *Config {
	changed := *c
	changed.yielded[s] = cmp.Or(c.yielded[s], c.Testudo.Services.Choice[s])
	changed.Testudo.Services.Choice[s] = External
	if c.Indexer.inventoryImplied && !changed.handlesInventory() {
		changed.Indexer.Inventory = false
	}
	return &changed
}

// ReloadOptions returns the options with which Load rereads the files of c. A main service
// that is external in c stays external, unless testudo.yaml says otherwise.
func (c *Config) ReloadOptions() LoadOptions {
	return LoadOptions{Home: c.Home, ConfFile: c.ConfFile, External: slices.DeleteFunc(MainServices(), c.Runs), AsClusterd: c.asClusterd}
}

// IsInstalled reports whether the executable of a service's daemon exists in the home's bin
// directory.
func (c *Config) IsInstalled(s Service) bool {
	info, err := os.Stat(filepath.Join(c.Home, "bin", s.Daemon()))
	return err == nil && info.Mode().IsRegular()
}

func (c *Config) hasAPIConf() bool {
	if content, isGiven := c.files[APIConfPath]; isGiven {
		return content != nil
	}
	_, err := os.Lstat(filepath.Join(c.Home, APIConfPath))
	return err == nil
}

// findDaemons decides for each service whether Auto means External. It does if the daemon
// is running, or is installed and expected to start. Daemons are expected to start if
// systemd runs wazuh-control, or if a main service is external, so that the operator must
// run it. A service that a running node already provides isn't left to an expected daemon.
func (c *Config) findDaemons(asClusterd bool, unit string) {
	c.asClusterd = asClusterd
	processes := FindProcesses(c.Home)
	expected := processes.Unsettled || startsHome(unit, c.Home) ||
		slices.ContainsFunc(MainServices(), func(s Service) bool { return !c.Runs(s) })
	for s := range serviceCount {
		c.leftToDaemon[s] = asClusterd || processes.IsRunning(s.Daemon()) || expected && c.IsInstalled(s) && !processes.node[s.Daemon()]
	}
	if c.hadAPIConf = c.hasAPIConf(); !c.hadAPIConf {
		c.leftToDaemon[APIService] = true
	}
}

func defaultChoices() (choices [serviceCount]string) {
	for s := range serviceCount {
		choices[s] = Auto
		if s.IsMain() {
			choices[s] = Embedded
		}
	}
	return choices
}

// serviceFields returns the settings in the section "services" of testudo.yaml.
func serviceFields() []field {
	fields := make([]field, 0, serviceCount)
	for s := range serviceCount {
		f := field{path: s.Setting(), check: oneOf(Auto, Embedded, External), at: func(c *Config) any { return &c.Testudo.Services.Choice[s] }}
		f.doc = cmp.Or(serviceTable[s].doc, fmt.Sprintf("%s: \"embedded\", \"external\" (%s) or \"auto\" "+
			"(external if that daemon runs, or wazuh-control is going to start it).", serviceTable[s].work, s.Daemon()))
		if s.IsMain() {
			f.check = oneOf(Embedded, External)
		}
		fields = append(fields, f)
	}
	fields[APIService].doc += " With \"auto\", the API also needs the file " + APIConfPath + "."
	return slices.Insert(fields, len(MainServices()), field{
		path: "services.socket_taken", check: oneOf(Reclaim, StepAside), at: func(c *Config) any { return &c.Testudo.Services.SocketTaken },
		doc: "What the node does when another process takes the socket of an embedded service: " +
			"\"reclaim\" (take it back) or \"step_aside\" (leave the service to that process until the node restarts).",
		see: "docs/reference/wazuh.md#another-process-takes-a-socket",
	})
}
