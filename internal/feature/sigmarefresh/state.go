package sigmarefresh

import (
	"context"
	"encoding/json"
	"time"

	"testudo/internal/analysis/author/sigmaimport"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/statefile"
)

// Table has one record, with the state of the release.
var Table = &ledger.Declaration{
	Name:            "sigma",
	Holds:           "the last check and update of the Sigma rules from a URL",
	Storage:         ledger.MasterTable,
	OnRestore:       ledger.GoBack,
	IfUnreadable:    ledger.SetAside,
	IfLost:          "With sigma.url, the master installs the current release, even if that was rolled back in the meantime.",
	WhileUnreadable: "The Sigma rules from a URL get no updates meanwhile.",
	Check: func(_ string, value []byte) error {
		_, err := statefile.Decode(stateFormat, value)
		return err
	},
}

const stateKey = "release"

var stateFormat = statefile.File[state]{Name: "the state of the Sigma rules", Version: 1}

// state is what the next master must know. It holds no part of the URL but the server.
type state struct {
	Version int `json:"version"`

	// These fields are committed before the directory changes, so that a rollback always finds them.
	Dir          string             `json:"directory"`
	Release      sigmaimport.Digest `json:"release"`
	IsRolledBack bool               `json:"rolled_back,omitempty"` // Release must not be installed again

	// These fields describe the last check that succeeded.
	Settings string             `json:"settings"` // their digest; "" once the setting is removed
	Server   string             `json:"server"`
	Checked  time.Time          `json:"checked,omitzero"`
	Updated  time.Time          `json:"updated,omitzero"` // when Files last changed
	Files    sigmaimport.Digest `json:"files"`
	Rules    Rules              `json:"rules"`

	onDisk sigmaimport.Digest // the directory's files when this master last looked
}

// isEdited reports whether the directory has changed since the last check, other than by a rollback.
func (s *state) isEdited() bool { return s.onDisk != s.Files && !s.IsRolledBack }

// turnOff makes the next setting begin with a check, and install its release despite a rollback.
func (s *state) turnOff() {
	s.Settings = ""
	s.Release = ""
}

func (r *Refresher) isStoreOpen() bool {
	select {
	case <-r.cfg.Store.Opened():
		return true
	default:
		return false
	}
}

// load reads the state, unless it has done so before.
func (r *Refresher) load(ctx context.Context) error {
	isFirst, err := r.loadOnce(ctx)
	if isFirst {
		r.inspect(ctx) // a failover, a restore or a kill may have left other files
	}
	return err
}

func (r *Refresher) loadOnce(ctx context.Context) (isFirst bool, _ error) {
	r.saving.Lock()
	defer r.saving.Unlock()
	if r.isLoaded {
		return false, nil
	}
	records, err := r.cfg.Store.Load(ctx)
	if err != nil {
		return false, err
	}
	loaded, _ := statefile.Decode(stateFormat, records[stateKey]) // the store has checked it, so it can only be missing
	loaded.onDisk = loaded.Files
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state = loaded
	r.isLoaded = true
	return true, nil
}

func (r *Refresher) current() state {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

// change edits and commits the state. A state without a directory is deleted.
func (r *Refresher) change(ctx context.Context, edit func(*state)) (err error) {
	r.saving.Lock()
	defer r.saving.Unlock()
	next := r.current()
	edit(&next)
	next.Version = stateFormat.Version
	var value []byte
	if next.Dir != "" {
		if value, err = json.Marshal(next); err != nil {
			return err
		}
	}
	if err := r.cfg.Store.Commit(ctx, ledger.Records{stateKey: value}); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state = next
	return nil
}

func (r *Refresher) setOnDisk(files sigmaimport.Digest) {
	r.saving.Lock()
	defer r.saving.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state.onDisk = files
}

func (r *Refresher) setFailure(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.failure = err
}
