package status

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"
)

// Severity says how serious a [Condition] or another finding is.
type Severity int

const (
	// Note marks a fact that isn't a problem. No Condition has this severity.
	Note Severity = iota
	// Warning means that the node still does all of its work.
	Warning
	// Critical means that the node can't do some of its work.
	Critical
)

// String returns the name of the severity in lower case.
func (s Severity) String() string {
	switch s {
	case Note:
		return "note"
	case Warning:
		return "warning"
	case Critical:
		return "critical"
	}
	return fmt.Sprintf("severity %d", int(s))
}

// MarshalJSON encodes the severity as its name.
func (s Severity) MarshalJSON() ([]byte, error) { return json.Marshal(s.String()) }

// UnmarshalJSON decodes "note", "warning" or "critical".
func (s *Severity) UnmarshalJSON(data []byte) error {
	var word string
	if err := json.Unmarshal(data, &word); err != nil {
		return fmt.Errorf("read severity: %w", err)
	}
	for _, known := range []Severity{Note, Warning, Critical} {
		if word == known.String() {
			*s = known
			return nil
		}
	}
	return fmt.Errorf("read severity: unknown value %q", word)
}

// maxConditions is the maximum number of conditions on a Board. The limit is needed
// because a condition's name may come from a peer.
const maxConditions = 256

// Board holds a node's current health problems, each as a [Condition]. It is safe for
// concurrent use. A nil *Board discards all conditions.
type Board struct{ *conditionSet }

// conditionSet is the state that a Board shares with its scopes.
type conditionSet struct {
	created time.Time

	mu         sync.Mutex
	conditions map[string]Condition
	raisedBy   map[string]*Board // the Board that raised each entry of conditions
}

// NewBoard returns an empty board.
func NewBoard() *Board {
	return &Board{&conditionSet{
		created:    time.Now(),
		conditions: make(map[string]Condition),
		raisedBy:   make(map[string]*Board),
	}}
}

// Age returns how long the board has existed, and so how long its node has had to notice problems.
func (b *Board) Age() time.Duration {
	if b == nil {
		return 0
	}
	return time.Since(b.created)
}

// Scope returns another handle to the same board, for components that stop before the node
// does. When they stop, call ClearOwn on the handle to remove their conditions.
func (b *Board) Scope() *Board {
	if b == nil {
		return nil
	}
	return &Board{b.conditionSet}
}

// ClearOwn removes the conditions that were last raised through b.
func (b *Board) ClearOwn() { b.Replace(nil) }

// Replace atomically makes list the conditions of this scope. It raises them as Raise does,
// and removes the others that were last raised through b.
func (b *Board) Replace(list Conditions) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for name, by := range b.raisedBy {
		isListed := slices.ContainsFunc(list, func(c Condition) bool { return c.Name == name })
		if by == b && !isListed {
			b.clearLocked(name)
		}
	}
	for _, c := range list {
		b.raiseLocked(c)
	}
}

// Raise adds a condition. If one with this name exists, Raise updates it but keeps its
// Since time. A full board (256 conditions) ignores new warnings, and drops its newest
// warning to make room for a critical condition.
func (b *Board) Raise(d Declaration, detail, remedy string) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.raiseLocked(d.With(detail, remedy))
}

func (b *Board) raiseLocked(c Condition) {
	c.Since = time.Now()
	if old, ok := b.conditions[c.Name]; ok {
		c.Since = old.Since
	} else if len(b.conditions) >= maxConditions && !b.makeRoomLocked(c.Severity) {
		return
	}
	b.conditions[c.Name] = c
	b.raisedBy[c.Name] = b
}

// makeRoomLocked tries to make room on a full board for a new condition of the given
// severity, and reports whether it did. Only a critical condition gets room: the newest
// warning is dropped for it.
func (b *Board) makeRoomLocked(severity Severity) bool {
	if severity < Critical {
		return false
	}
	sorted := b.sortedLocked()
	last := sorted[len(sorted)-1]
	if last.Severity >= Critical {
		return false
	}
	b.clearLocked(last.Name)
	return true
}

// Clear removes a condition if it is raised.
func (b *Board) Clear(d Declaration) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clearLocked(d.Name)
}

func (b *Board) clearLocked(name string) {
	delete(b.conditions, name)
	delete(b.raisedBy, name)
}

// All returns a copy of the raised conditions, sorted by descending severity and then
// by age, the oldest first.
func (b *Board) All() Conditions {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.sortedLocked()
}

func (b *Board) sortedLocked() []Condition {
	list := make([]Condition, 0, len(b.conditions))
	for _, c := range b.conditions {
		list = append(list, c)
	}
	slices.SortFunc(list, func(x, y Condition) int {
		return cmp.Or(cmp.Compare(y.Severity, x.Severity), x.Since.Compare(y.Since), cmp.Compare(x.Name, y.Name))
	})
	return list
}

// Worst returns the highest severity on the board, or Note if the board is empty.
func (b *Board) Worst() Severity {
	if b == nil {
		return 0
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	var worst Severity
	for _, c := range b.conditions {
		worst = max(worst, c.Severity)
	}
	return worst
}
