package forward

import (
	"strings"
	"testing"
)

func TestMasked_KeepsTheHost(t *testing.T) {
	a, _ := JSON.Parse(strings.NewReplacer("a log", "mysql -pweb-01", `"m"`, `"web-01"`).Replace(record(JSON, 12, "Ran with web-01")))
	masked := a.Masked()
	want := strings.NewReplacer("-pweb-01", "-p***", "with web-01", "with ***", "\n", "").Replace(a.Record)
	if masked.Record != want || masked.Description != "Ran with ***" || a.Description != "Ran with web-01" {
		t.Errorf("got %+v", masked)
	}
}

func TestMessage_MasksBeforeItShortens(t *testing.T) {
	a, _ := JSON.Parse(strings.Replace(record(JSON, 12, "d"), "a log", "https://ann:"+strings.Repeat("sesame", maxSampleBytes)+"@host", 1))
	var m message
	m.keep(a, smallBacklog+1)
	if !strings.Contains(m.sample.Record, "https://ann:***@host") {
		t.Errorf("got %.300s", m.sample.Record)
	}
}
