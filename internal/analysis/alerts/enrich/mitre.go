package enrich

import (
	"context"
	"errors"
	"fmt"

	"testudo/internal/analysis/alerts/alert"
)

// ErrNoTechniques is returned by LoadTechniques if the database contains no techniques.
var ErrNoTechniques = errors.New("the MITRE database is empty")

// Techniques maps public ids such as "T1110.001" to techniques. A nil map is valid and
// empty.
type Techniques map[string]technique

type technique struct {
	name    string
	tactics []alert.Tactic
}

// Technique returns the name and the tactics of a technique.
func (t Techniques) Technique(id string) (name string, tactics []alert.Tactic, known bool) {
	found, known := t[id]
	return found.name, found.tactics, known
}

// SQL queries for the MITRE data. Their results are read pageRows rows at a time,
// because a database reply holds at most 64 KiB.
const (
	tacticsQuery    = `SELECT tactic.id AS id, tactic.name AS name, reference.external_id AS external_id FROM tactic JOIN reference ON tactic.id = reference.id WHERE reference.source = 'mitre-attack' ORDER BY tactic.rowid`
	techniquesQuery = `SELECT technique.id AS id, technique.name AS name, reference.external_id AS external_id FROM technique JOIN reference ON technique.id = reference.id WHERE technique.revoked_by IS NULL AND NOT technique.deprecated AND reference.source = 'mitre-attack' ORDER BY technique.rowid`
	phasesQuery     = `SELECT tech_id AS id, tactic_id AS tactic FROM phase ORDER BY rowid`

	pageRows = 100
)

type queryRow struct {
	ID         string
	Name       string
	ExternalID string `json:"external_id"`
	Tactic     string
}

// LoadTechniques reads all techniques.
func LoadTechniques(ctx context.Context, db Database) (Techniques, error) {
	tactics := map[string]alert.Tactic{}
	err := pages(ctx, db, tacticsQuery, func(r queryRow) {
		tactics[r.ID] = alert.Tactic{ID: r.ExternalID, Name: r.Name}
	})
	if err != nil {
		return nil, fmt.Errorf("read MITRE tactics: %w", err)
	}
	tacticsOf := map[string][]alert.Tactic{}
	err = pages(ctx, db, phasesQuery, func(r queryRow) {
		if tactic, known := tactics[r.Tactic]; known {
			tacticsOf[r.ID] = append(tacticsOf[r.ID], tactic)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("read tactics of MITRE techniques: %w", err)
	}
	techniques := Techniques{}
	err = pages(ctx, db, techniquesQuery, func(r queryRow) {
		techniques[r.ExternalID] = technique{name: r.Name, tactics: tacticsOf[r.ID]}
	})
	if err != nil {
		return nil, fmt.Errorf("read MITRE techniques: %w", err)
	}
	if len(techniques) == 0 {
		return nil, ErrNoTechniques
	}
	return techniques, nil
}

// pages runs a query page by page and calls add for each row.
func pages(ctx context.Context, db Database, query string, add func(queryRow)) error {
	for offset := 0; ; offset += pageRows {
		rows, _, err := Rows[queryRow](ctx, db, fmt.Sprintf("mitre sql %s LIMIT %d OFFSET %d", query, pageRows, offset))
		if err != nil {
			return err
		}
		for _, r := range rows {
			add(r)
		}
		if len(rows) < pageRows {
			return nil
		}
	}
}
