package forward

import (
	"log/slog"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestNew_HandsBacklogsToCorrectedDestinations(t *testing.T) {
	const taken, dropped = "takes over the waiting alerts", `level=WARN msg="A destination is no longer in use`
	for _, test := range []struct {
		before, after string // the first of before has a backlog
		hasUnusable   bool
		heir, log     string
	}{
		{"syslog a:5140 cef", "syslog a:514 cef", false, "syslog a:514 cef", taken},
		{"mail ops@exmaple.com", "mail dev@example.org,mail ops@example.com", false, "mail ops@example.com", taken},
		{"syslog a:5140,syslog b:5140", "syslog b:514,syslog a:514", false, "syslog a:514", taken},
		{"socket a", "socket b,socket a", false, "socket a", ""},
		{"socket a,socket b", "socket b", false, "", dropped},
		{"integration slack", "mail slack", false, "", dropped},
		{"indexer archives", "indexer", false, "", "no alerts were waiting"},
		{"indexer", "indexer archives", false, "", ` B" from=logs/alerts/2000/Jan/ossec-alerts-01.json`},
		{"integration slack", "integration teams", true, "", "are kept unsent"},
	} {
		t.Run(test.before+" to "+test.after, func(t *testing.T) {
			s := newTestHome(t, JSON)
			start := func(names string, hasUnusable bool) forwarders {
				var list []Destination
				for name := range strings.SplitSeq(names, ",") {
					list = append(list, Destination{Name: name, Source: map[bool]Source{false: JSON, true: Archives}[name == "indexer archives"]})
				}
				return s.newPool(Options{Home: s.home, Log: slog.New(slog.NewTextHandler(&s.log, nil)), HasUnusable: hasUnusable}, list...).all
			}
			first, _, _ := strings.Cut(test.before, ",")
			start(first, false)
			s.alert("a")
			start(test.before, false)
			for _, f := range start(test.after, test.hasUnusable) {
				if waits := backlog(f.in.dir, f.d.Source, f.done) > 0; waits != (f.d.Name == test.heir) {
					t.Errorf("%s has a backlog: %t", f.d.Name, waits)
				}
				if err := f.load(); err != nil || f.state.Destination != f.d.Name {
					t.Errorf("%s has saved the name %q: %v", f.d.Name, f.state.Destination, err)
				}
			}
			if log := s.log.String(); !strings.Contains(log, test.log) || test.heir != "" && strings.Contains(log, "WARN") {
				t.Errorf("the log is %q", log)
			}
		})
	}
}

// A program's alert file, or a position that is being saved, outlasts a change of another
// destination. Only a start deletes such files.
func TestPool_KeepsFilesOfRunningDestinations(t *testing.T) {
	s := newTestHome(t, JSON)
	o := Options{Home: s.home, Log: slog.New(slog.DiscardHandler), Health: s.health}
	destinations := []Destination{{Name: "integration a", Source: JSON}, {Name: "socket b", Source: JSON}}
	const file = layout.NotifyPositions + "/a-1-2.alert"
	var pool Pool
	check.Must(t, pool.Use(o, destinations[:1]), s.home.WriteFile(file, nil, 0o600), pool.Use(o, destinations))
	if _, err := s.home.Stat(file); err != nil {
		t.Errorf("after a change: %v", err)
	}
	check.Must(t, new(Pool).Use(o, destinations))
	if _, err := s.home.Stat(file); !isMissing(err) {
		t.Errorf("after a start: %v", err)
	}
}
