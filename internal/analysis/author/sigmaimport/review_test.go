package sigmaimport

import (
	"context"
	"testing"

	"testudo/internal/analysis/rules/sigma"
)

// Package sigmarefresh tests the rest of a Review. Real rules would need 128 MiB to displace others.
func TestDisplaced(t *testing.T) {
	u := &Update{Dir: "etc/rules/sigma/public", home: newHome(t, tree{})}
	imported, own := &sigma.Rule{File: u.Dir + "/a.yml"}, &sigma.Rule{File: "etc/rules/own.yml"}
	countsImported := &sigma.Rule{File: "etc/rules/count.yml", Correlation: &sigma.Correlation{Inputs: []*sigma.Rule{imported}}}
	silences := []sigma.Filter{{File: "etc/rules/silence.yml"}}
	before := &sigma.Set{Rules: []*sigma.Rule{imported, own, countsImported}, Filters: silences}
	for want, after := range map[string]*sigma.Set{
		"":                      {Rules: []*sigma.Rule{own}, Filters: silences},
		"etc/rules/own.yml":     {Rules: []*sigma.Rule{imported}, Filters: silences},
		"etc/rules/silence.yml": {Rules: before.Rules},
	} {
		if got := u.displaced(before, after); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestUnpack_StopsWithItsContext(t *testing.T) {
	archive := tree{"a.yml": rule("a", "high", "test")}.tarGz()
	ctx, cancel := context.WithCancel(t.Context())
	must(Unpack(ctx, archive))
	cancel()
	if _, err := Unpack(ctx, archive); err == nil {
		t.Error("the archive was unpacked")
	}
}
