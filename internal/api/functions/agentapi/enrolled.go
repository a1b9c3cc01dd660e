package agentapi

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// keysSettle is how long client.keys must have been unchanged before its content is
// cached. A file that was just written could change again without getting a new
// modification time.
const keysSettle = 2 * time.Second

// keyFile caches the set of agent IDs in client.keys.
type keyFile struct {
	mu   sync.Mutex
	info os.FileInfo // metadata of the cached file; nil if the cache is invalid
	ids  map[agent.ID]struct{}
}

// enrolled returns the IDs of the manager and of all agents that have a key. The caller
// must not modify the map.
func (k *keyFile) enrolled(root confine.Dir) (map[agent.ID]struct{}, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	file, info, err := home.OpenKeys(root)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return map[agent.ID]struct{}{agent.Manager: {}}, nil
	case err != nil:
		return nil, fmt.Errorf("read the agents' keys: %w", err)
	}
	defer file.Close()
	if k.info != nil && os.SameFile(k.info, info) && k.info.Size() == info.Size() && k.info.ModTime().Equal(info.ModTime()) {
		return k.ids, nil
	}
	have := map[agent.ID]struct{}{agent.Manager: {}}
	if _, err := agent.ReadKeys(file, agent.KeyLimits{}, func(key agent.Key) {
		if !key.Removed {
			have[key.ID] = struct{}{}
		}
	}); err != nil {
		return nil, fmt.Errorf("read the agents' keys: %w", err)
	}
	k.ids, k.info = have, nil
	if time.Since(info.ModTime()).Abs() > keysSettle {
		k.info = info
	}
	return have, nil
}

// allAgents returns the sorted IDs of the manager and of all agents that have a key.
func (x *Changes) allAgents() ([]string, error) {
	have, err := x.keys.enrolled(x.cfg.Home)
	if err != nil {
		return nil, err
	}
	ids := slices.Sorted(maps.Keys(have))
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = id.String()
	}
	return names, nil
}

// lookupID parses an agent ID and reports whether it is in the given set. It accepts
// only the canonical form, padded to three digits.
func lookupID(have map[agent.ID]struct{}, text string) (agent.ID, bool) {
	id, err := agent.ParseID(text)
	if err != nil || id.String() != text {
		return 0, false
	}
	_, ok := have[id]
	return id, ok
}

// enrolled parses the given agent IDs and returns those that are in client.keys. It
// records the manager (error 1703) and unknown IDs (error 1701) in r as failed items.
func (x *Changes) enrolled(texts []string, r *result.Affected) ([]agent.ID, error) {
	have, err := x.keys.enrolled(x.cfg.Home)
	if err != nil {
		return nil, err
	}
	if slices.Contains(texts, agent.Manager.String()) {
		fail(r, fault.ManagerAgent, agent.Manager.String())
	}
	ids := make([]agent.ID, 0, len(texts))
	for _, text := range texts {
		switch id, ok := lookupID(have, text); {
		case !ok:
			fail(r, fault.UnknownAgent, text)
		case id != agent.Manager:
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// isGroup reports whether a group with the given name exists.
func (x *Changes) isGroup(name string) bool {
	if !agent.IsGroupDirectory(name) {
		return false
	}
	info, err := x.cfg.Home.Lstat(layout.SharedDir + "/" + name)
	return err == nil && info.IsDir()
}
