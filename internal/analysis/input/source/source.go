// Package source counts a node's log lines by their source: a syslog device, an HTTP sender, a file,
// a channel or a module (docs/reference/sources.md). It also defines the list of a cluster's sources,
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
	Device  Kind = "device"  // at a syslog port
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
	Address   string `json:"address,omitempty"` // address of a Device
	AgentID   string `json:"agent_id"`          // "000" without an agent
	AgentName string `json:"agent_name,omitempty"`
	LocalTo   string `json:"local_to,omitempty"` // the node, if the source is on a node's machine
}

// Key returns the id by which operators name the source.
func (s Source) Key() string {
	parts := []string{string(s.Kind), s.Name, s.Address, s.AgentID, s.AgentName, s.LocalTo}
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
	return err == nil && max(len(s.Kind), len(s.Name), len(s.Address), len(s.AgentID), len(s.AgentName)) <= maxName
}

// Place returns the source's agent, node or address. It returns "" for an HTTP sender.
func (s Source) Place() string { return s.AgentName + s.LocalTo + s.Address }

// Title returns a text such as "gate1 (192.0.2.7)" or "/var/log/app.log on web-01".
func (s Source) Title() string {
	switch {
	case s.Kind == HTTP:
		return s.Name + " (HTTP)"
	case s.Kind != Device:
		return s.Name + " on " + s.Place()
	case s.Name != s.Address:
		return s.Name + " (" + s.Address + ")"
	}
	return s.Name
}

var (
	// changingPart matches the parts of a path that differ between the files of one log.
	changingPart = lazyregexp.New(`[0-9a-f]{32,}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}` + // ids
		`|20\d\d[-_./\\]?[01]\d([-_./\\]?[0-3]\d([-_T.]?\d\d){0,3})?|[0-3]\d[-_.][0-3]\d[-_.]20\d\d|\d{6,}` + // dates
		`|\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b`)
	containerLog = lazyregexp.New(`[/\\-](containers|pods)[/\\]|\*-json\.log$`)
	systemLog    = lazyregexp.New(`/(syslog|messages|secure|(auth|daemon|kern|user|system|boot|dpkg|active-responses)\.log)$`)
)

// IsSeries reports whether the source stands for several files, such as one for each day.
func (s Source) IsSeries() bool { return strings.Contains(s.Name, "*") }

// IsContainer reports whether the source is the log of containers, which may end at any time.
func (s Source) IsContainer() bool { return s.Kind == File && containerLog.MatchString(s.Name) }

// identify returns the source of an event on the named node. Its strings don't point into e.
func identify(e *event.Event, part, node string) Source {
	s := Source{Kind: Module, Name: e.Location, AgentID: strings.Clone(e.AgentID)}
	switch {
	case e.IsSyslog():
		return Source{Kind: Device, Name: shorten(e.Device()), Address: shorten(e.Location), AgentID: event.NodeID}
	case e.Device() != "":
		return Source{Kind: HTTP, Name: shorten(e.Location), AgentID: event.NodeID}
	case s.HasAgent():
		sender, place, _ := strings.Cut(e.Location, "->")
		name, _, _ := strings.Cut(strings.TrimPrefix(sender, "("), ")")
		s.Name = place
		s.AgentName = shorten(name)
	default:
		s.LocalTo = node
	}
	switch {
	case part != "":
		s.Kind, s.Name = Channel, part
	case s.Name == "journald", s.Name == "macos", s.Name == "WinEvtLog", s.Name == "EventChannel":
		s.Kind = Channel
	case strings.HasPrefix(s.Name, "/"), strings.Contains(s.Name, `\`):
		s.Kind = File
		s.Name = changingPart.ReplaceAllLiteralString(s.Name, "*")
	}
	s.Name = shorten(s.Name)
	return s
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
