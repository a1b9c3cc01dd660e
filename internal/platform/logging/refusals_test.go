package logging

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRefusals_OnceAndThenWithACount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		var r Refusals
		for range 30 {
			r.Log(slog.New(slog.NewTextHandler(&log, nil)), slog.LevelWarn, "refused", slog.String("by", "limit"))
			time.Sleep(time.Minute)
		}
		got := strings.Split(strings.TrimSpace(log.String()), "\n")
		if len(got) != 3 || strings.Contains(got[0], "repeated") || !strings.Contains(got[1], "repeated=10") || !strings.Contains(got[2], "by=limit") {
			t.Errorf("log:\n%s", strings.Join(got, "\n"))
		}
	})
}

func TestRefusals_AreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		var r Refusals
		for i := range 10000 {
			r.Log(slog.New(slog.NewTextHandler(&log, nil)), slog.LevelError, fmt.Sprint("line ", i))
		}
		if n := strings.Count(log.String(), "\n"); n != maxRefusals+1 || len(r.lines) != maxRefusals {
			t.Errorf("%d lines written, %d kept; want %d and one more", n, len(r.lines), maxRefusals)
		}
		if !strings.Contains(log.String(), `Too many different peer errors to log them all. One of them: line 64"`) {
			t.Error("the overflow line is missing")
		}
		time.Sleep(refusalInterval) // wait until r has forgotten the lines above
		r.Log(slog.New(slog.NewTextHandler(&log, nil)), slog.LevelError, "new")
		if !strings.HasSuffix(log.String(), "msg=new\n") {
			t.Error("a new line is not written ten minutes later")
		}
	})
}
