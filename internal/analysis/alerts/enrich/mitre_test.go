package enrich

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/platform/sqlitedb"

	"github.com/google/go-cmp/cmp"
)

// fileDatabase stands in for the agent database. It runs MITRE queries on a SQLite file
// with Wazuh's tables.
type fileDatabase struct{ db *sqlitedb.DB }

func (d fileDatabase) Query(ctx context.Context, request string) (string, error) {
	statement, ok := strings.CutPrefix(request, "mitre sql ")
	if !ok {
		return "", errors.New("not a request for MITRE data")
	}
	rows := []map[string]string{}
	err := d.db.Read(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, statement, func(s *sqlitedb.Stmt) error {
			row := map[string]string{}
			for i := range s.ColumnCount() {
				row[s.ColumnName(i)] = s.ColumnText(i)
			}
			rows = append(rows, row)
			return nil
		})
	})
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(rows)
	return "ok " + string(text), err
}

func newDatabase(t *testing.T, rows ...string) fileDatabase {
	t.Helper()
	statements := append([]string{
		`CREATE TABLE technique(id TEXT PRIMARY KEY, name TEXT, revoked_by TEXT, deprecated INTEGER)`,
		`CREATE TABLE tactic(id TEXT PRIMARY KEY, name TEXT)`,
		`CREATE TABLE phase(tactic_id TEXT, tech_id TEXT, PRIMARY KEY(tactic_id, tech_id))`,
		`CREATE TABLE reference(id TEXT, source TEXT, external_id TEXT, url TEXT, PRIMARY KEY(id, source, url))`,
	}, rows...)
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: filepath.Join(t.TempDir(), "mitre.db"), Setup: func(c *sqlitedb.Conn) error {
		for _, statement := range statements {
			if err := sqlitedb.Exec(c, statement); err != nil {
				return err
			}
		}
		return nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return fileDatabase{db}
}

func TestLoadTechniques(t *testing.T) {
	rows := []string{
		`INSERT INTO tactic VALUES('b', 'Persistence'), ('a', 'Impact')`,
		`INSERT INTO reference VALUES('a', 'mitre-attack', 'TA0040', 'u'), ('b', 'mitre-attack', 'TA0003', 'u'),
			('x', 'mitre-attack', 'T1000', 'u'), ('x', 'capec', 'CAPEC-1', 'u'), ('old', 'mitre-attack', 'T1', 'u'), ('gone', 'mitre-attack', 'T2', 'u')`,
		`INSERT INTO technique VALUES('x', 'Two Tactics', NULL, 0), ('old', 'Old', NULL, 1), ('gone', 'Gone', 'x', 0)`,
		`INSERT INTO phase VALUES('b', 'x'), ('a', 'x')`,
	}
	for i := range 250 { // enough rows for LoadTechniques to need several queries
		rows = append(rows,
			fmt.Sprintf(`INSERT INTO technique VALUES('t%d', 'Number %d', NULL, 0)`, i, i),
			fmt.Sprintf(`INSERT INTO reference VALUES('t%d', 'mitre-attack', 'T2%03d', 'u')`, i, i),
			fmt.Sprintf(`INSERT INTO phase VALUES('a', 't%d')`, i))
	}
	techniques, err := LoadTechniques(t.Context(), newDatabase(t, rows...))
	if err != nil {
		t.Fatal(err)
	}
	if len(techniques) != 251 {
		t.Errorf("%d techniques, want 251", len(techniques))
	}
	impact := alert.Tactic{ID: "TA0040", Name: "Impact"}
	for id, want := range map[string]struct {
		name    string
		tactics []alert.Tactic
	}{
		"T1000": {"Two Tactics", []alert.Tactic{{ID: "TA0003", Name: "Persistence"}, impact}},
		"T2249": {"Number 249", []alert.Tactic{impact}},
		"T1":    {},
	} {
		name, tactics, known := techniques.Technique(id)
		if name != want.name || known != (want.name != "") || !cmp.Equal(tactics, want.tactics) {
			t.Errorf("%s: %s, %v, %v", id, name, tactics, known)
		}
	}
}

func TestLoadTechniques_Empty(t *testing.T) {
	if _, err := LoadTechniques(t.Context(), newDatabase(t)); !errors.Is(err, ErrNoTechniques) {
		t.Errorf("error %v, want %v", err, ErrNoTechniques)
	}
}
