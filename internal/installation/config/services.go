package config

import (
	"fmt"
	"os"
	"path/filepath"
)

// Service is a job that a node does only if Wazuh's daemon for it isn't in charge
// (docs/daemons.md#services-that-follow-the-installation). Unlike the database or the
// listener, these daemons hold no port or lock that would reveal them, so the default
// depends on whether their program is installed.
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

// Auto is the default of each Service's setting: embedded, unless the daemon's program
// is in the bin directory or the node was started as wazuh-clusterd. APIService also
// needs api.yaml, so that an upgrade opens no port.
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

// findDaemons decides what Auto means for each service.
func (c *Config) findDaemons(asClusterd bool) {
	c.asClusterd = asClusterd
	for s := range serviceCount {
		info, err := os.Stat(filepath.Join(c.Home, "bin", s.Daemon()))
		c.leftToDaemon[s] = asClusterd || err == nil && info.Mode().IsRegular()
	}
	if _, err := os.Lstat(filepath.Join(c.Home, APIConfPath)); err != nil {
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
				"(external if that program is in bin/ or the node is started as wazuh-clusterd).", serviceTable[s].work, s.Daemon()),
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
