package confighistory

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// Command shows the history, rolls it back, or names the author of a change.
var Command = operator.Command[Request, Report]{Name: "t_history", OnWorker: operator.Refused}

// The values of Request.Op.
const (
	OpList     = "list"     // the latest Limit entries
	OpDiff     = "diff"     // the latest change, the change of one entry in Numbers, or the difference between two
	OpPlan     = "plan"     // a dry run of OpRollback
	OpRollback = "rollback" // undo the latest change, or return to the state after the entry in Numbers
	OpWriting  = "writing"  // a command is about to change files; ID names this write
	OpWrote    = "wrote"    // the write named ID has changed Paths
)

// Request is a command of "testudo config".
type Request struct {
	Op      string   `json:"op"`
	Numbers []int    `json:"numbers,omitempty"`
	Paths   []string `json:"paths,omitempty"` // only these files and directories, relative to the home
	Limit   int      `json:"limit,omitempty"`
	ID      string   `json:"id,omitempty"`      // for OpRollback, the Plan of the confirmed Report
	User    string   `json:"user,omitempty"`    // for OpRollback, the user of the API who has asked
	Denied  []string `json:"denied,omitempty"`  // files whose content that user may not see
	Account string   `json:"account,omitempty"` // the system account that runs a local command
}

// Report is the answer to a Request. It holds no secrets, and no digests of them.
type Report struct {
	Entries []Entry           `json:"entries,omitempty"` // the latest first
	Older   int               `json:"older,omitempty"`   // how many more entries match
	Dropped int               `json:"dropped,omitempty"` // how many entries the limits have deleted
	Held    map[string]string `json:"held,omitempty"`    // edits that aren't accepted: path to reason
	Summary string            `json:"summary,omitempty"`
	Files   []File            `json:"files,omitempty"`
	Diff    string            `json:"diff,omitempty"`
	Notes   []string          `json:"notes,omitempty"`
	Plan    string            `json:"plan,omitempty"` // identifies the planned changes; see Request.ID
}

// Entry is one accepted change.
type Entry struct {
	Number int       `json:"number"`
	Time   time.Time `json:"time"`
	By     Author    `json:"by"`
	Note   string    `json:"note,omitempty"`
	Files  []File    `json:"files"`
}

// File is the change of one file.
type File struct {
	Path     string `json:"path"`
	Action   string `json:"action"`              // added, changed or deleted
	TooLarge bool   `json:"too_large,omitempty"` // the history has no copy of the new version
}

func filesOf(changes []change) []File {
	files := make([]File, len(changes))
	for i, c := range changes {
		files[i] = File{Path: c.Path, Action: c.action(), TooLarge: c.New.TooLarge}
	}
	return files
}

// action returns the value of File.Action.
func (c change) action() string {
	switch {
	case c.Path == layout.Overrides: // a held edit; the history has no version to compare
	case !c.Old.exists():
		return "added"
	case !c.New.exists():
		return "deleted"
	}
	return "changed"
}

// Handle answers Command.
func (h *History) Handle(ctx context.Context, r Request) (Report, error) {
	switch r.Op {
	case OpWriting:
		h.authors.begin(write{by: Author{Kind: ByCommand, Account: logging.Cut(r.Account)}, id: logging.Cut(r.ID)})
		return Report{}, nil
	case OpWrote:
		if w := h.authors.claim(r.ID); w != nil {
			h.finishWrite(ctx, w, r.Paths)
		}
		return Report{}, nil
	}

	h.rescan(ctx)
	var confirm func(context.Context) []string
	if r.Op == OpRollback && h.cfg.Observe != nil {
		confirm = h.cfg.Observe()
	}
	var report Report
	err := h.locked(ctx, func() (err error) {
		report, err = h.answer(ctx, r)
		return err
	})
	if err != nil {
		return Report{}, err
	}
	if confirm != nil { // without the lock, because it waits for the nodes
		report.Notes = append(confirm(ctx), report.Notes...)
	}
	return report, nil
}

func (h *History) answer(ctx context.Context, r Request) (report Report, err error) {
	failure := h.record(ctx)
	if failure != nil && r.Op != OpList {
		return report, fmt.Errorf("record the latest changes: %w", failure)
	}
	q := query{History: h, Request: r, snapshots: h.snapshots()}
	switch r.Op {
	case OpList:
		report = q.list()
	case OpDiff:
		report, err = q.diff(ctx)
	case OpPlan, OpRollback:
		report, err = q.rollback(ctx)
	default:
		err = fmt.Errorf("unknown command %s", logging.Quote(r.Op))
	}
	if failure != nil {
		report.Notes = append(report.Notes, "The latest changes aren't recorded: "+failure.Error())
	}
	return report, err
}

// query is a Request with the snapshots from which it is answered.
type query struct {
	*History
	Request
	snapshots map[string]*Snapshot
}

// covers reports whether the request selects a file.
func (q query) covers(path string) bool { return len(q.Paths) == 0 || isBelow(path, q.Paths) }

// changesOf returns the changes of e that the request covers.
func (q query) changesOf(e entry) []change {
	return slices.DeleteFunc(slices.Clone(e.Changes), func(c change) bool { return !q.covers(c.Path) })
}

// held returns the covered files whose edit the master holds back, with the reasons.
func (q query) held() map[file]string {
	held := map[file]string{}
	for name, snapshot := range q.snapshots {
		for path, reason := range snapshot.Held {
			if q.covers(path) {
				held[file{name, path}] = reason
			}
		}
	}
	return held
}

// heldByPath returns the value of Report.Held.
func (q query) heldByPath() map[string]string {
	held := map[string]string{}
	for f, reason := range q.held() {
		held[f.Path] = reason
	}
	return held
}

func (q query) list() Report {
	r := Report{Dropped: q.store.latest() - len(q.store.entries), Held: q.heldByPath()}
	for _, e := range slices.Backward(q.store.entries) {
		switch changes := q.changesOf(e); {
		case len(changes) == 0 && len(q.Paths) > 0 && e.By.Kind != ByStart:
		case q.Limit > 0 && len(r.Entries) == q.Limit:
			r.Older++
		default:
			r.Entries = append(r.Entries, Entry{e.Number, e.Time, e.By, e.Note, filesOf(changes)})
		}
	}
	for name := range q.cfg.Sources {
		if q.snapshots[name] == nil {
			r.Notes = append(r.Notes, "Changes of "+name+" aren't recorded: "+q.whyUnknown(name)+".")
		}
	}
	for _, g := range q.cfg.Tables.Gaps()[Table.Name] {
		isBeforeList := r.Older+r.Dropped > 0 && len(r.Entries) > 0 && g.Until.Before(r.Entries[len(r.Entries)-1].Time)
		if !isBeforeList {
			r.Notes = append(r.Notes, "The history may lack the changes "+g.Period()+", because "+g.Cause.Reason()+".")
		}
	}
	return r
}

// whyUnknown explains why a source has no snapshot.
func (q query) whyUnknown(source string) string {
	if source == SettingsSource && q.cfg.Tables.Lease() != nil {
		return "this elected master doesn't follow the cluster's settings (settings.follow), or can't use them"
	}
	return "the master hasn't been able to read and accept them yet"
}

// lastChange returns the number of the latest entry that changed a covered file.
func (q query) lastChange() (int, error) {
	for _, e := range slices.Backward(q.store.entries) {
		if len(q.changesOf(e)) > 0 {
			return e.Number, nil
		}
	}
	if len(q.Paths) > 0 {
		return 0, fmt.Errorf("the history has no change of %s; give a path as 'testudo config history' shows it", logging.Quote(q.Paths[0]))
	}
	return 0, errors.New("the history has no change yet")
}

// changesBetween returns the covered changes that turn the state after entry from into the state
// after entry to.
func (q query) changesBetween(from, to int) ([]change, error) {
	s := q.store
	first, last := min(from, to), max(from, to)
	if last > s.latest() || first < 1 {
		return nil, fmt.Errorf("there is no such entry: the history goes up to %d", s.latest())
	}
	if oldest := s.entries[0].Number; first < oldest-1 {
		return nil, fmt.Errorf("that version is gone: the oldest entry is %d (history.entries and history.bytes in %s)", oldest, layout.Settings)
	}
	net := map[file]change{}
	for _, e := range s.entries {
		if e.Number <= first || e.Number > last {
			continue
		}
		for _, c := range q.changesOf(e) {
			if earlier, ok := net[c.file]; ok {
				c.Old = earlier.Old
			}
			net[c.file] = c
		}
	}
	var changes []change
	for _, c := range net {
		if from > to {
			c.Old, c.New = c.New, c.Old
		}
		if c.Old.Digest != c.New.Digest {
			changes = append(changes, c)
		}
	}
	slices.SortFunc(changes, byPath)
	return changes, nil
}
