package sharedkey

import (
	"encoding/json"
	"errors"
	"slices"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/statefile"
)

// Table holds the state.
var Table = &ledger.Declaration{
	Name:         "shared-key",
	Holds:        "the shared keys and the nodes that use them",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.Merge(ledger.KeepPresent.Text, keepKeys),
	IfLost:       "If the shared key was changed since the backup, the earlier one is valid again; set the present one in etc/ossec.conf.",
	IfUnreadable: ledger.RefuseToStart,
	Check:        checkState,
}

const (
	stateRecord  = "state"
	stateVersion = 1
)

// state is the master's stored record. It is empty until a node connects with the key or the key is
// rotated, so a cluster of joined nodes doesn't replicate the key.
type state struct {
	Version int             `json:"version"`
	Keys    []string        `json:"keys"`              // the current key, then the previous ones
	Rotated bool            `json:"rotated,omitempty"` // the current key is from a rotation, not from an edit
	Users   map[string]user `json:"users"`             // by name; the masters are among them
	// Restored is set if a restore may have put an earlier <key> into the master's ossec.conf.
	Restored bool `json:"restored,omitempty"`
}

// user is the record of a node that has a <key>.
type user struct {
	Key     string `json:"key"`               // the fingerprint of the key that it was last seen with
	Follows bool   `json:"follows,omitempty"` // it takes a new key from the master
}

func checkState(key string, value []byte) error {
	if key != stateRecord {
		return nil
	}
	var s state
	err := json.Unmarshal(value, &s)
	switch {
	case s.Version > stateVersion:
		return statefile.ErrTooNew
	case err != nil:
		return errors.New("it isn't JSON of the expected form") // the decoder's error could quote a key
	case s.Version != stateVersion || s.Users == nil || slices.ContainsFunc(s.Keys, isInvalidKey):
		return errors.New("a field is missing or invalid")
	}
	return nil
}

// stateOf returns the state in records that have passed checkState.
func stateOf(records ledger.Records) state {
	s := state{Version: stateVersion, Users: map[string]user{}}
	_ = json.Unmarshal(records[stateRecord], &s) // the record may be missing
	return s
}

// keepKeys keeps a restore from undoing a rotation. It marks the state, because the next master would
// otherwise take the backup's <key> for an operator's edit.
func keepKeys(r ledger.Restore) (ledger.Records, bool) {
	present, backup := stateOf(r.Present), stateOf(r.Backup)
	isInUse := r.IsCurrent || present.Rotated // nobody rotates the key of a new installation
	switch {
	case !isInUse || len(present.Keys) == 0:
		return r.Backup, false
	case len(backup.Keys) > 0 && backup.Keys[0] == present.Keys[0]:
		return r.Present, true
	}
	present.Restored = true
	text, _ := json.Marshal(present) // can't fail
	return ledger.Records{stateRecord: text}, true
}
