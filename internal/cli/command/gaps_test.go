package command

import (
	"errors"
	"strings"
	"testing"

	"testudo/internal/cluster/exchange/fanout"
)

func TestEndWithGaps(t *testing.T) {
	older := []fanout.Gap{{Node: "w\x1b", Reason: fanout.TooOld, Detail: "it runs an older Testudo"}}
	for _, c := range []struct {
		err  error
		gaps []fanout.Gap
		code int
	}{
		{nil, nil, ExitDone},
		{nil, older, ExitIncomplete},
		{errors.New("it failed"), older, ExitFailed},
	} {
		var stderr strings.Builder
		var e Env
		e.Ctx = t.Context()
		e.Err = &stderr
		code := e.Finish("testudo", e.EndWithGaps(c.err, c.gaps))
		text := stderr.String()
		if code != c.code || strings.Count(text, "older Testudo") != len(c.gaps) || strings.Contains(text, "\x1b") {
			t.Errorf("%v and %q: exit code %d after %q", c.err, c.gaps, code, text)
		}
	}
}
