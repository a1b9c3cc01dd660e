package fleetapi

import (
	"fmt"
	"testing"
	"time"

	"testudo/internal/agents/db/hostfacts"
)

func TestCoverage_StatesAGeneralLimitOnce(t *testing.T) {
	w := newShop(t)
	for _, e := range w.entries[1:3] {
		e.Host.Packages = append(e.Host.Packages, handles(hostfacts.Package{Name: "lxd", Format: "snap"})...)
	}
	a := ask(w, Exposed, Query{Group: "web"})
	if len(a.Lacks) > 0 || len(a.Notes) != 1 {
		t.Errorf("got %+v", a.Coverage)
	}
	wantTexts(t, fmt.Sprint(a.Notes), "Snaps")
}

func TestCoverage_Sentences(t *testing.T) {
	c := Coverage{
		Lacks: []Lack{{Reason: "it hasn't reported its system", Count: 2}, {Reason: "its node is down", Count: 1}},
		Feeds: []Feed{
			{Name: "kev", Published: time.Now()},
			{Name: "debian-12", Published: time.Unix(0, 0), AgeDays: 9, IsOld: true},
			{Name: "windows", Published: time.Now()},
		},
	}
	wantTexts(t, fmt.Sprint(c.Sentences()),
		"they haven't reported their system.", "its node is down.", "3 feeds, 1 outdated; the oldest is debian-12 of 1970-01-01 (9 days old).")
}
