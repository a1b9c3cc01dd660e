package daily

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

const (
	// maxCatchUp is how many days back missed reports are still sent.
	maxCatchUp = 7
	maxAlert   = 1 << 20 // maximum size of one alert that a report reads, in bytes
)

var textAlerts = series(dayfile.AlertsLog)

// sentKey identifies a recipient of w.Reports[i] in layout.SentReports.
func (w *worker) sentKey(i int, address string) string {
	title, earlier := w.Reports[i].Title, 0
	for j := range i {
		if w.Reports[j].Title == title {
			earlier++
		}
	}
	return fmt.Sprintf("%s #%d to %s", title, earlier+1, address)
}

// sendReports mails the reports that are still unsent for past days. A new recipient gets
// no reports for the days before it was added.
func (w *worker) sendReports(ctx context.Context, today time.Time) error {
	sent, err := w.loadSent(today)
	if err != nil {
		return err
	}
	days, _, err := textAlerts.list(w.Home)
	if err != nil {
		return err
	}
	var failed failures
	open, isOpen := w.openDay(textAlerts, days)
	for _, d := range days {
		switch {
		case !d.date.Before(today) || d.date.Before(today.AddDate(0, 0, -maxCatchUp)):
		case isOpen && !d.date.Before(open):
			failed.add(errStillOpen)
		default:
			for i := range w.Reports {
				failed.add(w.sendReport(ctx, i, d, sent))
			}
		}
	}
	return failed.first
}

// sentDays records the last day that was sent to each recipient of each report.
type sentDays struct {
	last    map[string]string // the content of layout.SentReports, with days as YYYY-MM-DD
	failing map[string]bool   // recipients that are skipped for the rest of the round after a failure
}

var sentFile = statefile.File[map[string]string]{Name: layout.SentReports, Mode: fileMode}

// loadSent reads layout.SentReports, and adds and removes recipients to match the configuration.
func (w *worker) loadSent(today time.Time) (*sentDays, error) {
	saved, err := statefile.LoadFrom(w.Home, sentFile)
	if errors.Is(err, statefile.ErrDamaged) {
		w.Log.Warn("The list of sent reports is damaged; reports begin again with the current day.", "path", layout.SentReports)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	sent := &sentDays{last: map[string]string{}, failing: map[string]bool{}}
	yesterday := today.AddDate(0, 0, -1).Format(time.DateOnly)
	for i := range w.Reports {
		for _, address := range w.Reports[i].To {
			key := w.sentKey(i, address)
			sent.last[key] = saved[key]
			if saved[key] == "" || saved[key] > yesterday { // start from today for a new recipient, or after the clock was set back
				sent.last[key] = yesterday
			}
		}
	}
	return sent, w.saveSent(sent)
}

func (w *worker) saveSent(sent *sentDays) error {
	return saveState(w.Home, sentFile, sent.last)
}

// sendReport sends w.Reports[i] for one day to the recipients that haven't received it yet.
func (w *worker) sendReport(ctx context.Context, i int, d *day, sent *sentDays) error {
	c, date := &w.Reports[i], d.date.Format(time.DateOnly)
	to := slices.DeleteFunc(slices.Clone(c.To), func(address string) bool {
		key := w.sentKey(i, address)
		return sent.last[key] >= date || sent.failing[key]
	})
	if len(to) == 0 {
		return nil
	}
	text, err := w.reportText(ctx, c, d)
	if err != nil {
		for _, address := range to {
			sent.failing[w.sentKey(i, address)] = true // skip later days too, or they would advance the last sent day past this one
		}
		return fmt.Errorf("report %q of %s: %w", c.Title, date, err)
	}
	if text == "" {
		w.Log.Info(fmt.Sprintf("Report '%s' empty.", c.Title), "day", date)
	}
	var failed failures
	for _, address := range to {
		key := w.sentKey(i, address)
		if text != "" {
			if err := w.mailReport(ctx, address, c.Title, date, text); err != nil {
				sent.failing[key] = true
				failed.add(fmt.Errorf("report %q of %s to %s: %w", c.Title, date, address, err))
				continue
			}
		}
		sent.last[key] = date
		failed.add(w.saveSent(sent))
	}
	return failed.first
}

// mailReport mails a report. If the server refuses its text, it tries without the logs, and
// then with a mere notice, so that one log can't hold up the reports of later days.
func (w *worker) mailReport(ctx context.Context, to, title, date, text string) error {
	refusal := w.Mail(ctx, to, title, text)
	if refusal == nil {
		w.Log.Info(fmt.Sprintf("Report '%s' completed.", title), "day", date, "to", to)
	}
	notice := "The mail server refused the whole report of " + date + ". That day's alerts are in logs/alerts on the node.\n"
	err := refusal
	if tables, _, hasLogs := strings.Cut(text, "\n"+dumpTitle); hasLogs && forward.IsRejected(err) {
		err = w.Mail(ctx, to, title, notice+tables)
	}
	if forward.IsRejected(err) {
		err = w.Mail(ctx, to, title, notice)
	}
	if refusal != nil && err == nil {
		w.Log.Warn("The mail server refused a report's text; the recipient got only a part of it, or a notice.", "report", title, "day", date, "to", to, "error", refusal)
	}
	return err
}

func (w *worker) reportText(ctx context.Context, c *config.Report, d *day) (string, error) {
	r, err := newReport(c)
	if err != nil {
		return "", err
	}
	for _, name := range d.names() {
		alerts := alertWriter{add: r.Add}
		err := readContent(w.path(name), func(text io.Reader) error {
			_, err := io.Copy(&alerts, w.paced(ctx, text))
			return err
		})
		if err != nil {
			return "", err
		}
		alerts.parse(bytes.TrimRight(alerts.rest, "\n"))
	}
	return r.Text(), nil
}

// alertWriter splits the text of alerts.log into alerts.
type alertWriter struct {
	add  func(*forward.Alert)
	rest []byte // the last record, which may be incomplete
}

func (w *alertWriter) Write(p []byte) (int, error) {
	const boundary = "\n\n** Alert "
	text := append(w.rest, p...) //nolint:gocritic // the remainder is copied back below
	for end := bytes.Index(text, []byte(boundary)); end >= 0; end = bytes.Index(text, []byte(boundary)) {
		w.parse(text[:end])
		text = text[end+2:]
	}
	if len(text) > maxAlert {
		w.parse(text)
		text = text[len(text)-len(boundary):]
	}
	w.rest = append(w.rest[:0], text...)
	return len(p), nil
}

func (w *alertWriter) parse(record []byte) {
	if a, ok := forward.Text.Parse(string(record)); ok {
		w.add(a)
	}
}
