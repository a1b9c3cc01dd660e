package setupcmd

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node/preflight"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/setup"
	"testudo/internal/platform/terminal"
)

// madeHome renders a home that has been created or completed.
type madeHome struct {
	*setup.Home
	votes bool // the node has joined as master-eligible
}

// summary returns the output of "testudo init": at most 20 lines, plus the list of files if
// verbose is set.
func (m madeHome) summary(verbose bool) string {
	title := fmt.Sprintf("Home of %s %s: %s", ctl.ConfiguredRole(m.Config), m.Config.Cluster.NodeName, m.Config.Home)
	remarks := strings.TrimSpace(mastersSummary(m.Config) + " " + m.retention())
	facts := lines(title, m.files(verbose)) + m.ports() + lines(m.localLogs(), remarks)
	paragraphs := []string{facts, m.secrets(), m.next()}
	paragraphs = slices.DeleteFunc(paragraphs, func(text string) bool { return text == "" })
	return strings.Join(paragraphs, "\n")
}

// unattendedSummary returns the output of "testudo init --unattended".
func (m madeHome) unattendedSummary() string {
	cluster := &m.Config.Cluster
	title := fmt.Sprintf("Created %s for %s %s.", m.Config.Home, cluster.Role, cluster.NodeName)
	if cluster.Key != "" {
		title += " The cluster's key is in its " + config.ConfPath + "."
	}
	var passwords string
	if m.PasswordsFile != "" {
		passwords = "The passwords of the API's users are in " + m.PasswordsFile + "."
	}
	return lines(title, m.enrolment(), m.localLogs(), passwords)
}

// ports returns the lines about the node's ports.
func (m madeHome) ports() string {
	var agents, api string
	if port := m.Config.Remote.Secure; port != nil {
		agents = fmt.Sprintf("Agents connect to port %d.", port.Port)
	}
	if url := apiURL(m.Config); url != "" {
		api = fmt.Sprintf("The API and the web UI listen on %s: %s", m.Config.API.Address(), url)
	}
	return lines(agents, m.enrolment(), api, m.otherPorts())
}

// lines joins the non-empty texts, one per line.
func lines(texts ...string) string {
	var b strings.Builder
	for _, text := range texts {
		if text != "" {
			b.WriteString(text + "\n")
		}
	}
	return b.String()
}

// files returns the list of created and kept files if verbose is set. Otherwise it
// summarises the files added to an existing home, and returns "" for a new home.
func (m madeHome) files(verbose bool) string {
	const maxNames = 5
	switch {
	case verbose:
		return m.fileList()
	case m.IsNew:
		return ""
	case len(m.Created) == 0:
		return "Nothing was missing."
	}
	return "Added " + terminal.ListFirst(m.Created, maxNames) + "."
}

// fileList returns a line for each created or kept file, and one for the whole shipped ruleset.
func (m madeHome) fileList() string {
	var list []string
	shipped := 0
	for _, name := range m.Created {
		if strings.HasPrefix(name, "ruleset/") && !strings.HasSuffix(name, "/") {
			shipped++
		} else {
			list = append(list, "  made  "+name)
		}
	}
	if shipped > 0 {
		list = append(list, fmt.Sprintf("  made  %d files of decoders, rules and their tests in ruleset/", shipped))
	}
	for _, name := range m.Kept {
		list = append(list, "  kept  "+name)
	}
	return strings.Join(list, "\n")
}

// enrolment returns the summary text that says who can enrol, and at which address.
func (m madeHome) enrolment() string {
	auth := &m.Config.Auth
	address := m.Config.EnrolmentAddress()
	switch {
	case !m.Config.Enrols() || !auth.RemoteEnrollment:
		return ""
	case m.Config.IsEnrolmentOpen():
		return "Enrolment is open to everyone who reaches " + address + ". " +
			"To require a password, run 'testudo config set enrolment.password'."
	case m.EnrolPassword != "" && m.Config.Cluster.Role == config.Worker:
		return fmt.Sprintf("Agents enrol at %s with a new password in %s; copy the master's file there to use the same one.",
			address, layout.EnrolPassword)
	case m.EnrolPassword != "":
		return fmt.Sprintf("Agents enrol at %s with the password in %s: %s",
			address, layout.EnrolPassword, m.EnrolPassword.Reveal())
	case auth.UsePassword:
		return fmt.Sprintf("Agents enrol at %s with the password in %s.", address, layout.EnrolPassword)
	}
	return fmt.Sprintf("Agents enrol at %s with a client certificate.", address)
}

// otherPorts returns the summary text about the cluster, syslog and metrics ports.
func (m madeHome) otherPorts() string {
	var ports []string
	if c := &m.Config.Cluster; c.Role == config.Master || m.votes || ctl.IsEligible(m.Config) {
		address := strconv.Itoa(c.Port)
		if !net.ParseIP(c.BindAddr).IsUnspecified() { // omit a wildcard address: "0.0.0.0" would hide that IPv6 works too
			address = net.JoinHostPort(c.BindAddr, address)
		}
		ports = append(ports, address+" for workers")
	}
	for i := range m.Config.Remote.Syslog {
		port := &m.Config.Remote.Syslog[i]
		protocol := "TCP"
		if port.UDP {
			protocol = "UDP"
		}
		ports = append(ports, strings.TrimPrefix(port.Address(), ":")+" for syslog over "+protocol)
	}
	if address := m.Config.Testudo.Metrics.Address; address != "" {
		ports = append(ports, address+" for metrics")
	}
	if len(ports) == 0 {
		return ""
	}
	return "Other open ports: " + strings.Join(ports, ", ") + "."
}

// localLogs lists the logs that a new node will read, and the first problem with reading
// them.
func (m madeHome) localLogs() string {
	names := make([]string, len(m.Logs))
	for i, log := range m.Logs {
		names[i] = log.Location
		if log == home.Journal {
			names[i] = "the journal"
		}
	}
	var text string
	if len(names) > 0 {
		text = "The node reads " + strings.Join(names, ", ") + ". "
		if problems := preflight.LocalLogs(m.Config, false); len(problems) > 0 {
			text = "WARNING: the node can't read all logs yet. " + problems[0].Text + " "
		}
	}
	if m.LacksLogins {
		text += "This machine has no journal and no syslog file, so its logins raise no alerts (docs/get-logs-in.md)."
	}
	return strings.TrimSpace(text)
}

// retention returns the line that says when a new node deletes alerts.
func (m madeHome) retention() string {
	limits := m.Config.Testudo.Retention.Limits()
	switch {
	case !m.IsNew:
		return ""
	case limits == nil:
		return "Alerts are kept until the disk is full. " +
			"To limit them, run 'testudo config set " + config.MaxSizeSetting + " 70%'."
	}
	return "The oldest alerts are deleted beyond " + config.JoinLimits(limits) + "."
}

// secrets returns the summary text with the newly generated secrets. Scripts parse its
// indented lines, so keep their format.
func (m madeHome) secrets() string {
	var b strings.Builder
	if len(m.Users) > 0 {
		b.WriteString("Users of the API and their passwords, shown only once ('testudo users password USER' sets another):\n")
	}
	for _, c := range m.Users {
		fmt.Fprintf(&b, "  %-9s  %s\n", c.User, c.Password)
	}
	if m.Key != "" {
		fmt.Fprintf(&b, "New key of cluster %s, shown only once (it is stored in etc/ossec.conf); "+
			"give it to the other nodes with --key-file:\n  %s\n", m.Config.Cluster.Name, m.Key)
	}
	if m.Fingerprint != "" {
		fmt.Fprintf(&b, "SHA-256 fingerprint of the new certificate for agents, etc/sslmanager.cert:\n  %s\n", m.Fingerprint)
	}
	return b.String()
}

// homeArgument returns " --home DIR", or "" if dir is the default home.
func homeArgument(dir string) string {
	if command.IsImplied(dir) {
		return ""
	}
	return " --home " + command.QuoteArg(dir)
}

// next returns the commands to run next.
func (m madeHome) next() string {
	flag := homeArgument(m.Config.Home)
	invite := ""
	if m.Config.Cluster.Role == config.Master && !ctl.IsEligible(m.Config) {
		invite = "  testudo ctl invite" + flag + "       # print a token with which another node joins"
	}
	second := "  testudo doctor" + flag + "           # check it"
	if m.Config.Remote.Secure != nil && m.enrolment() != "" {
		second = "  testudo agents setup" + flag + "     # show how to connect an agent"
	}
	start := "  testudo node" + flag + " --daemon    # start the node"
	follow := "  tail -F " + command.QuoteArg(filepath.Join(m.Config.Home, layout.AlertsLog))
	return lines("Next:", start, second, invite, follow)
}

// mastersSummary returns the line of init's output about the election, or "".
func mastersSummary(cfg *config.Config) string {
	if _, listed := cfg.OwnMasterEntry(); !listed {
		return ""
	}
	path := filepath.Join(cfg.Home, layout.MastersKey)
	if _, err := os.Lstat(path); err != nil {
		return fmt.Sprintf("Before this node starts, copy %s from the first master to %s.", layout.MastersKey, path)
	}
	if cfg.Cluster.Role != config.Master {
		return "This node joins the other master-eligible nodes when it starts."
	}
	return "This node founds the cluster once a majority of --masters runs; " +
		"if that cluster exists, it joins, and the cluster's passwords apply. " +
		"Create the others with --role worker, the same --masters, and --masters-key-file with a copy of " + layout.MastersKey + "."
}
