package status

import (
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

func warning(name string) Declaration { return Declaration{Name: name, Severity: Warning} }

func critical(name string) Declaration { return Declaration{Name: name, Severity: Critical} }

func names(list []Condition) (names []string) {
	for _, c := range list {
		names = append(names, c.Name)
	}
	return names
}

func TestBoard_WorstAndOldestFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBoard()
		if b.Worst() != 0 || len(b.All()) != 0 {
			t.Error("a new board is not empty")
		}
		start := time.Now()
		b.Raise(warning("watch"), "The watch is off.", "Raise the limit.")
		if b.Worst() != Warning {
			t.Errorf("worst is %v", b.Worst())
		}
		time.Sleep(time.Minute)
		b.Raise(critical("held-back"), "Half of the files are gone.", "Bring them back.")
		b.Raise(warning("disk"), "a", "b")
		time.Sleep(time.Minute)
		b.Raise(warning("watch"), "The watch is still off.", "Raise the limit.")
		if diff := cmp.Diff([]string{"held-back", "watch", "disk"}, names(b.All())); diff != "" {
			t.Error(diff)
		}
		want := Condition{Name: "watch", Detail: "The watch is still off.", Remedy: "Raise the limit.", Severity: Warning, Since: start}
		if diff := cmp.Diff(want, b.All()[1]); diff != "" {
			t.Error(diff)
		}
		if b.Worst() != Critical {
			t.Errorf("worst is %v", b.Worst())
		}
		b.Clear(warning("held-back"))
		b.Clear(warning("held-back"))
		b.Raise(critical("watch"), "", "")
		if b.Worst() != Critical {
			t.Error("a condition that got worse is not known as worse")
		}
	})
}

func TestBoard_IsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := NewBoard()
		for i := range 2 * maxConditions {
			b.Raise(warning(fmt.Sprint("warning ", i)), "", "")
			time.Sleep(time.Millisecond)
		}
		if n := len(b.All()); n != maxConditions {
			t.Errorf("%d conditions, want %d", n, maxConditions)
		}
		b.Raise(critical("critical"), "", "")
		if all := b.All(); len(all) != maxConditions || all[0].Name != "critical" || all[1].Name != "warning 0" {
			t.Errorf("a critical condition found no place: %d conditions", len(all))
		}
		for i := range 2 * maxConditions {
			b.Raise(critical(fmt.Sprint("critical ", i)), "", "")
		}
		if n := len(b.All()); n != maxConditions {
			t.Errorf("%d conditions, want %d", n, maxConditions)
		}
	})
}

func TestBoard_Nil(t *testing.T) {
	var b *Board
	b.Raise(critical("a"), "", "")
	b.Clear(warning("a"))
	b.Replace(Conditions{warning("a").With("", "")})
	if b.All() != nil || b.Worst() != 0 {
		t.Error("a nil board holds something")
	}
}

func TestBoard_ManyAtOnce(t *testing.T) {
	b := NewBoard()
	var wg sync.WaitGroup
	for w := range 8 {
		wg.Go(func() {
			for range 100 {
				b.Raise(warning(fmt.Sprint(w)), "", "")
				b.All()
				b.Worst()
				b.Clear(warning(fmt.Sprint(w)))
			}
		})
	}
	wg.Wait()
	if len(b.All()) != 0 {
		t.Error("something is left")
	}
}

func TestCondition_JSON(t *testing.T) {
	c := Condition{Name: "a", Detail: "b", Remedy: "c", Severity: Critical, Since: time.Date(2026, 11, 22, 11, 0, 0, 0, time.UTC)}
	data, err := json.Marshal(c)
	if want := `{"name":"a","detail":"b","remedy":"c","severity":"critical","since":"2026-11-22T11:00:00Z"}`; err != nil || string(data) != want {
		t.Errorf("got %s, %v", data, err)
	}
	var back Condition
	if err := json.Unmarshal(data, &back); err != nil || !cmp.Equal(back, c) {
		t.Errorf("got %+v, %v", back, err)
	}
	for _, bad := range []string{`{"severity":"awful"}`, `{"severity":7}`} {
		if err := json.Unmarshal([]byte(bad), &back); err == nil {
			t.Errorf("%s was read", bad)
		}
	}
	if got := Severity(9).String(); got != "severity 9" {
		t.Errorf("got %q", got)
	}
}

func TestBoard_ClearOwn(t *testing.T) {
	board := NewBoard()
	scope := board.Scope()
	board.Raise(critical("node"), "", "")
	scope.Raise(warning("role"), "", "")
	scope.Raise(warning("taken over"), "", "")
	board.Raise(warning("taken over"), "", "")
	if got := len(board.All()); got != 3 {
		t.Errorf("the board shows %d conditions, want 3", got)
	}
	scope.ClearOwn()
	if diff := cmp.Diff([]string{"node", "taken over"}, names(board.All())); diff != "" {
		t.Errorf("conditions (-want +got):\n%s", diff)
	}
}

func TestBoard_Replace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		board := NewBoard()
		scope := board.Scope()
		start := time.Now()
		board.Raise(warning("other"), "", "")
		scope.Replace(Conditions{warning("ends").With("", ""), warning("stays").With("old", "")})
		time.Sleep(time.Minute)
		scope.Replace(Conditions{critical("stays").With("new", ""), warning("begins").Unless("stays").With("", "")})
		want := Conditions{
			{Name: "stays", Detail: "new", Severity: Critical, Since: start},
			{Name: "other", Severity: Warning, Since: start},
			{Name: "begins", Severity: Warning, Since: time.Now(), CoveredBy: []string{"stays"}},
		}
		if diff := cmp.Diff(want, board.All()); diff != "" {
			t.Errorf("conditions (-want +got):\n%s", diff)
		}
	})
}
