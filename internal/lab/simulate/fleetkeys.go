package simulate

import (
	"fmt"
	"slices"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
)

// Keys returns the keys that the agents received.
func (e *Enrolment) Keys() []agent.Key {
	e.tally.mu.Lock()
	defer e.tally.mu.Unlock()
	return slices.Clone(e.tally.keys)
}

// EnrolledKeys reads the client.keys in the node directory home and returns count keys
// that were created by an earlier Enrolment. It never returns the key of a real agent,
// and fails if there are too few.
func EnrolledKeys(home string, count int) ([]agent.Key, error) {
	var keys []agent.Key
	found := 0
	if _, err := keyadmin.Each(home, func(k agent.Key) {
		if k.Removed || !isEnrolName(k.Name, "") {
			return
		}
		found++
		if found <= count {
			keys = append(keys, k)
		}
	}); err != nil {
		return nil, err
	}
	if found < count {
		return nil, fmt.Errorf("%w: %s has keys of %d simulated agents, not of %d", ErrOptions, home, found, count)
	}
	return keys, nil
}
