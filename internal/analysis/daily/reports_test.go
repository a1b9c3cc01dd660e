package daily

import (
	"context"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
)

const textAlert = "** Alert 1.0: - sshd,\n2026 Dec 17 10:00:00 vm->/x\nRule: 1 (level 5) -> 'x'\nfirst\n\nsecond\n\n"

func TestSendReports(t *testing.T) {
	const d, alert = december, textAlert
	w := newWorker(t, files{
		d + "14.log.gz": alert, d + "15.log.gz": alert, d + "15-001.log": strings.Repeat(alert, 999), d + "16.log.gz": "",
		d + "17.log": alert + alert, d + "18.log": alert,
	})
	w.Reports = []config.Report{{Title: "Daily", To: []string{"a", "b"}}}
	var (
		mails   []string
		refused string
	)
	w.Mail = func(_ context.Context, to, _, body string) error {
		if to == refused {
			return os.ErrClosed
		}
		mails = append(mails, to+" "+regexp.MustCompile(`Processed alerts: (\d+)`).FindStringSubmatch(body)[1])
		return nil
	}
	for _, step := range []struct {
		name, refused string
		day           int
		mails         []string
		err           error
	}{
		{name: "the first start sends nothing", day: 15},
		{name: "missed days, one recipient down", day: 18, refused: "a", mails: []string{"b 1000", "b 2"}, err: os.ErrClosed},
		{name: "retry", day: 18, mails: []string{"a 1000", "a 2"}},
		{name: "restart", day: 18},
		{name: "the day is still open", day: 19, err: errStillOpen},
	} {
		mails, refused = nil, step.refused
		if err := runRound(t, w.sendReports, today.AddDate(0, 0, step.day-18)); !errors.Is(err, step.err) || !slices.Equal(mails, step.mails) {
			t.Errorf("%s: got %q and %v", step.name, mails, err)
		}
	}
}

func TestSendReports_StoppedBeforeAQuietDay(t *testing.T) {
	w := newWorker(t, files{december + "16.log.gz": textAlert, december + "17.log.sum": ""})
	w.Reports = []config.Report{{Title: "Daily", To: []string{"a"}}}
	mails := 0
	w.Mail = func(context.Context, string, string, string) error {
		mails++
		return nil
	}
	check.Must(t, runRound(t, w.sendReports, today.AddDate(0, 0, -2)))
	stopped, stop := context.WithCancel(t.Context())
	stop()
	if err := w.sendReports(stopped, today); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	check.Must(t, runRound(t, w.sendReports, today))
	if mails != 1 {
		t.Errorf("sent %d mails, want 1", mails)
	}
}

func TestMailReport_LeavesOutWhatTheServerRefuses(t *testing.T) {
	const report = "a table\n" + dumpTitle + "a log"
	for refused, want := range map[string]string{"nothing": report, "a log": "node.\na table", "a table": "on the node.\n", " ": ""} {
		w, got := newWorker(t, nil), ""
		w.Mail = func(_ context.Context, _, _, body string) error {
			if strings.Contains(body, refused) {
				return forward.Rejected(os.ErrInvalid)
			}
			got += body
			return nil
		}
		if err := w.mailReport(t.Context(), "ops", "Daily", "2026-12-17", report); (err != nil) != (want == "") || !strings.HasSuffix(got, want) {
			t.Errorf("a server that refuses %q got %q: %v", refused, got, err)
		}
	}
}
