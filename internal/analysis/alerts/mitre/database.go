package mitre

import (
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/sorted"
	"testudo/internal/platform/sqlitedb"
)

//go:embed schema.sql
var schema string

// writer fills a new database. It keeps its first error and does nothing after it.
type writer struct {
	c       *sqlitedb.Conn
	tables  map[string]string // the table of each item, by its STIX id
	tactics map[string]string // the STIX id of each tactic, by its short name
	err     error
}

// database returns the content of an SQLite file that holds the objects and the metadata.
func database(objects []*object, metadata map[string]string) (content []byte, err error) {
	c, err := sqlitedb.OpenMemory()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, c.Close()) }()
	w := &writer{c: c, tables: map[string]string{}, tactics: map[string]string{}}
	w.err = sqlitedb.ExecAll(c, strings.Split("BEGIN;\n"+strings.TrimSpace(schema), ";\n")...)
	w.insert("metadata", "db_version", "1")
	for _, key := range sorted.Keys(metadata) {
		w.insert("metadata", key, metadata[key])
	}
	for _, o := range objects {
		w.tables[o.ID] = tableOf[o.Type]
		if o.Type == tacticType {
			w.tactics[o.ShortName] = o.ID
		}
	}
	for _, o := range objects {
		if table := tableOf[o.Type]; table != "" {
			w.item(table, o)
		}
	}
	for _, o := range objects {
		if o.Type == relationType && !o.Revoked && !o.Deprecated {
			w.relation(o)
		}
	}
	w.exec("COMMIT")
	if w.err != nil {
		return nil, fmt.Errorf("make the MITRE database: %w", w.err)
	}
	return c.Serialize("main")
}

func (w *writer) exec(statement string, args ...any) {
	if w.err == nil {
		w.err = sqlitedb.Exec(w.c, statement, args...)
	}
}

// insert adds a row, with NULL for each empty string. It skips a row that repeats a key, as
// MITRE's lists sometimes do.
func (w *writer) insert(table string, values ...any) {
	w.exec("INSERT OR IGNORE INTO `"+table+"` VALUES ("+strings.Repeat(", nullif(?, '')", len(values))[2:]+")", values...)
}

// stamp formats a time as the database stores it, and the zero time as "".
func stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05.000000")
}

// item adds a tactic, technique, mitigation, group or software with its lists.
func (w *writer) item(table string, o *object) {
	row := []any{o.ID, o.Name, o.Description, stamp(o.Created), stamp(o.Modified)}
	list := func(table string, values []string, more ...any) {
		for _, value := range values {
			w.insert(table, append([]any{o.ID, value}, more...)...)
		}
	}
	switch o.Type {
	case tacticType:
		w.insert(table, append(row, o.ShortName)...)
	case techniqueType:
		w.insert(table, append(row, o.Version, o.Detection, o.Network, o.Remote, "", o.Deprecated, "")...)
		for _, p := range o.Phases {
			if tactic := w.tactics[p.Name]; tactic != "" { // a revoked technique may name a tactic that is gone
				w.insert("phase", tactic, o.ID)
			}
		}
		list("data_source", o.DataSources)
		list("defense_bypassed", o.Bypassed)
		list("effective_permission", o.Effective)
		list("impact", o.Impacts)
		list("permission", o.Permissions)
		list("system_requirement", o.Requirements)
	default:
		w.insert(table, append(row, o.Version, "", o.Deprecated)...)
	}
	list("alias", slices.Concat(o.Aliases, o.SoftwareAliases), table)
	list("contributor", o.Contributors, table)
	list("platform", o.Platforms, table)
	for _, r := range o.References {
		if r.URL != "" { // the URL is a part of the table's key
			w.insert("reference", o.ID, r.Source, r.ID, r.URL, r.Description, table)
		}
	}
}

// relation adds a relationship between two items. The schema has no place for other
// objects, such as campaigns.
func (w *writer) relation(o *object) {
	source, target := w.tables[o.Source], w.tables[o.Target]
	switch {
	case source == "" || target == "":
	case o.Relation == "uses":
		w.insert("use", o.ID, o.Source, source, o.Target, target, o.Description, stamp(o.Created), stamp(o.Modified))
	case o.Relation == "mitigates":
		w.insert("mitigate", o.ID, o.Source, o.Target, o.Description, stamp(o.Created), stamp(o.Modified))
	case o.Relation == "subtechnique-of":
		w.exec("UPDATE technique SET subtechnique_of = ? WHERE id = ?", o.Target, o.Source)
	case o.Relation == "revoked-by" && source != "tactic":
		w.exec("UPDATE `"+source+"` SET revoked_by = ? WHERE id = ?", o.Target, o.Source)
	}
}
