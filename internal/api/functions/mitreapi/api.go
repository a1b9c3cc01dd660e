// Package mitreapi implements the API functions for the MITRE ATT&CK knowledge base
// (docs/internals/module-functions.md#mitre). It reads the database of a Wazuh
// installation. Without one, it lists the IDs of the techniques that the rules name.
package mitreapi

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/release"
	"testudo/internal/platform/jsontext"
)

const (
	action     = "mitre:read"
	noResource = "*:*"

	// defaultLimit is the page size if the request has no limit.
	defaultLimit = 500
)

// Config describes the node that the functions run on.
type Config struct {
	Path string // the database file, which may be missing
	// Techniques returns the IDs of the techniques that the node's rules name.
	Techniques func(ctx context.Context) ([]string, error)
	Release    *release.Current // the version that the node presents; may be nil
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
			return nil, fault.New(fault.BadQueryField, name)
		}
	}
	r := &result.Affected{AllMsg: k.allMsg, NoneMsg: k.noneMsg}
	if k.name == "metadata" && a.cfg.Release.Get().CapitalisesMetadata() {
		r.AllMsg = "MITRE Metadata information was returned"
	}
	var objects []result.Object
	if _, statErr := os.Stat(a.cfg.Path); errors.Is(statErr, fs.ErrNotExist) {
		objects, err = a.withoutDatabase(ctx, k, r)
	} else {
		objects, err = k.read(ctx, a.cfg.Path)
	}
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

// withoutDatabase is the fallback for a node that has no MITRE database. It returns the ids
// of the ruleset's techniques, or nothing for other kinds, and gives the reason in r's
// messages.
func (a *API) withoutDatabase(ctx context.Context, k *kind, r *result.Affected) ([]result.Object, error) {
	const reason = "this node has no MITRE database (var/db/mitre.db)"
	r.AllMsg = "Only the IDs of the MITRE techniques in the ruleset were returned: " + reason
	r.NoneMsg += ": " + reason
	if k.table != "technique" {
		return nil, nil
	}
	ids, err := a.cfg.Techniques(ctx)
	items := make([]result.Object, len(ids))
	for i, id := range ids {
		text := jsontext.AppendUTF8(nil, id)
		items[i] = result.Object{{Name: "id", Value: text}, {Name: "external_id", Value: text}}
	}
	return items, err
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
