package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/layout"
)

const (
	// omittedName is the member that holds Omitted, if that has names. Testudo 0.3 ignores it,
	// because it restores nothing in this directory.
	omittedName = "backup/testudo-omitted.json"
	maxOmitted  = 16 << 20
)

// Omitted lists the operator's data that an archive lacks.
type Omitted struct {
	AlertBytes int64    `json:"alert_bytes"`
	Links      []string `json:"links,omitempty"`      // to directories that a node doesn't follow
	Unreadable []string `json:"unreadable,omitempty"` // see Source.SkipsUnreadable
}

// Names returns the files and directories that the home had, and the archive lacks.
func (o Omitted) Names() []string { return slices.Concat(o.Unreadable, o.Links) }

func (o Omitted) has(name string) bool {
	return slices.Contains(o.Unreadable, name) || slices.Contains(o.Links, name)
}

// skips reports whether to leave out an unreadable file or directory, and notes it. A backup
// without keys or databases would be useless, so those remain errors.
func (w *writer) skips(name string) bool {
	isVital := name == layout.Keys || name == layout.Identity || isDatabase(name)
	if !w.SkipsUnreadable || isVital {
		return false
	}
	if err := unix.Access(filepath.Join(w.Dir, name), unix.R_OK); !errors.Is(err, fs.ErrPermission) {
		return false
	}
	isUnwanted := w.isExcludedHistory(name) || backupName.MatchString(filepath.Base(name))
	if !isUnwanted {
		w.omitted.Unreadable = append(w.omitted.Unreadable, name)
	}
	return true
}

// isExcludedHistory reports whether a path holds alerts or logs, and the archive is to have none.
func (w *writer) isExcludedHistory(name string) bool {
	return !w.Manifest.Alerts && w.Manifest.Kind.classOf(name) == layout.History
}

func (w *writer) addOmitted() error {
	names := w.omitted.Names()
	if len(names) == 0 {
		return nil
	}
	text, err := json.Marshal(w.omitted)
	if err != nil {
		return err
	}
	if len(text) > maxOmitted {
		return fmt.Errorf("%d files are unreadable or links, such as %s; move them out of the home", len(names), names[0])
	}
	return w.addText(omittedName, text)
}
