package globaldb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/terminal"
)

// Report is the result of [Check].
type Report struct {
	OK       bool     `json:"ok"`
	File     string   `json:"file"`
	Bytes    int64    `json:"bytes"`
	Served   bool     `json:"served"` // a process serves the database socket
	Schema   string   `json:"schema,omitempty"`
	Agents   int      `json:"agents"`
	Groups   int      `json:"groups"`
	Problems []string `json:"problems"`
	Older    bool     `json:"older,omitempty"` // old schema, which a node upgrades when it starts
	Newer    bool     `json:"-"`               // the schema of a later release
}

// maxProblems limits the number of problems reported for a damaged database.
const maxProblems = 20

// Check checks the whole database file. A running node can keep using it
// meanwhile.
func Check(ctx context.Context, dir string) (*Report, error) {
	report := &Report{File: filepath.Join(dir, layout.GlobalDB), Problems: []string{}}
	info, err := os.Stat(report.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s does not exist; the node has never run", report.File)
	}
	if err != nil {
		return nil, err
	}
	report.Bytes = info.Size()
	if conn, err := wdb.ConnectHome(ctx, dir); err == nil {
		report.Served = true
		conn.Close()
	}
	err = report.read(ctx)
	if sqlitedb.IsBroken(err) {
		report.Problems = append(report.Problems, terminal.OneLine(err.Error()))
		err = nil
	}
	report.OK = err == nil && len(report.Problems) == 0
	return report, err
}

func (r *Report) read(ctx context.Context) error {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{
		Path: r.File, ReadOnly: true, Setup: sqlitedb.AnySchema, // accept any schema here; checkContent checks it later
	})
	if err != nil {
		return err
	}
	defer db.Close()
	return db.Read(ctx, func(c *sqlitedb.Conn) error {
		if err := r.checkIntegrity(c); err != nil || len(r.Problems) > 0 {
			return err
		}
		return r.checkContent(c)
	})
}

// checkIntegrity records the problems found by SQLite's integrity check.
func (r *Report) checkIntegrity(c *sqlitedb.Conn) error {
	return sqlitedb.Select(c, fmt.Sprintf("PRAGMA integrity_check(%d)", maxProblems), func(s *sqlitedb.Stmt) error {
		if text := s.ColumnText(0); text != "ok" {
			r.Problems = append(r.Problems, text)
		}
		return nil
	})
}

// checkOrphans records rows that refer to a missing agent or group.
func (r *Report) checkOrphans(c *sqlitedb.Conn) error {
	return sqlitedb.Select(c, "PRAGMA foreign_key_check", func(s *sqlitedb.Stmt) error {
		if len(r.Problems) < maxProblems {
			r.Problems = append(r.Problems, fmt.Sprintf("row %d of table %s refers to a missing row of table %s",
				s.ColumnInt64(1), s.ColumnText(0), s.ColumnText(2)))
		}
		return nil
	})
}

// checkContent checks the schema version and tables, counts the agents and groups, and
// looks for orphaned rows.
func (r *Report) checkContent(c *sqlitedb.Conn) error {
	version, err := agentdb.ReadVersion(c)
	if version >= 0 {
		r.Schema = strconv.Itoa(version)
	}
	r.Newer = errors.Is(err, agentdb.ErrNewSchema)
	if r.Newer || errors.Is(err, agentdb.ErrNotAgents) {
		r.Problems = append(r.Problems, err.Error())
		return nil
	}
	if err != nil {
		return err
	}
	tables, err := sqlitedb.Tables(c)
	if err != nil {
		return err
	}
	r.Older = version >= 0 && version < agentdb.BaseSchema
	for _, name := range []string{"agent", "labels", "info", "metadata", "group", "belongs"} {
		if !r.Older && !slices.Contains(tables, name) {
			r.Problems = append(r.Problems, "the table "+name+" is missing")
		}
	}
	if len(r.Problems) > 0 {
		return nil
	}
	groups := "0"
	if slices.Contains(tables, "group") {
		groups = `(SELECT count(*) FROM "group")`
	}
	err = sqlitedb.Select(c, "SELECT count(*), "+groups+" FROM agent WHERE id > 0", func(s *sqlitedb.Stmt) error {
		r.Agents = s.ColumnInt(0)
		r.Groups = s.ColumnInt(1)
		return nil
	})
	if err != nil || r.Older { // skip the orphan check for an older schema: its upgrade removes such rows
		return err
	}
	return r.checkOrphans(c)
}
