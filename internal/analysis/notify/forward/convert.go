package forward

import (
	"bytes"
	"context"
	"errors"
	"path"
	"strings"

	"testudo/internal/analysis/dayfile"
)

// convertPosition moves the reader from a position in alerts.log to the same alert in
// alerts.json, so that a destination keeps its backlog when its source changes.
func (f *Forwarder) convertPosition(ctx context.Context) error {
	old := reader{dir: f.in.dir, source: Text, lost: f.reportGap, at: f.state.position, delivered: f.state.Delivered}
	defer old.close()
	record, err := old.next(ctx)
	if record == nil {
		return errors.Join(err, f.in.seekEnd(ctx))
	}
	first, _ := textHead(record)
	id, _, _ := strings.Cut(strings.TrimPrefix(string(record), textStart), ":")
	member := []byte(`"id":"` + id + `"`)

	// The two files may rotate at different sizes, so start with the day's first. If the id
	// isn't found, resume at the first alert that isn't older.
	f.in.at = position{File: dayfile.AlertsJSON.Name(dayfile.ID{Day: dayfile.IDOf(old.at.File).Day})}
	var resume *position
	for {
		before := f.in.at
		if record, err = f.in.next(ctx); record == nil {
			break
		}
		if bytes.Contains(record, member) {
			f.in.close()
			f.in.at = before
			return nil
		}
		if h, _ := JSON.readHead(record); resume == nil && !h.Time.Before(first.Time) {
			resume = &before
		}
	}
	if resume != nil {
		f.in.close()
		f.in.at = *resume
	}
	return errors.Join(err, errors.New("alerts.json lacks its first waiting alert, "+id))
}

// hasTextPosition reports whether a reader of alerts.json has inherited a position in
// alerts.log.
func (f *Forwarder) hasTextPosition() bool {
	return f.d.Source == JSON && path.Ext(f.state.File) == "."+string(Text)
}
