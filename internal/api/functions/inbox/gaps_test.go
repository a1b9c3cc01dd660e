package inbox

import (
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/statefile"
	"testudo/internal/testkit/check"
)

func TestGaps_OutlastRestartsAndKeepToTheirPeriod(t *testing.T) {
	note := restoreNote{1, ledger.Gap{Cause: ledger.Restored, From: time.Now().Add(-time.Hour), Until: time.Now()}}
	for cause, prepare := range map[ledger.Cause]func(*desk){
		ledger.Promoted: func(d *desk) {
			promoted := ledger.NewTables(ledger.Config{Home: d.cfg.Home, IsMaster: true, Declared: ledger.Declarations{Table}})
			check.Must(t, promoted.NotePromotion(t.Context()))
		},
		ledger.Restored: func(d *desk) {
			text, _ := statefile.Encode(restoreFile, note)
			check.Must(t, d.cfg.Home.WriteFile(layout.InboxRestore, text, 0o600))
		},
	} {
		d := openDesk(t, t.TempDir())
		d.do("a", Note, "kept", d.look(sightOf(1, 0)).Ticket)
		prepare(d)
		openDesk(t, d.dir)
		d = openDesk(t, d.dir)
		if gaps := d.wantHistory(as("a"), HistoryQuery{}, "a note kept").Gaps; len(gaps) != 1 || gaps[0].Cause != cause {
			t.Errorf("%s: the gaps are %v", cause, gaps)
		}
		if gaps := d.wantHistory(as("a"), HistoryQuery{Until: "1d"}, "").Gaps; len(gaps) > 0 {
			t.Errorf("%s: an earlier period has the gaps %v", cause, gaps)
		}
	}
}
