package match

import (
	"strings"
	"testing"
)

func TestMeter_PausesLongSearches(t *testing.T) {
	for _, c := range []struct {
		language Language
		pattern  string
		filler   int
	}{{PCRE2, `(\w+).*again\1`, 500}, {OSRegex, `\w+a\w+a\w+again\d|z againz`, 30000}} {
		p, err := Compile(c.language, c.pattern)
		if err != nil {
			t.Fatal(err)
		}
		var meter Meter
		pauses, held := 0, 0
		meter.Pause = func(bytes int) {
			meter.Work = 0
			pauses++
			held = max(held, bytes)
		}
		matched, _ := p.Try(strings.Repeat("a", c.filler)+" z againz", &meter)
		if !matched || pauses < 3 || held == 0 {
			t.Errorf("%s: matched %v, after %d pauses with %d bytes", c.pattern, matched, pauses, held)
		}
	}
}
