package agentapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"path"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// withoutManager removes the manager from p.ids and, if it was there, records it in r
// as a failed item with error 1703.
func (p *permit) withoutManager(r *result.Affected) {
	for i, id := range p.ids {
		if id == agent.Manager {
			r.Fail(errcode.New(errcode.ManagerAgent, nil), errcode.TextID(id.String()))
			p.ids = append(p.ids[:i:i], p.ids[i+1:]...)
			return
		}
	}
}

// listColumns reads the given columns of all permitted agents except the manager, and
// adds one item per agent to r.
func (a *API) listColumns(ctx context.Context, c *dapi.Call, named []string, r *result.Affected, columns []string, item func(Row) json.RawMessage) (result.Result, error) {
	p, err := a.readable(ctx, c, named)
	if err != nil {
		return nil, err
	}
	p.withoutManager(r)
	p.addFailures(r)
	w, err := a.permittedWhere(&p)
	if err != nil {
		return nil, err
	}
	s := query.Statement{SQL: "SELECT " + strings.Join(columns, ", ") + " FROM agent" + w.String() + " ORDER BY id", Args: w.Args(), Columns: len(columns)}
	err = a.cfg.Database.Rows(ctx, s, func(row Row) error {
		r.Items = append(r.Items, item(row))
		r.Total++
		return nil
	})
	return r, dbError(err)
}

func idOf(r Row) string { return agent.ID(r.Int64(0)).String() }

// keys implements get_agents_keys: it returns agent keys in the format that agents
// import.
func (a *API) keys(ctx context.Context, c *dapi.Call, args namedArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg: "Obtained keys for all selected agents", SomeMsg: "Some agent keys were not obtained",
		NoneMsg: "No agent keys were obtained",
	}
	forKeys := *c
	forKeys.Permissions = c.Permissions.ForKeys()
	return a.listColumns(ctx, &forKeys, args.Agents, r, []string{"id", "name", "register_ip", "internal_key"}, func(row Row) json.RawMessage {
		id := idOf(row)
		line := append([]byte(id), ' ')
		line = append(row.AppendText(line, 1), ' ')
		line = append(row.AppendText(line, 2), ' ')
		line = row.AppendText(line, 3)
		return json.RawMessage(`{"id":"` + id + `","key":"` + base64.StdEncoding.EncodeToString(line) + `"}`)
	})
}

// syncGroup implements get_agents_sync_group: it reports whether each agent has the
// current merged.mg of its groups.
func (a *API) syncGroup(ctx context.Context, c *dapi.Call, args namedArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg:  "Sync info was returned for all selected agents",
		SomeMsg: "Sync info was not returned for some selected agents",
		NoneMsg: "No sync info was returned",
	}
	sum, err := hasher("")
	if err != nil {
		return nil, err
	}
	hashes := map[string]string{} // caches the hash of merged.mg for each list of groups
	return a.listColumns(ctx, c, args.Agents, r, []string{"id", "`group`", "merged_sum"}, func(row Row) json.RawMessage {
		text, has := string(row.AppendText(nil, 1)), string(row.AppendText(nil, 2))
		wanted, known := hashes[text]
		if !known {
			wanted = a.mergedHash(ctx, text, sum)
			hashes[text] = wanted
		}
		synced := "false"
		if has != "" && has == wanted {
			synced = "true"
		}
		return json.RawMessage(`{"id":"` + idOf(row) + `","synced":` + synced + `}`)
	})
}

// mergedHash returns the hash of merged.mg for a comma-separated list of groups, or ""
// if the file cannot be read.
func (a *API) mergedHash(ctx context.Context, groups string, sum sumFunc) string {
	dir := path.Join(layout.SharedDir, groups)
	if strings.Contains(groups, ",") {
		dir = agent.MultigroupDir(groups)
	} else if agent.CheckGroupName(groups) != nil {
		return ""
	}
	hash, err := a.fileHash(ctx, path.Join(dir, layout.MergedName), sum)
	if err != nil {
		return ""
	}
	return hash
}
