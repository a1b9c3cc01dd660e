package keystore

import (
	"context"
	"encoding/json"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/confine"
)

// MaxReserved is the highest id that a worker or an alert can mark as used. The limit keeps a false
// report from using up all ids.
const MaxReserved = maxID / 2

// Reserve makes the store give only ids above highest. It ignores an id above MaxReserved.
func (s *Store) Reserve(ctx context.Context, highest int) error {
	if highest > MaxReserved || highest <= s.text().Summary().Highest {
		return nil
	}
	for old := s.reserved.Load(); int64(highest) > old; old = s.reserved.Load() {
		s.reserved.CompareAndSwap(old, int64(highest))
	}
	return RecordHighest(ctx, s.root, highest)
}

// RecordHighest raises the highest agent id in the state file of a home.
func RecordHighest(ctx context.Context, root confine.Dir, highest int) error {
	release, err := lockKeys(ctx, root)
	if err != nil {
		return err
	}
	defer release()
	return (&Guard{root: root}).RecordHighest(agent.ID(highest))
}

// RaisedMark returns the text of a state file with a higher id, or nil if text has that id already.
func RaisedMark(text []byte, highest int) []byte {
	var m mark
	_ = json.Unmarshal(text, &m) // a missing or damaged file counts as empty
	if highest <= m.Highest {
		return nil
	}
	m.Highest = min(highest, maxID)
	raised, _ := json.Marshal(m) // can't fail
	return append(raised, '\n')
}
