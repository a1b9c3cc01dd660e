package alertsearch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/functions/inbox"
	madeup "testudo/internal/lab/week"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

func TestFold_MadeUpWeek(t *testing.T) {
	long.SkipUnderRace(t)
	for seed := range long.Pick(1, 4) {
		made, err := madeup.New(madeup.Options{Hosts: 200, Seed: uint64(seed + 1), End: time.Now()})
		check.Must(t, err)
		w := newInboxWorld(t, "a", "b")
		_, err = made.Write(t.Context(),
			madeup.Home{Dir: w.nodes[0].cfg.Home, Cluster: "fleet", Node: "a"}, madeup.Home{Dir: w.nodes[1].cfg.Home, Cluster: "fleet", Node: "b"})
		check.Must(t, err)
		for _, n := range w.nodes {
			n.index()
		}
		rows := w.rows(admin, inbox.Open)
		var list strings.Builder
		for _, r := range rows {
			fmt.Fprintf(&list, "\n%2d %5d %3d %s %v %v %v %v", r.Level, r.Count, len(r.Hosts), r.Title, r.Addresses, r.Accounts, r.Outlier[:min(3, len(r.Outlier))], r.Unread)
		}
		for _, s := range rows[0].Steps {
			fmt.Fprintf(&list, "\n   %s %s %d %s", s.First.Format(time.TimeOnly), s.Host, s.Level, s.Title)
		}
		t.Log(list.String())
		first := &rows[0]
		isBreakIn := first.Kind == IncidentRow && strings.HasPrefix(first.Title, "Possible break-in on web-01 and db-01: ") &&
			slices.Contains(first.OutsideAddresses(), fmt.Sprint(made.BreakIn.Address)) && slices.Contains(first.Accounts, made.BreakIn.Account)
		if len(rows) > 20 || !isBreakIn || rows[1].IsHigh() || strings.Contains(list.String(), omission) {
			t.Errorf("seed %d has %d rows", seed+1, len(rows))
		}
		for _, r := range rows[1:] {
			if strings.Contains(r.Title, "authorized_keys") {
				t.Errorf("seed %d: the incident lacks %q", seed+1, r.Title)
			}
		}
		w.actOnRow(inbox.Close, first)
		if left := w.ask(admin, Query{State: inbox.Open, Count: true}); left.Counts.High != 0 {
			t.Errorf("seed %d: %d high alerts stay open", seed+1, left.Counts.High)
		}
	}
}
