package fleetapi

import (
	"fmt"
	"testing"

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
