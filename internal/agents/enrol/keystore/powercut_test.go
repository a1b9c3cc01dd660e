package keystore

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestAdd_SyncsTheTimeBeforeTheKey(t *testing.T) {
	root, _ := newHome(t)
	hasAgent := func(name string) bool {
		text, _ := root.ReadFile(name)
		return bytes.Contains(text, []byte(" web-01 "))
	}
	var synced []string
	s, _ := start(t, root, Options{sync: func(f *os.File) error {
		m, _ := readMark(root)
		info, err := f.Stat()
		if err == nil && hasAgent(layout.AgentTimestamps) && !hasAgent(layout.Keys) && m.Open {
			synced = append(synced, info.Name())
		}
		return err
	}})
	_, err := s.Add(t.Context(), newcomer("web-01", "any"))
	check.Must(t, err)
	if !slices.Equal(synced, []string{"agents-timestamp", "queue"}) {
		t.Errorf("synced between the time and the key: %q", synced)
	}
}
