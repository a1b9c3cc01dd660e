package wdb

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
)

func TestSelectGroups_ACutIsLogged(t *testing.T) {
	var log strings.Builder
	w := newWorld(t, Options{})
	s := NewServer(w.store, nil, Options{Log: slog.New(slog.NewTextHandler(&log, nil))})
	s.groups(t.Context(), "")
	if log.Len() > 0 {
		t.Errorf("a whole answer is logged: %s", &log)
	}
	for i := range 250 {
		w.want(fmt.Sprintf("global insert-agent-group %0255d", i), "ok")
	}
	for range 2 {
		if r := s.groups(t.Context(), ""); !strings.HasPrefix(string(r), "ok [") {
			t.Errorf("got %.40s", r)
		}
	}
	if strings.Count(log.String(), "is cut at 64 KiB") != 1 {
		t.Errorf("want one warning, got: %s", &log)
	}
}
