package status

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestDeclaration_Variants(t *testing.T) {
	d := Declaration{
		Name:      "late:",
		Subject:   "DESTINATION",
		Severity:  Warning,
		Title:     "Alerts are late",
		CoveredBy: []string{"failing:", "off"},
		Planned:   true,
	}
	want := Condition{
		Name: "late:mail", Detail: "a", Remedy: "b", Severity: Critical,
		Title: "Alerts are late", CoveredBy: []string{"failing:mail", "off", "full"}, Planned: true,
	}
	if diff := cmp.Diff(want, d.For("mail").As(Critical).Unless("full").With("a", "b")); diff != "" {
		t.Errorf("condition (-want +got):\n%s", diff)
	}
}

func TestDeclaration_VariantsAreIndependent(t *testing.T) {
	d := Declaration{CoveredBy: slices.Grow([]string{"a:"}, 4)}
	got := [][]string{d.CoveredBy, d.Unless("b").CoveredBy, d.Unless("c").CoveredBy, d.For("x").CoveredBy}
	want := [][]string{{"a:"}, {"a:", "b"}, {"a:", "c"}, {"a:x"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("CoveredBy (-want +got):\n%s", diff)
	}
}

func TestCondition_JSONHasDeclaredFields(t *testing.T) {
	d := Declaration{Name: "a", Severity: Warning, Title: "T", CoveredBy: []string{"x"}, Planned: true}
	const want = `{"name":"a","detail":"b","remedy":"c","severity":"warning","since":"0001-01-01T00:00:00Z","title":"T","covered_by":["x"],"planned":true}`
	if data, err := json.Marshal(d.With("b", "c")); err != nil || string(data) != want {
		t.Errorf("got %s, %v", data, err)
	}
}
