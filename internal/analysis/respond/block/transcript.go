package block

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"unicode"
)

// Result says what one run of an agent's program has done.
type Result string

// The results of a run.
const (
	Added        Result = "added"
	Kept         Result = "kept" // the agent had the address on its list already, and has only changed the timeout
	AddFailed    Result = "add_failed"
	Deleted      Result = "deleted"
	DeleteFailed Result = "delete_failed"
	Refused      Result = "refused" // the agent's node hasn't passed the command on
)

// MaxDetail limits the bytes of Report.Detail.
const MaxDetail = 200

// Report is the result of one run of an agent's program.
type Report struct {
	IP     netip.Addr `json:"ip"`
	Result Result     `json:"result"`
	Tag    uint32     `json:"tag,omitempty"`    // Command.Tag; 0 for a configured response
	Detail string     `json:"detail,omitempty"` // the program's error
}

// Shorten returns an agent's text in a printable form of at most MaxDetail bytes.
func Shorten(text string) string {
	text = strings.ToValidUTF8(text[:min(len(text), MaxDetail)], "")
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, text)
}

// notices start the lines after which a program goes on, and may still succeed.
var notices = []string{
	"Binary '", "Table '", "Killed process", "Unable to kill process", "Unable to run pgrep", "Unable to run kill",
	"Cannot read pid file", "Unable to remove lock folder",
}

// AnnouncesRestart reports whether a line comes from the program that restarts or reloads an agent.
func AnnouncesRestart(line string) bool {
	head, _, _ := strings.Cut(line, ": ")
	return strings.Contains(head, "bin/restart")
}

// Transcript follows the active-responses.log of one agent. An
// agent runs one program at a time, so a line without an address belongs to the last input. The zero
// value is ready to use.
type Transcript struct {
	open     Report // the run whose end is awaited; it has no IP between runs
	isDelete bool
}

// Read takes the next line, and returns a report if the line ends a run.
func (t *Transcript) Read(line string) (_ Report, isEnd bool) {
	head, text, _ := strings.Cut(strings.TrimSpace(line), ": ")
	if !slices.Contains(programs, head[strings.LastIndexAny(head, `/\ `)+1:]) {
		return Report{}, false
	}
	switch {
	case text == "Starting":
		*t = Transcript{}
	case strings.HasPrefix(text, "{"):
		return t.readObject(text)
	case text == "Ended" && t.isDelete:
		return t.end(Deleted, "")
	case text == "Ended":
		return t.end(Added, "")
	case text == "Aborted":
		return t.end(Kept, "")
	case !slices.ContainsFunc(notices, func(start string) bool { return strings.HasPrefix(text, start) }):
		return t.fail(text)
	}
	return Report{}, false
}

// readObject takes a line with the program's input, or with its warning about the firewall.
func (t *Transcript) readObject(text string) (_ Report, isEnd bool) {
	var object struct {
		Command, Status string
		Parameters      struct {
			Alert struct {
				Tag  uint32 `json:"testudo_block"`
				Data struct{ SrcIP string }
			}
		}
	}
	if json.Unmarshal([]byte(text), &object) != nil {
		return Report{}, false
	}
	if object.Status == "inactive" && !t.isDelete {
		return t.fail("Its firewall is off, at least for one profile")
	}
	if object.Command == "add" || object.Command == "delete" {
		alert := object.Parameters.Alert
		address, _ := ParseAddress(alert.Data.SrcIP) // without an address, no run is open
		*t = Transcript{open: Report{IP: address, Tag: alert.Tag}, isDelete: object.Command == "delete"}
	}
	return Report{}, false
}

func (t *Transcript) fail(detail string) (_ Report, isEnd bool) {
	if t.isDelete {
		return t.end(DeleteFailed, detail)
	}
	return t.end(AddFailed, detail)
}

func (t *Transcript) end(result Result, detail string) (_ Report, isEnd bool) {
	if !t.open.IP.IsValid() {
		return Report{}, false
	}
	report := t.open
	report.Result = result
	report.Detail = Shorten(detail)
	*t = Transcript{}
	return report, true
}
