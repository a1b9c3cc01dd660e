package alertcoverage

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/status"
	"testudo/internal/platform/throttle"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
	"testudo/internal/testkit/pairtest"
)

// world has a master without alerts, and one worker. Its clock counts hours from a midnight.
type world struct {
	*testing.T
	*Master
	ledger   ledgertest.Ledger
	start    time.Time
	keepDays int
	worker   *Catalogue // nil while it is down
	home     string     // the worker's
	roster   []member.Departure
}

func inWorld(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{T: t, home: t.TempDir(), start: time.Date(2000, 1, 3, 0, 0, 0, 0, time.Local)}
		w.at(0)
		w.elect()
		w.startAs("w")
		test(w)
	})
}

func (w *world) at(hour int) { time.Sleep(time.Until(w.start.Add(time.Duration(hour) * time.Hour))) }

func (w *world) retention() int { return w.keepDays }

func (w *world) newHome() confine.Dir {
	home, err := confine.Open(w.TempDir())
	check.Must(w, err)
	check.Must(w, home.MkdirAll(layout.DatabaseDir, 0o750))
	w.Cleanup(func() { home.Close() })
	return home
}

func (w *world) elect() { w.open("m", w.newHome(), w.ledger.Elect()) }

func (w *world) open(name string, home confine.Dir, lease ledger.Lease) {
	w.Master = OpenMaster(w.Context(), MasterConfig{
		Outages:   noOutages{},
		Catalogue: NewCatalogue(home.Name(), name, w.retention),
		Home:      home,
		Tables:    ledgertest.Master(home, lease),
		Health:    status.NewBoard(),
		Log:       slog.New(slog.DiscardHandler),
		Cluster:   &fanout.Cluster{Self: name},
		Members:   func() []member.Member { return nil },
		Absent:    func() []member.Departure { return w.roster },
	})
}

func (w *world) startAs(name string) {
	w.worker = NewCatalogue(w.home, name, w.retention)
	w.roster = []member.Departure{{Name: name}}
}

func (w *world) forget() { w.worker, w.roster = nil, nil }

func (w *world) path(day int) string {
	return filepath.Join(w.home, alertindex.Dir{}.Name(dayfile.ID{Day: dayfile.DayOf(w.start.AddDate(0, 0, day))}))
}

func (w *world) read(day int) []byte {
	text, _ := os.ReadFile(w.path(day))
	return text
}

func (w *world) write(day int, text []byte) {
	check.Must(w, os.MkdirAll(filepath.Dir(w.path(day)), 0o750))
	check.Must(w, os.WriteFile(w.path(day), text, 0o600))
}

func (w *world) raise(hours ...int) {
	for _, hour := range hours {
		w.at(hour)
		w.write(hour/24, fmt.Appendf(w.read(hour/24), `{"timestamp":%q,"full_log":"%09000d"}`+"\n", time.Now().Format(time.RFC3339), hour))
	}
}

func (w *world) compress(day int) {
	packed, err := io.ReadAll(blockgzip.Compress(bytes.NewReader(w.read(day))))
	check.Must(w, err, os.WriteFile(w.path(day)+".gz", packed, 0o600), os.Remove(w.path(day)))
}

// want runs a round, and compares the losses that the next master knows.
func (w *world) want(want ...string) {
	w.Helper()
	w.round(w.Context(), time.Second)
	if w.worker != nil {
		check.Must(w, w.check(w.Context(), w.worker.node, w.worker.answer))
	}
	check.Must(w, w.save(w.Context()))
	w.elect()
	var got []string
	for _, l := range w.current().periods() {
		text := fmt.Sprintf("%s %s %.0f-%.0f", l.Node, l.Cause, max(l.From.Sub(w.start).Hours(), 0), l.Until.Sub(w.start).Hours())
		if l.Accepted {
			text += " accepted"
		}
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		w.Fatalf("the losses are %q, want %q", got, want)
	}
}

func TestCoverage_SaysThatTheTableWasDamaged(t *testing.T) {
	inWorld(t, func(w *world) {
		home := w.newHome()
		wantCaveat := func(c alertsearch.Coverage, text string, until time.Time) {
			w.Helper()
			if !strings.Contains(c.Caveat.Text, text) || !c.Caveat.Until.Equal(until) {
				w.Errorf("the caveat is %+v, want %q until %v", c.Caveat, text, until)
			}
		}
		if c := Stored(home.Name()).Caveat; c.Text != "" {
			w.Errorf("a new home has the caveat %+v", c)
		}

		check.Must(w, os.WriteFile(filepath.Join(home.Name(), Table.Path()), []byte("cut off"), 0o600))
		wantCaveat(Stored(home.Name()), "is unreadable", time.Time{})
		w.open("m", home, nil)
		wantCaveat(w.Coverage(w.Context()), "was damaged", time.Now())
		wantCaveat(Stored(home.Name()), "was damaged", time.Now())
	})
}

func TestMaster_ADamagedSpoolLeavesAGap(t *testing.T) {
	inWorld(t, func(w *world) {
		report := func(backlog time.Duration, damagedAt time.Time) {
			lost := eventloss.Period{Until: max(damagedAt.UnixMilli(), 0)} // as from Testudo 0.5
			w.worker.Spool = func() (time.Duration, eventloss.Period) { return backlog, lost }
		}
		w.raise(1, 5)
		report(2*time.Hour, time.Time{})
		w.want()
		w.at(7)
		w.startAs("w")
		report(0, time.Now())
		w.want("w unanalysed 3-7")
		check.Must(w, w.accept(Request{AcceptAll: true}))
		w.raise(9)
		w.want("w unanalysed 3-7 accepted")
		w.at(10)
		report(0, time.Now())
		w.want("w unanalysed 3-7 accepted", "w unanalysed 9-10")
	})
}

// A node reports its latest loss at each start, and may know that it reaches further back.
func TestMaster_ALossIsListedOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		w.at(2)
		lost := eventloss.Period{From: time.Now().UnixMilli()}
		w.at(5)
		w.want()
		lost.Until = time.Now().UnixMilli()
		for range 2 {
			w.startAs("w")
			w.worker.Spool = func() (time.Duration, eventloss.Period) { return 0, lost }
			w.want("w unanalysed 2-5")
		}
	})
}

func TestMaster_ANodeLeavesWithUnreportedFirstAlerts(t *testing.T) {
	inWorld(t, func(w *world) {
		w.at(1)
		w.want()
		w.raise(2)
		w.at(3)
		w.forget()
		w.want("w left 1-3")
		w.startAs("w")
		w.want()
	})
}

func TestMaster_GrowthCompressionAndRetentionLoseNothing(t *testing.T) {
	inWorld(t, func(w *world) {
		w.keepDays = 1
		w.raise(1)
		w.want()
		w.raise(2, 25)
		w.compress(0)
		w.want()
		w.raise(26, 49)
		w.compress(1)
		_, err := (&alertindex.Indexer{Home: w.home, Pacer: &throttle.Pacer{}}).Round(w.Context())
		check.Must(w, err, os.Remove(w.path(0)+".gz"))
		w.write(2, append(w.read(2), `{"timestamp":`...))
		w.want()
		w.want() // the new master stores its own start
		commits := w.ledger.Commits()
		w.at(50)
		w.want()
		if w.ledger.Commits() != commits {
			w.Error("an idle cluster has changed the ledger")
		}
	})
}

func TestMaster_PrunedFilesAreNoLoss(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1, 25, 49)
		w.want()
		mark := dayfile.AlertsJSON.PrunedFile()
		text, err := statefile.Encode(mark, dayfile.Pruned{Version: dayfile.PrunedVersion, File: dayfile.ID{Day: dayfile.DayOf(w.start)}})
		check.Must(w, err, os.WriteFile(filepath.Join(w.home, mark.Name), text, 0o600), os.Remove(w.path(0)))
		w.want()
		check.Must(w, os.Remove(w.path(1)))
		w.want("w vanished 25-25")
	})
}

func TestMaster_ForgottenNode(t *testing.T) {
	inWorld(t, func(w *world) {
		w.want()
		w.worker = nil
		w.roster[0].Parting, w.roster[0].Ended = member.Announced, time.Now()
		w.want()
		w.forget()
		w.want() // it has stopped without alerts
		w.startAs("w")
		w.raise(1, 25)
		w.want()
		w.at(30)
		w.forget()
		w.want("w left 1-30") // it may have been at work behind a partition
		w.startAs("renamed")
		w.want()
		w.worker = nil
		w.roster[0].Parting, w.roster[0].Ended = member.Announced, time.Now()
		w.want()
		w.at(50)
		w.forget()
		w.want("renamed left 1-30")
		w.keepDays = 1
		w.want("renamed left 25-30")
		w.at(73)
		w.want()
	})
}

func TestMaster_NodeThatNeverReported(t *testing.T) {
	inWorld(t, func(w *world) {
		w.worker = nil
		w.raise(1, 2)
		w.want()
		w.forget()
		w.want("w left 0-2")
		w.startAs("w")
		w.want()
	})
}

func TestMaster_OlderBackup(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1, 2)
		backup := w.read(0)
		w.raise(3, 4)
		whole := w.read(0)
		w.want()
		w.at(5)
		w.write(0, backup)
		w.startAs("w")
		w.raise(6, 7, 8) // the file is longer than before
		w.want("w vanished 2-5")
		w.want("w vanished 2-5")
		check.Must(w, os.WriteFile(strings.TrimSuffix(w.path(0), ".json")+"-001.json", whole, 0o600))
		w.want()
		w.raise(9)
		w.want()
	})
}

func TestMaster_AcceptCoversOnlyPresentLosses(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1, 2, 25, 49, 50)
		w.want()
		first := w.read(0)
		check.Must(w, os.Remove(w.path(0)))
		w.want("w vanished 1-2")
		if w.cfg.Health.Worst() != status.Warning {
			w.Error("the loss is no problem")
		}
		_, err := w.Handle(w.Context(), Request{Accept: "w"})
		if err != nil || len(w.cfg.Health.All()) > 0 {
			w.Errorf("after accepting: %v, %v", err, w.cfg.Health.All())
		}
		check.Must(w, os.Remove(w.path(2)))
		w.raise(51, 52)
		w.want("w vanished 1-2 accepted", "w vanished 49-51")
		w.write(0, first)
		w.want("w vanished 49-51")
	})
}

func TestMaster_RecordsAsOldAsTheBackup(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1)
		w.want()
		made := time.Now()
		w.raise(2) // while the backup was being written
		w.at(5)
		w.startAs("w")
		w.worker.restore = &Restore{Made: made, Restored: time.Now()}
		w.want("w restored 2-5")
		check.Must(w, w.accept(Request{AcceptAll: true}))
		w.want("w restored 2-5 accepted")
	})
}

func TestRecords_AreBounded(t *testing.T) {
	all := records{}
	const kept = maxFormerPeriods / maxPeriods
	for node := range kept + 30 {
		r := &record{Seen: int64(node)}
		for i := range int64(100) {
			at := int64(node)*100 + i + 1
			r.Losses = append(r.Losses, loss{From: at, Until: at, Cause: alertsearch.Left, Accepted: i%2 == 1})
		}
		all[fmt.Sprint(node)] = r
	}
	(&Master{records: all}).limitFormer(nil)
	p := all[otherNodes].periods(otherNodes)
	if len(all) != kept+1 || len(all[otherNodes].Losses) != maxFiles || len(p) != maxPeriods {
		t.Fatalf("%d records, %d losses, %d periods", len(all), len(all[otherNodes].Losses), len(p))
	}
	if last := p[len(p)-1]; p[0].From.UnixMilli() != 1 || last.Until.UnixMilli() != 3000 || last.Accepted {
		t.Errorf("joining has hidden losses: %v", p)
	}
	_, err := all.examine(t.Context(), &record{}, new(lastDigest), func(context.Context, question) (report, error) {
		return report{Files: slices.Repeat([]file{{Key: 1}}, maxFiles+1)}, nil
	})
	if err == nil {
		t.Error("too many files were accepted")
	}
}

// FuzzReport checks that no report of a worker makes the list of gaps unusable.
func FuzzReport(f *testing.F) {
	f.Add([]byte(`{"now":9000000000000000000,"files":[{"key":1,"last":{"end":2}}],"kept":[-1]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		known := &record{Files: []file{{Key: 1, Last: alertindex.Landmark{End: 1}}}}
		found, err := records{}.examine(t.Context(), known, new(lastDigest), func(context.Context, question) (report, error) {
			return decode[report](text)
		})
		if err != nil {
			return
		}
		_, err = json.Marshal(known.updated(found).left(1).periods("w"))
		check.Must(t, err)
	})
}

func TestWorker_ReportsBeforeItStops(t *testing.T) {
	inWorld(t, func(w *world) {
		w.want()
		w.raise(1)
		worker := &Worker{Catalogue: w.worker, Home: w.newHome()}
		_, _, stop := pairtest.Connect(w.T, "w", false, pairtest.Of(w.cfg.Cluster.Offer, w.Offer), pairtest.Of(worker.Offer))
		synctest.Wait()
		worker.Flush(w.Context())
		stop()
		w.forget()
		w.want("w left 1-1")
	})
}

func TestWorker_PromotedByHandKnowsNodesAndGaps(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1)
		w.want()
		w.forget()
		w.roster = []member.Departure{{Name: "absent"}, {Name: "heir"}}
		home := w.newHome()
		heir := &Worker{Catalogue: NewCatalogue(home.Name(), "heir", w.retention), Home: home}
		_, _, stop := pairtest.Connect(w.T, "heir", false, pairtest.Of(w.cfg.Cluster.Offer, w.Offer), pairtest.Of(heir.Offer))
		synctest.Wait()
		w.round(w.Context(), time.Second)
		stop()
		for _, workers := range []string{"[absent heir]", "[]"} { // after a restart, the roster has them
			w.open("heir", home, nil)
			losses := w.Coverage(w.Context()).Losses
			if fmt.Sprint(w.Inherited()) != workers || len(losses) != 2 || losses[0].Node != "m" || !losses[1].From.Equal(time.Now()) {
				w.Errorf("the workers are %q, and the losses %+v", w.Inherited(), losses)
			}
		}
	})
}

func TestMaster_RestoredLearnsOfLaterNodesFromAWorker(t *testing.T) {
	inWorld(t, func(w *world) {
		home := w.newHome()
		worker := &Worker{Catalogue: NewCatalogue(home.Name(), "w", w.retention), Home: home}
		meet := func() []alertsearch.Loss {
			_, _, stop := pairtest.Connect(w.T, "w", false, pairtest.Of(w.cfg.Cluster.Offer, w.Offer), pairtest.Of(worker.Offer))
			defer stop()
			synctest.Wait()
			return w.Coverage(w.Context()).Losses
		}
		w.roster = []member.Departure{{Name: "w"}, {Name: "late"}}
		meet()
		w.at(2)
		w.roster = w.roster[:1]
		restored := w.newHome()
		note := Restore{Version: restoreVersion, Node: "m", Made: w.start, Restored: time.Now(), HasRecords: true}
		text, err := note.Encode()
		check.Must(w, err, os.WriteFile(filepath.Join(restored.Name(), layout.LastRestore), text, 0o600))
		w.open("m", restored, nil)
		if losses := meet(); len(losses) != 2 || losses[0].Node != "late" || losses[1].Cause != alertsearch.Restored {
			w.Errorf("the losses are %+v", losses)
		}
		if note.isNewsTo(w.current().snapshot("m").records()["m"]) {
			w.Error("a promoted worker would report the restore's gap twice")
		}
	})
}

type noOutages struct{}

func (noOutages) Outages(context.Context) ([]alertsearch.Outage, alertsearch.Caveat) {
	return nil, alertsearch.Caveat{}
}
func (noOutages) Accept(context.Context) error { return nil }
func (noOutages) Remark() string               { return "" }
