package cli

import (
	"testudo/internal/api/access/audit"
)

// This file says which local commands are changes, and gives their records a title.

// change describes a command that can change something.
type change struct {
	audit.Change
	onlyWith []string // if set, the command only reads without one of these flags
}

func routine(title string, onlyWith ...string) change {
	return change{audit.Routine.Titled(title), onlyWith}
}

func access(title string, onlyWith ...string) change {
	return change{audit.Access.Titled(title), onlyWith}
}

func sensitive(title string) change { return change{Change: audit.Sensitive.Titled(title)} }

// changes and unrecorded together list each command that has --home. An unlisted command is
// recorded under its name.
var changes = map[string]change{
	"alerts gaps accept": routine("Accept gaps in alerts"),
	"alerts prune":       sensitive("Delete old alerts"),
	"alerts take":        routine("Take alerts"),
	"alerts release":     routine("Release alerts"),
	"alerts close":       routine("Close alerts"),
	"alerts reopen":      routine("Reopen alerts"),
	"alerts note":        routine("Comment on alerts"),
	"sources accept":     routine("Accept source"),
	"coverage accept":    routine("Accept missing events"),
	"coverage revoke":    routine("Revoke acceptance of missing events"),

	"block":        routine("Block address"),
	"unblock":      routine("Lift block"),
	"trust add":    routine("Trust address"),
	"trust remove": routine("Remove trusted address"),

	"agents add":     routine("Add agent"),
	"agents remove":  routine("Remove agents"),
	"agents import":  routine("Import agents"),
	"agents export":  sensitive("Export agents' keys"),
	"agents restart": routine("Restart agents"),
	"agents groups":  routine("Change groups of agent", "set", "add", "remove"),
	"groups add":     routine("Add group"),
	"groups set":     routine("Change ephemeral group"),
	"groups collect": routine("Change logs of group"),
	"groups remove":  routine("Remove groups"),

	"vulnerabilities accept": routine("Accept findings"),
	"vulnerabilities revoke": routine("Revoke acceptance"),
	"vulnerabilities import": routine("Import feeds"),
	"vulnerabilities update": routine("Update feeds"),
	"vulnerabilities remove": routine("Remove feeds"),

	"ruleset install": routine("Install shipped ruleset"),
	"ruleset import":  routine("Import Sigma rules"),
	"ruleset mitre":   routine("Install ATT&CK database"),
	"silences add":    routine("Add silence"),
	"silences expire": routine("Change expiry of silence"),
	"silences remove": routine("Remove silence"),
	"config set":      routine("Change settings"),
	"config unset":    routine("Change settings"),
	"config rollback": routine("Roll back files"),
	"files":           routine("Accept loss of files", "accept"),

	"destinations add slack":     routine("Add destination"),
	"destinations add teams":     routine("Add destination"),
	"destinations add discord":   routine("Add destination"),
	"destinations add pagerduty": routine("Add destination"),
	"destinations add mail":      routine("Add destination"),
	"destinations add webhook":   routine("Add destination"),
	"destinations add syslog":    routine("Add destination"),
	"destinations edit":          routine("Edit destination"),
	"destinations remove":        routine("Remove destination"),
	"destinations test":          routine("Test destination"),

	"reload":          routine("Reload settings"),
	"restart":         routine("Restart nodes"),
	"ctl restart":     routine("Restart nodes"),
	"stop":            routine("Stop node"),
	"readdress":       routine("Change addresses of node"),
	"firewall remove": routine("Unblock address"),
	"restore":         sensitive("Restore backup"),
	"db restore":      sensitive("Restore agent database"),

	"users add":      access("Add user"),
	"users remove":   access("Remove users"),
	"users roles":    access("Change roles of user", "set", "add", "remove"),
	"users claims":   access("Change roles of claim", "add", "remove"),
	"users password": access("Set password"),
	"api password":   access("Set password"),
	"tokens add":     access("Add API token"),
	"tokens remove":  access("Remove API token"),
	"senders add":    access("Add sender"),
	"senders remove": access("Remove sender"),

	"ctl drain":              routine("Drain node"),
	"ctl undrain":            routine("Undrain node"),
	"ctl rebalance":          routine("Rebalance agents"),
	"ctl invite":             access("Invite nodes"),
	"ctl invitations revoke": access("Revoke invitation"),
	"ctl forget":             access("Remove node"),
	"ctl migrate":            access("Migrate nodes to identities"),
	"ctl rotate key":         access("Rotate shared key"),
	"ctl rotate authority":   access("Rotate certificate authority"),
	"ctl masters add":        access("Add member of election"),
	"ctl masters remove":     access("Remove member of election"),
	"ctl masters transfer":   routine("Transfer master role"),
	"ctl masters disable":    access("End election on node"),
	"ctl masters promote":    sensitive("Promote node without majority"),
	"ctl masters restore":    sensitive("Restore backup"),
}

var unrecorded = []string{
	// These only read, or copy data.
	"status", "doctor", "logtest", "replay", "sources list", "firewall list", "senders list", "users list", "users show",
	"tokens list", "alerts list", "alerts top", "alerts count", "alerts show", "alerts follow",
	"alerts gaps list", "alerts verify", "alerts test", "alerts resend",
	"alerts inbox", "alerts history", "silences list", "trust list", "report",
	"coverage show", "coverage rules", "coverage accepted", "blocks", "destinations list",
	"agents list", "agents show", "agents setup", "agents data", "agents key", "groups list",
	"vulnerabilities summary", "vulnerabilities show", "vulnerabilities cves", "vulnerabilities agents", "vulnerabilities list",
	"vulnerabilities uncovered", "vulnerabilities accepted", "vulnerabilities feeds",
	"fleet packages", "fleet ports", "fleet systems", "fleet checks",
	"ruleset check", "ruleset test", "ruleset coverage", "config get", "config history", "config diff",
	"ctl nodes", "ctl agents", "ctl health", "ctl why", "ctl watch", "ctl identities", "ctl invitations list", "ctl masters status",
	"backup", "ctl masters backup", "db backup", "db list", "db check",
	// These run a server, or measure one.
	"node", "execd", "firewall serve", "bench events", "bench wazuh",
	// The node records their changes: requests to its API, joins, and changed files.
	"api call", "api token", "join", "init",
}
