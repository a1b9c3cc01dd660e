package command

import (
	"strings"
	"testing"
)

func TestReport_EscapesControlCharacters(t *testing.T) {
	const text = "\x1b\u009b\u202e"
	for _, asJSON := range []bool{false, true} {
		var out strings.Builder
		e := &Env{Out: &out}
		if err := e.Report(asJSON, text, text, true); err != nil || !strings.Contains(out.String(), `\u001b\u009b\u202e`) {
			t.Errorf("got %q, %v", out.String(), err)
		}
	}
}
