package keystore

import (
	"errors"
	"io/fs"
	"slices"
	"sync"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
)

// maxNames bounds the names that are remembered for one agent.
const maxNames = 16

// renames is the content of layout.AgentNames.
type renames struct {
	Version int                 `json:"version"`
	Names   map[string][]string `json:"names"` // by id: the names of one agent, the latest last
}

var renamesFile = statefile.File[renames]{Name: layout.AgentNames, Mode: 0o640, Version: 1}

// Holders distinguishes the current holder of an agent id from its former holders. It compares names,
// because every stored alert has the agent's name. It is safe for concurrent use.
type Holders struct {
	home confine.Dir
	keys *keytable.Table

	keepsFile bool // the file may have renames that names lacks

	mu    sync.Mutex
	names map[string][]string
}

// OpenHolders reads the renames of a home. After an error, the result knows no renames. Unless
// the file is damaged, it then keeps new renames only in memory.
func OpenHolders(home confine.Dir, keys *keytable.Table) (*Holders, error) {
	saved, err := statefile.Load(home, renamesFile)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if saved.Names == nil {
		saved.Names = map[string][]string{}
	}
	return &Holders{home: home, keys: keys, keepsFile: statefile.MustKeep(err), names: saved.Names}, err
}

// IsFormer reports whether an alert with this id and name is from another agent than the id's holder.
func (h *Holders) IsFormer(id agent.ID, name agent.NameHash) bool {
	key, exists := h.keys.Text().Key(id)
	isName := func(known string) bool { return agent.HashName(known) == name }
	if !exists || id == agent.Manager || name == 0 || isName(key.Name) {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	names := h.names[id.String()]
	return !slices.Contains(names, key.Name) || !slices.ContainsFunc(names, isName)
}

// Has reports whether an agent with this id has a key.
func (h *Holders) Has(id agent.ID) bool {
	_, exists := h.keys.Text().Key(id)
	return exists
}

// IsSameAgent reports whether two names are equal, or one agent with this id has had both.
func (h *Holders) IsSameAgent(id agent.ID, a, b agent.NameHash) bool {
	if a == b {
		return true
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	hasHad := func(name agent.NameHash) bool {
		return slices.ContainsFunc(h.names[id.String()], func(known string) bool { return agent.HashName(known) == name })
	}
	return hasHad(a) && hasHad(b)
}

// Renamed records that agents have kept their keys under new names. former has their earlier names.
func (h *Holders) Renamed(former map[agent.ID]string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, name := range former {
		key, _ := h.keys.Text().Key(id)
		names := h.names[id.String()]
		if !slices.Contains(names, name) {
			names = []string{name}
		}
		if !slices.Contains(names, key.Name) {
			names = append(names, key.Name)
		}
		h.names[id.String()] = names[max(len(names)-maxNames, 0):]
	}
	if h.keepsFile {
		return nil
	}
	return statefile.Save(h.home, renamesFile, renames{renamesFile.Version, h.names})
}
