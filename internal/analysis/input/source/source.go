// Package source counts a node's log lines by their source: a syslog device, an HTTP sender, a file,
// a channel or a module (docs/reference/inputs.md#sources-of-logs). It also defines the list of a cluster's sources,
// which package sourcewatch builds.
package source

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
)

// Kind says how a source's lines arrive.
type Kind string

// The kinds.
const (
	Device  Kind = "device"  // at a syslog port, or in a node's file
	HTTP    Kind = "http"    // at the HTTP input
	File    Kind = "file"    // from a file of an agent or a node
	Channel Kind = "channel" // from a channel of Windows, the journal, or the log of macOS
	Module  Kind = "module"  // from a command, a cloud module or any other program
)

// maxName bounds each text of a Source, in bytes.
const maxName = 200

// Source identifies a source in the whole cluster.
type Source struct {
	Kind      Kind   `json:"kind"`
	Name      string `json:"name"`
	Address   string `json:"address,omitempty"` // the address or file of a Device; the sender, if an HTTP source is a part of it
	Log       string `json:"log,omitempty"`     // of an HTTP source; see event.Event.ShippedLog
	AgentID   string `json:"agent_id"`          // "000" without an agent
	AgentName string `json:"agent_name,omitempty"`
	LocalTo   string `json:"local_to,omitempty"` // the node, if the source is on a node's machine
}

// Key returns the id by which operators name the source.
func (s Source) Key() string {
	parts := []string{string(s.Kind), s.Name, s.Address, s.AgentID, s.AgentName, s.LocalTo}
	if s.Log != "" {
		parts = append(parts, s.Log)
	}
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:8])
}

// HasAgent reports whether an agent sends the source's lines.
func (s Source) HasAgent() bool { return s.AgentID != event.NodeID }

// Agent returns the agent whose readers may see the source. s must be valid.
func (s Source) Agent() agent.ID {
	id, _ := agent.ParseID(s.AgentID)
	return id
}

// IsValid reports whether a Table can have produced s.
func (s Source) IsValid() bool {
	_, err := agent.ParseID(s.AgentID)
	return err == nil && max(len(s.Kind), len(s.Name), len(s.Address), len(s.Log), len(s.AgentID), len(s.AgentName)) <= maxName
}

// Place returns the source's agent, node, address or sender.
func (s Source) Place() string { return s.AgentName + s.LocalTo + s.Address }

// Title returns a text such as "gate1 (192.0.2.7)" or "/var/log/app.log on web-01".
func (s Source) Title() string {
	switch {
	case s.Kind == HTTP:
		return s.shippedTitle()
	case s.Kind != Device:
		return s.Name + " on " + s.Place()
	case s.Name != s.Address:
		return s.Name + " (" + s.Address + ")"
	}
	return s.Name
}

func (s Source) shippedTitle() string {
	title := s.Name + " (HTTP)"
	if s.Address != "" && s.Address != s.Name {
		title = s.Name + " (HTTP from " + s.Address + ")"
	}
	if s.Log == "" {
		return title
	}
	return s.Log + " on " + title
}

// Fold stands for one log on all hosts: a path or a channel on all agents, or a log behind one HTTP sender.
type Fold struct {
	Sender string // "" for agents
	Log    string
}

// Fold returns the source's fold, if it has one.
func (s Source) Fold() (_ Fold, isFolded bool) {
	switch {
	case s.HasAgent():
		return Fold{Log: s.Name}, true
	case s.Kind == HTTP && s.Address != "":
		return Fold{Sender: s.Address, Log: s.Log}, true
	}
	return Fold{}, false
}

var (
	// changingPart matches the parts of a path that differ between the files of one log.
	changingPart = lazyregexp.New(`[0-9a-f]{32,}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}` + // ids
		`|20\d\d[-_./\\]?[01]\d([-_./\\]?[0-3]\d([-_T.]?\d\d){0,3})?|[0-3]\d[-_.][0-3]\d[-_.]20\d\d|\d{6,}` + // dates
		`|\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b`)
	containerLog = lazyregexp.New(`[/\\-](containers|pods)[/\\]|\*-json\.log$`)
	// systemLog matches the logs that mix a machine's programs, or a program's notes about itself. Agents
	// read them by default.
	systemLog = lazyregexp.New(`(^|/var/(log|adm)/((audit|syslog|mail)/)?)(journald|syslog|messages|secure|security|cron` +
		`|(auth|user|mail|xfer)log|mail\.(info|notice|warn|err)` +
		`|(auth|secure|daemon|kern|user|system|syslog|asl|boot|mail|cron|audit|ipfilter|ipsec|horde|dpkg|yum|dnf\.rpm)\.log)$` +
		`|[/\\]active-responses\.log$|(nginx|apache2?|httpd|www)/(logs/)?error[._]log$`)
)

// IsSeries reports whether the source stands for several files, such as one for each day.
func (s Source) IsSeries() bool { return strings.Contains(s.Name, "*") }

// IsContainer reports whether the source is the log of containers, which may end at any time.
func (s Source) IsContainer() bool {
	mayMatch := strings.Contains(s.Name, "containers") || strings.Contains(s.Name, "pods") || s.IsSeries() // spares most of the pattern's cost
	isContainerFile := s.Kind == File && mayMatch && containerLog.MatchString(s.Name)
	return isContainerFile || strings.HasPrefix(s.Log, event.ContainerLog)
}

func (s Source) isSystemLog() bool {
	switch s.Kind {
	case HTTP:
		return systemLog.MatchString(s.Log) || s.IsContainer()
	case Device:
		return systemLog.MatchString(s.Address)
	}
	return systemLog.MatchString(s.Name)
}

// identify returns the source of an event on the named node. Its strings don't point into e.
func identify(e *event.Event, node string) Source {
	s := Source{Kind: Device, Name: shorten(e.Device()), Address: shorten(e.Location), AgentID: event.NodeID}
	switch {
	case e.IsSyslog():
	case isShipped(e):
		s.Kind = HTTP
		s.Log = shorten(withoutChangingParts(e.ShippedLog))
	case e.IsFromSender():
		s.Kind = HTTP
		s.Address = ""
	case s.Name != "":
		s.Address = shorten(withoutChangingParts(e.Location))
		s.LocalTo = node
	default:
		return identifyLog(e, node)
	}
	return s
}

// isShipped reports whether an event of the HTTP input names its host or its log.
func isShipped(e *event.Event) bool { return e.IsFromSender() && (e.Host != "" || e.ShippedLog != "") }

// identifyLog returns the file, channel or module of an agent or a node.
func identifyLog(e *event.Event, node string) Source {
	s := Source{Kind: Module, Name: e.Location, AgentID: strings.Clone(e.AgentID), LocalTo: node}
	if s.HasAgent() {
		sender, place, _ := strings.Cut(e.Location, "->")
		name, _, _ := strings.Cut(strings.TrimPrefix(sender, "("), ")")
		s.Name = place
		s.AgentName = shorten(name)
		s.LocalTo = ""
	}
	switch channel := channelOf(e); {
	case channel != "":
		s.Kind, s.Name = Channel, channel
	case s.Name == event.JournalLog, s.Name == "macos", s.Name == "WinEvtLog", s.Name == "EventChannel":
		s.Kind = Channel
	case strings.HasPrefix(s.Name, "/"), strings.Contains(s.Name, `\`):
		s.Kind = File
		s.Name = withoutChangingParts(s.Name)
	}
	s.Name = shorten(s.Name)
	return s
}

// channelOf returns the channel of an event of Windows, or "".
func channelOf(e *event.Event) string {
	if e.Windows == nil {
		return ""
	}
	return e.Field("win.system.channel")
}

func withoutChangingParts(path string) string { return changingPart.ReplaceAllLiteralString(path, "*") }

// widerKey returns the value for Row.Wider of an event's source, or "".
func widerKey(e *event.Event, s Source, node string) string {
	wider := s
	switch {
	case isShipped(e):
		wider = Source{Kind: HTTP, Name: s.Address, AgentID: s.AgentID}
	case s.Kind != Device:
	case !e.IsSyslog():
		wider = identifyLog(e, node)
	case e.HeaderHost == "" || !e.HasStatedHostname():
		wider.Name = s.Address
	default:
		wider.Name = shorten(e.HeaderHost)
	}
	if wider == s {
		return ""
	}
	return wider.Key()
}

// shorten returns a copy of name in valid UTF-8. It cuts a long name, and adds a checksum that keeps
// the name distinct.
func shorten(name string) string {
	name = strings.ToValidUTF8(name, "?")
	if len(name) <= maxName {
		return strings.Clone(name)
	}
	const tail = len("... (01234567)")
	start := strings.ToValidUTF8(name[:maxName-tail], "")
	return fmt.Sprintf("%s... (%08x)", start, crc32.ChecksumIEEE([]byte(name)))
}
