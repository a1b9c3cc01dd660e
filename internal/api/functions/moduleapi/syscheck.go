package moduleapi

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/dotted"
)

// fileView returns a view of the monitored files and registry entries.
func fileView(names string) *view {
	return &view{
		from: "fim_entry", key: "rowid", fields: fields(names), order: "mtime", always: []string{"file"},
		formats: map[string]format{"date": asTimeOrNull, "mtime": asTimeOrNull, "perm": fromJSONText},
	}
}

var (
	fileDetails = fileView("date@ arch value.type value.name mtime@ file size# perm uname gname md5 sha1 sha256 inode# gid uid type changes# attributes")
	fileSummary = fileView("date@ mtime@ file")
)

type filesArgs struct {
	listArgs
	Summary bool `json:"summary"`
}

// files implements syscheck.files.
func (a *API) files(ctx context.Context, s *agentapi.Selection, args filesArgs) (*result.Affected, error) {
	id, err := first(s)
	if err != nil {
		return nil, err
	}
	db, err := a.open(id)
	if err != nil {
		return nil, err
	}
	v := fileDetails
	if args.Summary {
		v = fileSummary
	}
	hashes := args.Filters["hash"]
	delete(args.Filters, "hash")
	l, err := a.newListing(v, &args.listArgs)
	if err != nil {
		return nil, err
	}
	for _, hash := range hashes {
		l.where.And("lower(?) IN (lower(md5), lower(sha1), lower(sha256))", hash)
	}
	r := &result.Affected{AllMsg: "FIM findings of the agent were returned", NoneMsg: "No FIM information was returned"}
	return r, l.addTo(ctx, r, db)
}

// lastFileScan implements syscheck.last_scan.
func (a *API) lastFileScan(ctx context.Context, s *agentapi.Selection, _ agentArgs) (*result.Affected, error) {
	id, err := first(s)
	if err != nil {
		return nil, err
	}
	info, err := a.info(ctx, id)
	if err != nil {
		return nil, err
	}
	var last scan
	if info.Version != "" {
		db, err := a.open(id)
		if err != nil {
			return nil, err
		}
		if last, err = readScan(ctx, db, "SELECT start_scan, end_scan FROM scan_info WHERE module = 'fim'"); err != nil {
			return nil, err
		}
	}
	return last.answer("syscheck", asTime), nil
}

// clearFiles implements syscheck.clear.
func (a *API) clearFiles(ctx context.Context, s *agentapi.Selection, _ agentArgs) (*result.Affected, error) {
	r := &result.Affected{
		AllMsg: "Syscheck database was cleared on returned agents", SomeMsg: "Syscheck database was not cleared on some agents",
		NoneMsg: "No syscheck database was cleared",
	}
	return r, clearEach(ctx, r, s, func(id agent.ID) error {
		info, err := a.info(ctx, id)
		switch {
		case err != nil:
			return err
		case info.Version == "":
			return errcode.New(errcode.NoAgentVersion, nil)
		case synchronisesFiles(info.Version):
			return errcode.New(errcode.AgentVersion, "Agent version should be < v3.12.0.")
		}
		// Use integrity_clear rather than an SQL DELETE, which would need the setting
		// agentdb.sql_writes.
		return a.clear(ctx, id, fmt.Sprintf(`syscheck integrity_clear {"id":%d}`, a.cfg.Now().Unix()))
	})
}

// synchronisesFiles reports whether an agent synchronises its file table with the manager,
// as versions from 3.12 on do. version has the form "Wazuh v4.7.5"; a malformed one gives
// true.
func synchronisesFiles(version string) bool {
	number, ok := dotted.Version(version)
	return !ok || number.Compare(dotted.Number{3, 12}) >= 0
}

// clear sends a command that deletes rows to an agent's database, if it has one.
func (a *API) clear(ctx context.Context, id agent.ID, command string) error {
	db, err := a.open(id)
	switch {
	case errors.Is(err, errNoDatabase):
		return nil
	case err != nil:
		return err
	}
	_, err = db.Do(ctx, command)
	return err
}

// clearEach calls f for each selected agent, and records the agent in r as an affected
// or a failed item.
func clearEach(ctx context.Context, r *result.Affected, s *agentapi.Selection, f func(agent.ID) error) error {
	ids := s.Enrolled(r)
	slices.Sort(ids)
	for _, id := range ids {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		switch err := errcode.From(f(id)); {
		case err == nil:
			if err := r.Add(id.String()); err != nil {
				return err
			}
		case err.Class == errcode.ClassInternal: // not about this agent: the database is unreachable, for example
			return err
		default:
			r.Fail(err, errcode.TextID(id.String()))
		}
	}
	return nil
}
