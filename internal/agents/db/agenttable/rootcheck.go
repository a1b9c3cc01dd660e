package agenttable

import (
	"math"
	"strings"
)

// runRootcheck executes "delete" and "save TIME FINDING". The reply to save is "ok 2"
// for a new finding and "ok 1" for a known one.
func runRootcheck(s *session, command string) string {
	action, args, _ := cutEscaped(command, ' ')
	if action == "delete" {
		s.exec(`DELETE FROM pm_event`)
		return "ok 0"
	}
	date, finding, found := cutEscaped(args, ' ')
	when := leadingInt(date)
	if action != "save" || !found || when < 0 || when == math.MaxInt64 {
		return syntaxError("rootcheck", action)
	}
	s.exec(`UPDATE pm_event SET date_last = ?1 WHERE log = ?2`, integer(when), text(finding))
	if s.changed() {
		return "ok 1"
	}
	s.exec(`INSERT INTO pm_event (date_first, date_last, log, pci_dss, cis) VALUES (?1, ?1, ?2, ?3, ?4)`,
		integer(when), text(finding), requirement(finding, "{PCI_DSS: "), requirement(finding, "{CIS: "))
	return "ok 2"
}

// requirement returns the text between opening and the next closing brace, or NULL.
func requirement(finding, opening string) value {
	_, rest, _ := strings.Cut(finding, opening)
	if inside, _, found := strings.Cut(rest, "}"); found {
		return text(inside)
	}
	return value{}
}
