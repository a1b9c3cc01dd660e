package health

import (
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Severity is the importance of a finding.
type Severity = status.Severity

// Severities of findings.
const (
	Note     = status.Note
	Warning  = status.Warning
	Critical = status.Critical
)

// Finding is one fact or problem in a report.
type Finding struct {
	Severity Severity     `json:"severity"`
	Text     string       `json:"text"` // one sentence
	Since    *time.Time   `json:"since,omitempty"`
	Code     errcode.Code `json:"error,omitempty"`     // the error number, see docs/reference/errors.md
	Waits    string       `json:"waits_for,omitempty"` // what has to happen next, such as "the next connection attempt"
	Remedy   string       `json:"remedy,omitempty"`    // what an operator can do

	Election bool `json:"election,omitempty"` // the finding comes from Election.Findings
	Version  bool `json:"version,omitempty"`  // the finding is about the node's version

	// These fields are set only in a master's findings about other nodes. Kind is set only
	// if that node is absent or rejected.
	Kind    Kind   `json:"kind,omitempty"`
	Node    string `json:"node,omitempty"`
	Address string `json:"address,omitempty"`

	// These fields come from a status.Declaration. Most notes lack them.
	Name      string   `json:"name,omitempty"`
	Title     string   `json:"title,omitempty"`
	CoveredBy []string `json:"covered_by,omitempty"`
	Shared    bool     `json:"shared,omitempty"`
	Planned   bool     `json:"planned,omitempty"`

	// Sudden means that a lost node has crashed or is cut off. If neither Sudden nor Planned is
	// set, the cause of the loss is unknown.
	Sudden bool `json:"sudden,omitempty"`
}

// Declared returns f with the name, title and severity of d.
func Declared(d status.Declaration, f Finding) Finding {
	f.Name = d.Name
	f.Title = d.Title
	f.Severity = d.Severity
	f.CoveredBy = d.CoveredBy
	f.Shared = d.Shared
	f.Planned = f.Planned || d.Planned
	return f
}

// FindingOf returns the finding for a condition, which may come from a peer.
func FindingOf(c status.Condition) Finding {
	return Finding{
		Severity:  max(c.Severity, Warning),
		Since:     optionalTime(c.Since),
		Text:      strings.TrimSuffix(logging.Printable(c.Detail), ".") + ".",
		Remedy:    sentence(logging.Printable(c.Remedy)),
		Name:      logging.Printable(c.Name),
		Title:     logging.Quote(c.Title),
		CoveredBy: c.CoveredBy,
		Shared:    c.Shared,
		Planned:   c.Planned,
	}
}

// Reworded returns a copy of the reports in which reword has replaced the text of each finding.
func Reworded(reports []Report, reword func(name, text string) string) []Report {
	reports = slices.Clone(reports)
	for i := range reports {
		findings := slices.Clone(reports[i].Findings)
		for j, f := range findings {
			findings[j].Text = reword(f.Name, f.Text)
		}
		reports[i].Findings = findings
	}
	return reports
}

// condition is the inverse of FindingOf.
func (f Finding) condition() status.Condition {
	c := status.Condition{
		Severity:  f.Severity,
		Detail:    strings.TrimPrefix(f.Text, onThisNode),
		Remedy:    f.Remedy,
		Name:      f.Name,
		Title:     f.Title,
		CoveredBy: f.CoveredBy,
		Shared:    f.Shared,
		Planned:   f.Planned,
	}
	if f.Since != nil {
		c.Since = *f.Since
	}
	return c
}

// after returns the finding about a lost node, marked by the way in which that node has left. A node
// that hasn't connected yet is probably starting too.
func (f Finding) after(p member.Parting) Finding {
	f.Planned = p == member.Announced || p == member.NeverMet
	f.Sudden = p == member.Unannounced
	return f
}

// The problems that a report finds by itself, without a condition on a node's board.
var (
	// NodeDown means that a known node isn't connected to the master, or doesn't answer it
	// (docs/troubleshooting.md#find-a-lost-node).
	NodeDown = status.Declaration{
		Name:      "node-down",
		Severity:  status.Warning,
		Title:     "The node is down or doesn't answer",
		CoveredBy: []string{"node-refused", "node-unreachable"},
	}
	// NodeRefused means that the master has refused a node in the last minute
	// (docs/troubleshooting.md#find-a-lost-node).
	NodeRefused = status.Declaration{
		Name:     "node-refused",
		Severity: status.Warning,
		Title:    "The master refuses the node",
	}
	// peerUnreadable means that a peer with another key or clock has tried to connect in the last
	// minute (docs/troubleshooting.md#find-a-lost-node).
	peerUnreadable = status.Declaration{
		Name:     "peer-undecryptable",
		Severity: status.Warning,
		Title:    "A peer can't join the cluster",
	}
	// NoMaster means that this node can't reach a master, or none is elected.
	NoMaster = status.Declaration{
		Name:      "no-master",
		Severity:  status.Critical,
		Title:     "The master is down or can't be reached",
		CoveredBy: []string{"node-revoked"},
	}
	// MasterMute means that the master can't write alerts, so the alerts about the cluster wait. One
	// worker raises it, and only as an alert: the other reports show the cause.
	MasterMute = status.Declaration{
		Name:     "master-raises-no-alerts",
		Severity: status.Critical,
		Title:    "The master can't raise alerts",
	}
	// leftOut means that this master-eligible node takes no part in the election (docs/failover.md).
	leftOut = status.Declaration{
		Name:      "member-left-out",
		Severity:  status.Warning,
		Title:     "The node takes no part in the election",
		CoveredBy: []string{"masters-node-problem", "disk-hung", "node-unreachable"},
	}
	// MemberUnwell means that a standby or witness answers, but has a problem, isn't ready or doesn't
	// vote yet (docs/reference/diagnosis.md#ctl-masters).
	MemberUnwell = status.Declaration{
		Name:      "member-not-ready",
		Severity:  status.Warning,
		Title:     "A member of the election isn't ready",
		CoveredBy: []string{"masters-node-problem", "member-left-out", "stores-failing", "not-ready", "node-unreachable"},
	}
	// FilesBehind means that a worker's files haven't matched the master's for 30 s (docs/files.md).
	FilesBehind = status.Declaration{
		Name:      "files-behind",
		Severity:  status.Warning,
		Title:     "The node's files are behind the master's",
		CoveredBy: []string{"files-left-out", "files-sync-failing", "files-not-applied", "keys-not-applied"},
	}
	// filesLeftOut means that some files are too large or unreadable, or the worker can't store
	// them (docs/files.md).
	filesLeftOut = status.Declaration{
		Name:      "files-left-out",
		Severity:  status.Warning,
		Title:     "Some files don't reach the node",
		CoveredBy: []string{"files-not-applied"},
	}
	// filesFailing means that the last synchronisation of a worker's files has failed.
	filesFailing = status.Declaration{
		Name:      "files-sync-failing",
		Severity:  status.Warning,
		Title:     "The synchronisation of files fails",
		CoveredBy: []string{"files-not-applied"},
	}
	// statesFailing means that the master can't store the states of a worker's agents.
	statesFailing = status.Declaration{
		Name:     "agent-states-failing",
		Severity: status.Warning,
		Title:    "Agents' states don't reach the master",
	}
	// groupsFailing means that a worker can't store the groups of agents.
	groupsFailing = status.Declaration{
		Name:      "agent-groups-failing",
		Severity:  status.Warning,
		Title:     "Agents' groups don't reach the node",
		CoveredBy: []string{"agent-database-unwritable"},
	}
	// keepAliveLate means that a connected worker has been silent for most of the permitted time.
	keepAliveLate = status.Declaration{
		Name:     "keep-alive-overdue",
		Severity: status.Warning,
		Title:    "The node's keep-alive is overdue",
	}
	// noEnrolment means that a worker gets no keys for new agents from its master.
	noEnrolment = status.Declaration{
		Name:      "enrolment-unavailable",
		Severity:  status.Warning,
		Title:     "Agents can't enrol",
		CoveredBy: []string{"no-master"},
		Shared:    true,
	}
	// versionMisfit means that the version which the node presents doesn't fit its installation or its
	// cluster (docs/reference/wazuh.md#the-version-that-a-node-presents).
	versionMisfit = status.Declaration{
		Name:     "version-misfit",
		Severity: status.Warning,
		Title:    "The node's version doesn't fit",
	}
)
