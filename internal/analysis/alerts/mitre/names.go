package mitre

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sqlitedb"
)

// Paths returns the files in which a home can have a database, in the order of precedence.
func Paths(home string) []string {
	return []string{filepath.Join(home, layout.SharedMitreDB), filepath.Join(home, layout.MitreDB)}
}

// Find returns the path of the database that a home uses, or "" if it has none.
func Find(home string) string {
	for _, path := range Paths(home) {
		// A directory of that name in etc/shared is a group of agents.
		if info, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) && (err != nil || !info.IsDir()) {
			return path
		}
	}
	return ""
}

// Read calls fn with the database at path, or with the built-in names in the same tables if
// path is "". It opens the file for each call, because the file may be replaced.
func Read(ctx context.Context, path string, fn func(*sqlitedb.Conn) error) error {
	if path == "" {
		return readBuiltIn(fn)
	}
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, ReadOnly: true, Readers: 1, Setup: sqlitedb.AnySchema})
	if err != nil {
		return err
	}
	return errors.Join(db.Read(ctx, fn), db.Close())
}

// Names maps ids such as "T1110.001" to techniques.
type Names map[string]technique

type technique struct {
	name    string
	tactics []alert.Tactic
}

// Technique implements alert.Techniques.
func (n Names) Technique(id string) (name string, tactics []alert.Tactic, known bool) {
	found, known := n[id]
	return found.name, found.tactics, known
}

// namesQuery selects a row for each tactic of each technique. It includes revoked
// techniques, because rules go on naming them. If a revoked technique has no tactics, it
// gets those of its successor.
const namesQuery = `SELECT own.external_id, technique.name, page.external_id, tactic.name FROM technique
	JOIN reference own ON own.id = technique.id AND own.source = 'mitre-attack'
	JOIN phase ON phase.tech_id = iif(technique.id IN (SELECT tech_id FROM phase), technique.id, technique.revoked_by)
	JOIN tactic ON tactic.id = phase.tactic_id
	JOIN reference page ON page.id = tactic.id AND page.source = 'mitre-attack'
	ORDER BY phase.rowid`

// Load returns the techniques in the database at path, and the built-in ones that it lacks.
// If path is "", or together with an error, it returns only the built-in ones. The caller
// must not modify the result.
func Load(ctx context.Context, path string) (Names, error) {
	if path == "" {
		return BuiltIn(), nil
	}
	stored := Names{}
	err := Read(ctx, path, func(c *sqlitedb.Conn) error {
		return sqlitedb.SelectOnce(c, namesQuery, func(s *sqlitedb.Stmt) error {
			id, tactic := s.ColumnText(0), alert.Tactic{ID: s.ColumnText(2), Name: s.ColumnText(3)}
			stored[id] = technique{s.ColumnText(1), append(stored[id].tactics, tactic)}
			return nil
		})
	})
	if err == nil && len(stored) == 0 {
		err = errors.New("the database has none")
	}
	if err != nil {
		return BuiltIn(), fmt.Errorf("read MITRE techniques: %w", err)
	}
	names := maps.Clone(BuiltIn())
	maps.Copy(names, stored)
	return names, nil
}
