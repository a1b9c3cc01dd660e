package alertcoverage

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// upload puts the worker's files into a new bucket, without a clean stop. The next master has no bucket.
func (w *world) upload(node string) {
	set := bucketout.Settings{Store: objectstore.Config{URL: "file://" + w.TempDir()}, Dir: w.home, Node: node, Interval: time.Hour}
	home, err := confine.Open(w.home)
	check.Must(w, err)
	defer home.Close()
	u := bucketout.New(bucketout.Options{Settings: set, Home: home}, false)
	u.Open(forward.Reporter{})
	w.cfg.Bucket = alertsearch.NewBucket()
	check.Must(w, u.Flush(w.Context()), u.Close(w.Context(), forward.Interrupted), w.cfg.Bucket.Use(set))
}

// loseUploaded loses the hours 1 to 30, of which the bucket has those up to 27.
func (w *world) loseUploaded() {
	w.raise(1, 25, 27)
	w.want()
	w.at(30)
	w.upload("w")
	w.forget()
	w.round(w.Context(), time.Second)
	w.checkLosses(w.Context())
}

func TestMaster_AcceptsOnlyWhatTheBucketLacks(t *testing.T) {
	inWorld(t, func(w *world) {
		w.loseUploaded()
		report, err := w.Handle(w.Context(), Request{AcceptAll: true})
		if err != nil || len(report.Gaps) != 1 || !report.Gaps[0].Accepted {
			w.Errorf("got %v, %v", report, err)
		}
		w.want("w left 1-27", "w left 27-30 accepted")
		check.Must(w, w.accept(Request{AcceptAll: true}))
		w.want("w left 1-30 accepted")
	})
}

func TestMaster_WithABucketOnlySavedLossesExpire(t *testing.T) {
	inWorld(t, func(w *world) {
		w.keepDays = 3
		w.loseUploaded()
		w.at(240)
		w.want("w left 25-30")
	})
}

func TestMaster_AcceptsTheCrashOfAnEarlierCluster(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1)
		w.at(5)
		w.upload("earlier")
		for range 2 {
			_, err := w.Handle(w.Context(), Request{Accept: "earlier"})
			check.Must(w, err)
		}
		w.want("earlier left 1-5 accepted")
	})
}

func TestMaster_SaysThatAnUnreadBucketMayHaveALoss(t *testing.T) {
	inWorld(t, func(w *world) {
		w.loseUploaded()
		if note := w.listGaps(w.Context(), nil).Note; note != "" {
			w.Errorf("with a readable bucket: %s", note)
		}
		check.Must(w, w.cfg.Bucket.Use(bucketout.Settings{Store: objectstore.Config{URL: "file://" + w.home + "/unmounted"}, Dir: w.home}))
		w.checkLosses(w.Context())
		if note := w.listGaps(w.Context(), nil).Note; note == "" || !strings.HasSuffix(w.Remark(), note) {
			w.Errorf("got the note %q, and the remark %q", note, w.Remark())
		}
	})
}

func TestWorker_TellsTheBucketWhoHasLeft(t *testing.T) {
	inWorld(t, func(w *world) {
		w.raise(1)
		w.upload("w")
		home := w.newHome()
		standby := &Worker{Catalogue: w.worker, Home: home, Bucket: w.cfg.Bucket}
		ctx, cancel := context.WithCancel(w.Context())
		defer cancel()
		go standby.Bucket.Watch(ctx, home, func() bool { return true }, status.NewBoard(), w.cfg.Log)
		wantSaved := func(q question, want string) {
			synctest.Wait()
			_, err := standby.answer(ctx, q)
			check.Must(w, err)
			synctest.Wait()
			if text, _ := home.ReadFile(layout.BucketStates + "/outlines.json"); !strings.Contains(string(text), want) {
				w.Errorf("the outlines lack %s: %s", want, text)
			}
		}
		wantSaved(question{Snapshot: &snapshot{Master: "m", Losses: map[string][]loss{"w": {{Until: 77}}}}}, `"noted":77`)
		time.Sleep(20 * time.Minute)
		wantSaved(question{}, fmt.Sprint(`"watched":`, time.Now().UnixMilli()))
	})
}

func TestRecord_ARestoreWithoutAlertsIsOneGap(t *testing.T) {
	r := &record{Losses: []loss{{From: 10, Until: 51, Cause: alertsearch.Vanished}, {From: 20, Until: 50, Cause: alertsearch.Restored}}}
	want := alertsearch.Loss{Node: "m", From: timeOf(10), Until: timeOf(51), Cause: alertsearch.Restored}
	if got := r.periods("m"); len(got) != 1 || got[0] != want {
		t.Errorf("got %+v", got)
	}
	for i := range r.Losses {
		r.Losses[i].Accepted, r.Losses[i].AcceptedFrom = true, 30
	}
	want.From, want.Accepted = timeOf(30), true
	if got := r.periods("m"); len(got) != 2 || got[0].Accepted || got[1] != want {
		t.Errorf("after accepting its end: %+v", got)
	}
}

func TestRecord_AJoinedGapKeepsItsNewestAlert(t *testing.T) {
	r := &record{Losses: []loss{{From: 10, Until: 50, Cause: alertsearch.Restored}, {From: 20, Until: 40, Cause: alertsearch.Vanished}}}
	r.Losses[1].File.Last.Time = 30
	if got := r.periods("m"); len(got) != 1 || !got[0].Newest.Equal(timeOf(30)) {
		t.Errorf("got %+v", got)
	}
}
