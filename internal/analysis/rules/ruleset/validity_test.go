package ruleset

import (
	"testing"
	"time"
)

func TestValidity_EndsWhenTheClockGoesBackBeforeAnExpiry(t *testing.T) {
	expires := time.Now().AddDate(0, 1, 0)
	const name = "etc/rules/zz_silenced_900001.xml"
	source := &Source{Rules: []File{{Name: name, Text: []byte(Terms{Expires: expires}.WriteInto(name, ""))}}}
	for years, want := range []bool{false, true} {
		if _, valid, _ := source.withoutExpired(time.Now().AddDate(years, 0, 0)); valid.HasExpired() != want {
			t.Errorf("compiled %d years ahead: got %+v", years, valid)
		}
	}
}
