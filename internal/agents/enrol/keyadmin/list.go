package keyadmin

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

// Each calls take for every key in client.keys of the installation directory dir, in
// file order and including removed agents. It skips malformed lines and returns them in
// bad. A missing file counts as empty.
func Each(dir string, take func(agent.Key)) (bad []agent.LineError, err error) {
	file, err := os.Open(filepath.Join(dir, layout.Keys))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the keys: %w", err)
	}
	defer file.Close()
	if bad, err = agent.ReadKeys(file, agent.KeyLimits{}, take); err != nil {
		return bad, fmt.Errorf("read the keys of %s: %w", dir, err)
	}
	return bad, nil
}

// ErrUnknown is returned for an agent that has no key.
var ErrUnknown = errors.New("there is no such agent")

// Find returns the key of the agent with the given id, ignoring removed agents. It
// prefers an id that is spelled exactly the same. Otherwise it accepts an id that
// differs only in leading zeros, so that 7 finds 007, provided that there is only one.
func Find(dir, id string) (agent.Key, error) {
	number, err := agent.ParseID(id)
	if err != nil {
		return agent.Key{}, fmt.Errorf("%.20q: %w", id, err)
	}
	var exact, same []agent.Key
	_, err = Each(dir, func(k agent.Key) {
		switch {
		case k.Removed:
		case k.Text == id:
			exact = append(exact, k)
		case k.ID == number:
			same = append(same, k)
		}
	})
	switch {
	case err != nil:
		return agent.Key{}, err
	case len(exact) > 0:
		return exact[0], nil
	case len(same) == 1:
		return same[0], nil
	case len(same) > 1:
		return agent.Key{}, fmt.Errorf("agent %s: several ids have this number; spell the id as the list shows it", id)
	}
	return agent.Key{}, fmt.Errorf("agent %s: %w", id, ErrUnknown)
}

// By selects whether Lookup matches ids, names or both.
type By string

// The values of By.
const (
	ByAny  By = "any"
	ByID   By = "id"
	ByName By = "name"
)

// ErrAmbiguous is returned by Lookup when several agents match.
var ErrAmbiguous = errors.New("several agents match")

// Lookup returns the key of the agent whose id (see Find) or name equals word. It
// returns ErrAmbiguous if several agents match.
func Lookup(dir, word string, by By) (agent.Key, error) {
	if by == ByID {
		return Find(dir, word)
	}
	var found []agent.Key
	if _, err := agent.ParseID(word); err == nil && by == ByAny {
		key, err := Find(dir, word)
		if err != nil && !errors.Is(err, ErrUnknown) {
			return agent.Key{}, err
		}
		if err == nil && key.Name != word {
			found = append(found, key)
		}
	}
	_, err := Each(dir, func(k agent.Key) {
		if !k.Removed && k.Name == word {
			found = append(found, k)
		}
	})
	switch {
	case err != nil:
		return agent.Key{}, err
	case len(found) == 0:
		return agent.Key{}, fmt.Errorf("agent %s: %w", word, ErrUnknown)
	case len(found) == 1:
		return found[0], nil
	}
	matches := make([]string, len(found))
	for i, k := range found {
		matches[i] = fmt.Sprintf("%s (%s)", k.Text, k.Name)
	}
	return agent.Key{}, fmt.Errorf("%w %s: %s", ErrAmbiguous, word, strings.Join(matches, ", "))
}
