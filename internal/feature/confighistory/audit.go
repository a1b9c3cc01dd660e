package confighistory

import (
	"strconv"
	"time"

	"testudo/internal/api/access/audit"
)

// editTitles has the authors whose changes have no audit record yet. The API and the commands make their own.
var editTitles = map[string]string{
	ByEdit:     "Change files on disk",
	ByOffline:  "Change files on disk, found at start",
	ByMount:    "Take over mounted files",
	ByDownload: "Install downloaded rules",
	ByExpiry:   "Remove expired silences",
}

// maxAudited is the number of files that an audit record names. The history has all.
const maxAudited = 100

// audit passes an entry to the audit log, without the files' content.
func (h *History) audit(e entry) {
	title, isEdit := editTitles[e.By.Kind]
	if !isEdit {
		return
	}
	record := audit.Entry{Action: "file edit", Change: audit.Routine.Titled(title), Outcome: audit.Success}
	var pairs audit.Pairs
	pairs.Add("history", strconv.Itoa(e.Number))
	if len(e.Changes) > 1 {
		pairs.Add("files", strconv.Itoa(len(e.Changes)))
	}
	var latest int64
	for _, c := range e.Changes[:min(len(e.Changes), maxAudited)] {
		pairs.Add(c.action(), c.Path)
		latest = max(latest, changeTime(h.cfg.Home, c.Path))
	}
	if e.By.Kind == ByOffline && latest > 0 {
		record.At = time.Unix(0, latest)
	}
	record.Object = pairs.String()
	h.cfg.Audit.Record(record)
}
