package droppedinput

import (
	"bytes"
	"log/slog"
	"strconv"
	"strings"
	"testing"
)

func TestLog_AFloodHidesNobody(t *testing.T) {
	for name, note := range map[string]func(*Log, slog.Level, Reason, string, string, ...slog.Attr){"Note": (*Log).Note, "NoteEach": (*Log).NoteEach} {
		var text bytes.Buffer
		log := New(slog.New(slog.NewTextHandler(&text, nil)), nil)
		for i := range 5000 {
			note(log, slog.LevelWarn, Reason{Name: "garbage"}, "one", "Dropped.")
			note(log, slog.LevelWarn, Reason{Name: "forged"}, strconv.Itoa(i), "Dropped.")
		}
		note(log, slog.LevelWarn, Reason{Name: "garbage"}, "two", "Dropped.")
		note(log, slog.LevelWarn, Reason{Name: "too long"}, "one", "Cut.")
		for _, want := range []string{"sender=one reason=garbage", "sender=two reason=garbage", `sender=one reason="too long"`} {
			if !strings.Contains(text.String(), want) {
				t.Errorf("%s: the log lacks %s", name, want)
			}
		}
		if lines := strings.Count(text.String(), "\n"); lines > 1000 || name == "Note" && lines > 70 {
			t.Errorf("%s: %d lines", name, lines)
		}
	}
}
