package logging

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		log := Limited(slog.New(slog.NewTextHandler(&out, nil)))
		for range 1000 {
			log.Warn("refused")
			log.With("from", "elsewhere").Warn("refused")
		}
		if got := strings.Count(out.String(), "msg=refused"); got != lineBurst {
			t.Errorf("%d lines at once, want %d", got, lineBurst)
		}
		out.Reset()
		time.Sleep(time.Second)
		log.Warn("refused")
		if got := out.String(); !strings.Contains(got, "lines=1800") || strings.Count(got, "\n") != 2 {
			t.Errorf("a second later: %s", got)
		}
	})
}
