package rulesetapi

import (
	"slices"
	"testing"
)

func TestTechniques(t *testing.T) {
	w := newFixture(t)
	w.write("etc/rules/more.xml", `<group name="a,"><rule id="100900" level="3"><mitre><id>T1078</id><id>T1110</id></mitre></rule></group>`)
	got, err := w.api.Techniques(t.Context())
	if want := []string{"T1021", "T1078", "T1110"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
