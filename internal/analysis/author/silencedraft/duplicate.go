package silencedraft

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/rules/ruleset"
)

// CheckNew returns an error if a saved silence already silences all events that the draft would.
// Undoing one of the two would otherwise leave the events silenced.
func CheckNew(draft, saved File) error {
	if covers(saved, draft) && isInForce(saved) {
		return errCovered(saved.Name)
	}
	return nil
}

func covers(wide, narrow File) bool {
	w, wideErr := Read(wide)
	n, narrowErr := Read(narrow)
	if wideErr != nil || narrowErr != nil || w.Rule != n.Rule {
		return false
	}
	isExtra := func(c Condition) bool { return !slices.Contains(n.Conditions, c) }
	return !slices.ContainsFunc(w.Conditions, isExtra)
}

func isInForce(f File) bool {
	terms, err := ruleset.ReadTerms(f.Text)
	return err == nil && !terms.HasExpiredAt(time.Now())
}

func errCovered(file string) error {
	return fmt.Errorf("silence %s covers these events already; change its expiry, or undo it first", ID(file))
}

// ID returns the ID by which users know the silence in a file.
func ID(file string) string {
	name := strings.TrimPrefix(path.Base(file), filePrefix)
	return strings.TrimSuffix(name, path.Ext(name))
}
