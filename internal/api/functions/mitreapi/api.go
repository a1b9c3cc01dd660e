// Package mitreapi implements the API functions for the MITRE ATT&CK knowledge base
// (docs/internals/functions.md#mitre). It reads the home's database. Without one, it
// lists the built-in techniques and tactics.
package mitreapi

import (
	"context"
	"encoding/json"
	"slices"

	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
)

const (
	action     = "mitre:read"
	noResource = "*:*"

	// defaultLimit is the page size if the request has no limit.
	defaultLimit = 500
)

// Config describes the node that the functions run on.
type Config struct {
	Home    string
	Release *wazuhversion.Current // the version that the node presents; may be nil
}

// API implements the functions of the module wazuh.mitre.
type API struct{ cfg Config }

// New returns an API for the node that cfg describes.
func New(cfg Config) *API { return &API{cfg} }

type listArgs struct {
	query.Args
	Filters query.Filters `json:"filters"`
}

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	list := make([]dapi.Function, len(kinds))
	for i, k := range kinds {
		f := dapi.Function{
			Module: "wazuh.mitre", Name: "mitre_" + k.name, Type: dapi.LocalAny,
			Needs: []dapi.Permission{{Action: action, Resource: noResource}},
		}
		list[i] = dapi.Typed(f, func(ctx context.Context, c *dapi.Call, args listArgs) (result.Result, error) {
			if !c.Permissions.Allows(action, noResource+":*") {
				return nil, rbac.Denied(noResource)
			}
			return a.list(ctx, k, &args)
		})
	}
	return list
}

// list returns the requested page of the items of one kind.
func (a *API) list(ctx context.Context, k *kind, args *listArgs) (result.Result, error) {
	request, err := args.Request(defaultLimit)
	if err != nil {
		return nil, err
	}
	if request.Sort != nil && len(request.Sort.Fields) == 0 {
		request.Sort = nil // no fields means no sorting: Wazuh's API sends a direction even then
	}
	names := k.fieldNames()
	for name := range args.Filters {
		if !slices.Contains(names, name) {
			return nil, errcode.New(errcode.BadQueryField, name)
		}
	}
	r := &result.Affected{AllMsg: k.allMsg, NoneMsg: k.noneMsg}
	if k.name == "metadata" && a.cfg.Release.Get().CapitalisesMetadata() {
		r.AllMsg = "MITRE Metadata information was returned"
	}
	path := mitre.Find(a.cfg.Home)
	if path == "" {
		const reason = ": only the names of techniques and tactics are built in; 'testudo ruleset mitre FILE' on the master adds the rest"
		r.AllMsg, r.NoneMsg = r.AllMsg+reason, r.NoneMsg+reason
	}
	objects, err := k.read(ctx, path)
	if err != nil {
		return nil, err
	}
	var items []json.RawMessage
	for _, o := range objects {
		if passes(o, args.Filters) {
			items = append(items, o.JSON())
		}
	}
	r.Items, r.Total, err = query.Items(&request, items, query.Rules{Sort: names, Select: names, Always: names[:1]})
	return r, err
}

// passes reports whether each filtered field of the item has one of its filter's values.
func passes(item result.Object, filters query.Filters) bool {
	for name, values := range filters {
		var text string
		if json.Unmarshal(item.Get(name), &text) != nil || !slices.Contains(values, text) {
			return false
		}
	}
	return true
}
