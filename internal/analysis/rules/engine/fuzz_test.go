package engine

import (
	"testing"

	"testudo/internal/analysis/event"
)

// FuzzProcess checks that Wazuh's stock ruleset gives the same verdict with and without
// the indexes.
func FuzzProcess(f *testing.F) {
	for _, message := range usualDay(30) {
		f.Add(message)
	}
	f.Add(`1:x:{"win":{"system":{"providerName":"Microsoft-Windows-Sysmon","eventID":"1"},"eventdata":{"image":"C:\\a.exe"}}}`)
	rules := load(f, shippedFiles(f), shippedSettings)
	indexed, plain := session(f, rules), session(f, rules)
	plain.noIndex = true
	f.Fuzz(func(t *testing.T, message string) {
		e := new(event.Event)
		if e.Parse(message, testStart, "vm") != nil {
			return
		}
		got := text(t, indexed.Process(e))
		if err := e.Parse(message, testStart, "vm"); err != nil {
			t.Fatal(err)
		}
		if want := text(t, plain.Process(e)); got != want {
			t.Errorf("%q\nindexed %s\nplain   %s", message, got, want)
		}
	})
}
