package indexer

import (
	"bytes"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
)

// findCopies checks one day, and returns the result and the log.
func findCopies(t *testing.T, url, period, day string) (sign, log string) {
	t.Helper()
	settings := config.Default("").Indexer
	settings.Client.Hosts, settings.Client.PasswordVariable, settings.Period = []string{url}, "", period
	since, err := time.Parse(time.DateOnly, day)
	check.Must(t, err)
	var text bytes.Buffer
	sign, err = FindCopies(t.Context(), Options{Settings: &settings, Log: slog.New(slog.NewTextHandler(&text, nil))}, "alerts", since, since.AddDate(0, 0, 1))
	check.Must(t, err)
	return sign, text.String()
}

func TestFindCopies_OnlyWarnsIfForbidden(t *testing.T) {
	mock := indexertest.NewMock(t)
	mock.OnRequest(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusForbidden)
		return true
	})
	if sign, log := findCopies(t, mock.URL, "day", "2000-12-31"); sign != "" || strings.Count(log, "level=WARN") != 2 {
		t.Errorf("found %q, and logged %q", sign, log)
	}
}

func TestOpenSearch_FindCopies(t *testing.T) {
	server, s := emptyOpenSearch(t)
	expect := func(period, day, want string) {
		t.Helper()
		if sign, log := findCopies(t, server.URL, period, day); !strings.Contains(sign, want) || want == "" && sign != "" || log != "" {
			t.Errorf("%s, %s: found %q, and logged %q; want %q", period, day, sign, log, want)
		}
	}
	expect("day", "2000-12-31", "")
	flush(t, s, withData(`{"n":"1"}`))
	server.Do(t, http.MethodPost, "/wazuh-alerts-4.x-sample-security/_doc?refresh=true", `{`+stamp+`}`, nil)
	server.Count(t, testIndex)
	expect("day", "2000-12-31", "")
	expect("month", "2000-12-31", "covers a day")
	expect("month", "2000-12-30", "")
	server.Do(t, http.MethodPost, "/"+testIndex+"/_doc?refresh=true", `{`+stamp+`}`, nil)
	expect("day", "2000-12-31", "Filebeat")
	expect("day", "2001-01-01", "")
}

func FuzzCoverage(f *testing.F) {
	for _, day := range []uint16{0, 11322, 18627, 18630, 20818} {
		f.Add(day, "acme-2020.01-")
	}
	f.Fuzz(func(t *testing.T, day uint16, suffix string) {
		coverage(suffix)
		at := time.Unix(int64(day)*86400, 0)
		for _, want := range []string{"day", "week", "month"} {
			s := sender{period: want, suffixes: []string{suffix + "-"}}
			name := func(t time.Time) string { return s.indexName(&found{time: t}) }
			period, from, to := coverage(name(at))
			if period != want || name(from) != name(at) || name(to.Add(-1)) != name(at) || name(from.Add(-1)) == name(at) || name(to) == name(at) {
				t.Errorf("%s covers a %s from %s to %s", name(at), period, from, to)
			}
		}
	})
}
