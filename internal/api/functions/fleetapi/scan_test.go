package fleetapi

import (
	"testing"

	"testudo/internal/agents/vulnerability/finding"
	"testudo/internal/installation/errcode"
)

func TestIsScanningOff_OnlyIfNobodyHasFindings(t *testing.T) {
	for why, want := range map[string]bool{
		"No feed has been imported": true,
		stillStarting:               false,
		finding.WazuhScans + ", so Testudo's stays off": false,
	} {
		if got := IsScanningOff(errcode.New(errcode.NoScanner, why)); got != want {
			t.Errorf("%q: got %t, want %t", why, got, want)
		}
	}
}
