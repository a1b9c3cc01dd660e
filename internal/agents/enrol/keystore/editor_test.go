package keystore

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

func TestStore_CleansAnEditorsFile(t *testing.T) {
	for _, saved := range []string{"\ufeff001 a any aa\r\n002 b any bb\r\n", "001\ta any aa \r002 b any bb\r"} {
		synctest.Test(t, func(t *testing.T) {
			root, dir := newHome(t)
			write(t, dir, layout.Keys, saved)
			markCrashed(t, dir, 2)
			s, stop := start(t, root, Options{CheckInterval: time.Second})
			defer stop()
			if s.Len() != 2 {
				t.Errorf("%q: %d agents", saved, s.Len())
			}
			time.Sleep(time.Second) // simulated time
			synctest.Wait()
			wantFile(t, dir, layout.Keys, "001 a any aa\n002 b any bb\n")
		})
	}
}

func TestStore_LeavesAnUnreadableFileAlone(t *testing.T) {
	const wide = "\xff\xfe0\x000\x001\x00\n\x00"
	root, dir := newHome(t)
	s, stop := start(t, root, Options{})
	first := mustAdd(t, s, newcomer("a", "any"))
	write(t, dir, layout.Keys, wide)
	if _, err := s.Add(t.Context(), newcomer("b", "any")); !errors.Is(err, agent.ErrKeysUnreadable) || s.Len() != 1 {
		t.Errorf("%d agents, %v", s.Len(), err)
	}
	stop()
	markCrashed(t, dir, 1)
	s, _ = start(t, root, Options{})
	if _, err := s.Add(t.Context(), newcomer("b", "any")); !errors.Is(err, agent.ErrKeysUnreadable) {
		t.Errorf("after a start: %v", err)
	}
	wantFile(t, dir, layout.Keys, wide)
	write(t, dir, layout.Keys, lineText(first))
	mustAdd(t, s, newcomer("b", "any"))
}
