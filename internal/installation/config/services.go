package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// Service is a job that a node does only if Wazuh's daemon for it isn't in charge
// (docs/daemons.md#services-that-follow-the-installation).
type Service int

// The services.
const (
	ExecService         Service = iota // runs active responses on the node's machine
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

// Auto is the default of each Service's setting: embedded, unless the daemon is running or
// is expected to start; see findDaemons. APIService also needs api.yaml.
const Auto = "auto"

var serviceTable = [serviceCount]struct{ key, daemon, work string }{
	ExecService:         {"execd", "wazuh-execd", "Active responses on this machine"},
	MailService:         {"mail", "wazuh-maild", "Alerts by mail"},
	IntegrationService:  {"integrations", "wazuh-integratord", "Alerts to programs and webhooks"},
	SyslogOutputService: {"syslog_output", "wazuh-csyslogd", "Alerts to syslog servers"},
	MonitorService:      {"monitor", "wazuh-monitord", "The daily work on old logs"},
	AgentlessService:    {"agentless", "wazuh-agentlessd", "Checks of devices without an agent"},
	UpgradeService:      {"upgrades", "wazuh-modulesd", "Upgrades of agents"},
	LocalLogService:     {"local_logs", "wazuh-logcollector", "The logs of this machine"},
	APIService:          {"api", "wazuh-apid", "The HTTP API and the page"},
}

// Setting returns the service's path in testudo.yaml, such as "services.mail".
func (s Service) Setting() string { return "services." + serviceTable[s].key }

// Daemon returns the name of Wazuh's daemon for the service.
func (s Service) Daemon() string { return serviceTable[s].daemon }

// ServiceOf returns the service that replaces the named daemon.
func ServiceOf(daemon string) (s Service, ok bool) {
	for s := range serviceCount {
		if s.Daemon() == daemon {
			return s, true
		}
	}
	return 0, false
}

// Runs reports whether the service is this node's job. Whether ossec.conf gives the
// service anything to do is a separate question.
func (c *Config) Runs(s Service) bool {
	choice := c.Testudo.Services.Choice[s]
	return choice == Embedded || choice == Auto && !c.leftToDaemon[s]
}

// AsClusterd returns the LoadOptions.AsClusterd with which c was loaded.
func (c *Config) AsClusterd() bool { return c.asClusterd }

// IsInstalled reports whether the home has the program of a service's daemon.
func (c *Config) IsInstalled(s Service) bool {
	info, err := os.Stat(filepath.Join(c.Home, "bin", s.Daemon()))
	return err == nil && info.Mode().IsRegular()
}

func (c *Config) hasAPIConf() bool {
	_, err := os.Lstat(filepath.Join(c.Home, APIConfPath))
	return err == nil
}

// findDaemons decides what Auto means for each service. An installed daemon is expected to
// start if something is going to run wazuh-control: systemd, or an operator who leaves one
// of the four main services to Wazuh. A running node keeps the work that it has taken.
func (c *Config) findDaemons(asClusterd bool, unit string) {
	c.asClusterd = asClusterd
	set, processes := &c.Testudo.Services, FindProcesses(c.Home)
	expected := processes.Unsettled || startsHome(unit, c.Home) ||
		slices.Contains([]string{set.AgentDB, set.Enrolment, set.Listener, set.Analysis}, External)
	for s := range serviceCount {
		c.leftToDaemon[s] = asClusterd || processes.IsRunning(s.Daemon()) || expected && c.IsInstalled(s) && !processes.node[s.Daemon()]
	}
	if !c.hasAPIConf() {
		c.leftToDaemon[APIService] = true
	}
}

func defaultChoices() (choices [serviceCount]string) {
	for s := range choices {
		choices[s] = Auto
	}
	return choices
}

// choiceFields returns the settings of all Services.
func choiceFields() []field {
	fields := make([]field, 0, serviceCount)
	for s := range serviceCount {
		fields = append(fields, field{
			path: s.Setting(), check: checkChoice, at: func(c *Config) any { return &c.Testudo.Services.Choice[s] },
			doc: fmt.Sprintf("%s: \"embedded\", \"external\" (%s) or \"auto\"\n"+
				"(external if that daemon runs, or wazuh-control is going to start it).", serviceTable[s].work, s.Daemon()),
		})
	}
	fields[APIService].doc += "\nWith \"auto\", the API also needs the file " + APIConfPath + "."
	return fields
}

func checkChoice(text string) error {
	if text != Auto && text != Embedded && text != External {
		return fmt.Errorf("%.64q is not %q, %q or %q", text, Auto, Embedded, External)
	}
	return nil
}
