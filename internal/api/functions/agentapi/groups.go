package agentapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"testudo/internal/agents/groups"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// Names of the groups' files and directories.
const (
	confFile   = "agent.conf"
	arConfFile = "ar.conf" // in sharedDir; shared by all groups
)

type groupsArgs struct {
	query.Args
	Groups    []string `json:"group_list"`
	Algorithm string   `json:"hash_algorithm"`
}

// groupList returns the names of all groups that have a directory.
func (a *API) groupList() ([]string, error) {
	names, err := groups.List(a.cfg.Home)
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	return names, nil
}

// permittedGroups applies the user's permissions to the named groups, or to all groups
// if named is nil. It fails if all named groups are denied.
func (a *API) permittedGroups(c *dapi.Call, action string, named []string) (rbac.Verdict, error) {
	v, err := c.Permissions.Filter(rbac.Query{Action: action, Type: groupID, Named: named, All: a.groupList})
	if err == nil && v.Refused() {
		err = rbac.Denied(groupID, v.Denied...)
	}
	return v, err
}

// firstGroup returns the first named group after checking that the user may access it
// and that it exists.
func (a *API) firstGroup(c *dapi.Call, action string, named []string) (string, error) {
	if len(named) == 0 {
		return "", errors.New("group_list is empty")
	}
	v, err := a.permittedGroups(c, action, named[:1])
	if err != nil {
		return "", err
	}
	if !groups.Exists(a.cfg.Home, v.Allowed[0]) {
		return "", errcode.New(errcode.GroupAbsent, nil)
	}
	return v.Allowed[0], nil
}

func (a *API) groups(ctx context.Context, c *dapi.Call, args groupsArgs) (result.Result, error) {
	return a.listGroups(ctx, c, args)
}

func (a *API) listGroups(ctx context.Context, c *dapi.Call, args groupsArgs) (*result.Affected, error) {
	req, err := args.Request(0)
	if err != nil {
		return nil, err
	}
	sum, err := hasher(args.Algorithm)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg:  "All selected groups information was returned",
		SomeMsg: "Some groups information was not returned",
		NoneMsg: "No group information was returned",
	}
	wanted, err := a.wantedGroups(c, args.Groups, r)
	if err != nil {
		return nil, err
	}
	if !usesHashes(&req) {
		sum = nil
	}
	items, err := a.groupItems(ctx, wanted, sum)
	if err != nil {
		return nil, err
	}
	fields := []string{"name", "count", "mergedSum", "configSum"}
	r.Items, r.Total, err = query.Items(&req, items, query.Rules{Sort: fields, Select: fields, Always: []string{"name", "ephemeral"}})
	return r, err
}

// usesHashes reports whether the answer to a request for groups may depend on the hashes
// of their files.
func usesHashes(req *query.Request) bool {
	named := req.Q + strings.Join(req.Select, ",")
	if req.Sort != nil {
		named += strings.Join(req.Sort.Fields, ",")
	}
	return len(req.Select) == 0 || req.Search != nil || strings.Contains(named, "Sum")
}

// wantedGroups returns a predicate that selects the groups to list. If a group in named
// doesn't exist or the user may not read it, wantedGroups adds it to r as a failed
// item.
func (a *API) wantedGroups(c *dapi.Call, named []string, r *result.Affected) (func(name string) bool, error) {
	if named == nil && c.Permissions.AllowsAll(groupRead, groupID) {
		return func(string) bool { return true }, nil
	}
	v, err := a.permittedGroups(c, groupRead, named)
	if err != nil {
		return nil, err
	}
	allowed := make(map[string]bool, len(v.Allowed))
	for _, name := range v.Allowed {
		allowed[name] = true
		if named != nil && !groups.Exists(a.cfg.Home, name) {
			r.Fail(errcode.New(errcode.GroupAbsent, nil), errcode.TextID(name))
		}
	}
	if len(v.Denied) > 0 {
		r.Fail(rbac.Denied(groupID, v.Denied...), errcode.TextIDs(v.Denied...)...)
	}
	return func(name string) bool { return allowed[name] }, nil
}

// groupItems returns the groups in the database for which wanted returns true, sorted
// by name, each with its agent count and file hashes. A group without a directory has
// no hashes. If sum is nil, no file is read and no group has hashes.
func (a *API) groupItems(ctx context.Context, wanted func(name string) bool, sum sumFunc) ([]json.RawMessage, error) {
	if a.cfg.Database == nil {
		return nil, errNoDatabase
	}
	type group struct {
		name   string
		agents int64
	}
	var list []group
	statement := "SELECT name, (SELECT count(*) FROM belongs WHERE id_group = `group`.id) FROM `group` ORDER BY name"
	var sizes map[string]int
	if e, embedded := a.cfg.Database.(Embedded); embedded {
		if counted, ok := e.Store.GroupSizes(); ok {
			sizes, statement = counted, "SELECT name, 0 FROM `group` ORDER BY name"
		}
	}
	err := a.cfg.Database.Rows(ctx, query.Statement{SQL: statement, Columns: 2}, func(r Row) error {
		if g := (group{string(r.AppendText(nil, 0)), r.Int64(1)}); wanted(g.name) {
			g.agents += int64(sizes[g.name])
			list = append(list, g)
		}
		return nil
	})
	if err != nil {
		return nil, dbError(err)
	}
	items := make([]json.RawMessage, 0, len(list))
	for _, g := range list {
		item := appendText([]byte(`{"name":`), []byte(g.name))
		item = fmt.Appendf(item, `,"count":%d`, g.agents)
		if expiry := groups.ExpiryOf(a.cfg.Home, g.name); expiry > 0 {
			item = fmt.Appendf(item, `,"ephemeral":"%v"`, expiry)
		}
		for _, f := range []struct{ member, file string }{{"mergedSum", layout.MergedName}, {"configSum", confFile}} {
			if sum == nil {
				break
			}
			hash, err := a.fileHash(ctx, path.Join(layout.SharedDir, g.name, f.file), sum)
			if err != nil {
				return nil, err
			}
			if hash != "" {
				item = fmt.Appendf(item, `,"%s":"%s"`, f.member, hash)
			}
		}
		items = append(items, append(item, '}'))
	}
	return items, nil
}

// groupFiles implements get_group_files: it lists the files that a group's agents
// receive.
func (a *API) groupFiles(ctx context.Context, c *dapi.Call, args groupsArgs) (result.Result, error) {
	req, err := args.Request(0)
	if err != nil {
		return nil, err
	}
	sum, err := hasher(args.Algorithm)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All selected groups files were returned", SomeMsg: "Some groups files were not returned",
		NoneMsg: "No groups files were returned",
	}
	name, err := a.firstGroup(c, groupRead, args.Groups)
	if errors.Is(err, errcode.New(errcode.GroupAbsent, nil)) {
		r.Fail(errcode.New(errcode.GroupAbsent, nil), errcode.TextID(args.Groups[0]))
		return r, nil
	}
	if err != nil {
		return nil, err
	}
	items, err := a.fileItems(ctx, name, sum)
	if err != nil {
		return nil, err
	}
	fields := []string{"filename", "hash"}
	r.Items, r.Total, err = query.Items(&req, items, query.Rules{Sort: fields, Select: fields, Always: fields[:1]})
	return r, err
}

func (a *API) fileItems(ctx context.Context, group string, sum sumFunc) (items []json.RawMessage, err error) {
	dir, err := a.cfg.Home.Open(path.Join(layout.SharedDir, group))
	if err != nil {
		return nil, errcode.Wrap(errcode.GroupFiles, nil, err)
	}
	entries, err := dir.ReadDir(-1)
	if err := errors.Join(err, dir.Close()); err != nil {
		return nil, errcode.Wrap(errcode.GroupFiles, nil, err)
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	add := func(name, file string) error {
		hash, err := a.fileHash(ctx, file, sum)
		if err != nil || hash == "" {
			return err
		}
		items = append(items, fmt.Appendf(appendText([]byte(`{"filename":`), []byte(name)), `,"hash":"%s"}`, hash))
		return nil
	}
	for _, e := range entries {
		if err := add(e.Name(), path.Join(layout.SharedDir, group, e.Name())); err != nil {
			return nil, err
		}
	}
	return items, add(arConfFile, path.Join(layout.SharedDir, arConfFile))
}

// isNotExist reports whether err means that a file does not exist.
func isNotExist(err error) bool { return errors.Is(err, os.ErrNotExist) }
