package rulesetapi

import (
	"context"
	"encoding/json"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

var (
	listQueryRules = query.Rules{
		Sort:   []string{"relative_dirname", "filename"},
		Select: []string{"relative_dirname", "filename", "items"},
		Always: []string{"relative_dirname", "filename"},
	}
	listFileQueryRules = query.Rules{
		Sort:   []string{"relative_dirname", "filename"},
		Select: []string{"relative_dirname", "filename"},
	}
)

func (a *API) listFunctions() []dapi.Function {
	k := listKind
	return []dapi.Function{
		dapi.Typed(k.reader("get_lists", dapi.LocalMaster), a.getLists),
		dapi.Typed(k.reader("get_path_lists", dapi.LocalMaster), a.getPathLists),
		dapi.Typed(k.reader("get_list_file", dapi.LocalMaster), a.getListFile),
		dapi.Typed(k.uploader("upload_list_file"), a.uploadList),
		dapi.Typed(k.deleter("delete_list_file"), a.deleteList),
	}
}

type listsArgs struct {
	query.Args
	Directory string     `json:"relative_dirname"`
	Names     stringList `json:"filename"`
}

// selectLists returns all list files, and the subset that matches the request and that
// the user may read.
func (a *API) selectLists(c *dapi.Call, r *result.Affected, args *listsArgs) (all, chosen []file, err error) {
	if all, err = a.listFiles(); err != nil {
		return nil, nil, err
	}
	if chosen, err = readable(c, listKind, r, all, args.Names); err != nil {
		return nil, nil, err
	}
	wanted := fileArgs{Directory: args.Directory, Names: args.Names}
	return all, slices.DeleteFunc(chosen, func(f file) bool { return !wanted.matches(f) }), nil
}

func (a *API) getLists(ctx context.Context, c *dapi.Call, args listsArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg: "All specified lists were returned", SomeMsg: "Some lists were not returned", NoneMsg: "No list was returned",
	}
	all, chosen, err := a.selectLists(c, r, &args)
	if err != nil {
		return nil, err
	}
	lists, broken, err := a.lists.load(ctx, a.disk, all)
	if err != nil {
		return nil, err
	}
	allowed := setOf(chosen)
	failBroken(r, listKind, broken, func(f file) bool { return allowed[f] })
	items := make([]json.RawMessage, 0, len(chosen))
	for _, l := range lists {
		if allowed[l.file] {
			items = append(items, l.json)
		}
	}
	queryRules := listQueryRules
	queryRules.Decoded = a.lists.decodeFunc()
	return r, setPage(r, &args.Args, items, queryRules, "relative_dirname", "filename")
}

func (a *API) getPathLists(_ context.Context, c *dapi.Call, args listsArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg: "All specified paths were returned", SomeMsg: "Some paths were not returned", NoneMsg: "No path was returned",
	}
	_, files, err := a.selectLists(c, r, &args)
	if err != nil {
		return nil, err
	}
	items := make([]json.RawMessage, len(files))
	for i, f := range files {
		items[i] = append(appendPath([]byte{'{'}, f), '}')
	}
	return r, setPage(r, &args.Args, items, listFileQueryRules, "relative_dirname", "filename")
}

type listFileArgs struct {
	Name singleString `json:"filename" required:"true"`
	Raw  bool         `json:"raw"`
}

func (a *API) getListFile(ctx context.Context, c *dapi.Call, args listFileArgs) (result.Result, error) {
	r := &result.Affected{AllMsg: "CDB list was returned", NoneMsg: "No list was returned"}
	name := string(args.Name)
	if err := checkRead(c, listKind, name); err != nil {
		return nil, err
	}
	f, problem := a.findList(name)
	if problem != nil {
		r.Fail(problem, errcode.TextID(name))
		return r, nil
	}
	a.readingList.Lock()
	defer a.readingList.Unlock()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	text, _, err := a.disk.readFile(f.path(), a.cfg.FileBytes)
	switch {
	case err != nil:
		r.Fail(listKind.apiError(f, err), errcode.TextID(name))
		return r, nil
	case args.Raw:
		return rawText(text)
	}
	entries, err := parseList(text)
	if err != nil {
		r.Fail(listKind.apiError(f, err), errcode.TextID(name))
		return r, nil
	}
	r.Items, r.Total = []json.RawMessage{entriesToJSON(entries)}, 1
	return r, nil
}

type listUploadArgs struct {
	Name      singleString `json:"filename" required:"true"`
	Content   string       `json:"content" required:"true"`
	Overwrite bool         `json:"overwrite"`
}

func (a *API) uploadList(_ context.Context, c *dapi.Call, args listUploadArgs) (result.Result, error) {
	return a.upload(c, listKind, uploadArgs{Name: args.Name, Content: args.Content, Overwrite: args.Overwrite})
}

type listDeleteArgs struct {
	Name singleString `json:"filename" required:"true"`
}

func (a *API) deleteList(_ context.Context, c *dapi.Call, args listDeleteArgs) (result.Result, error) {
	return a.remove(c, listKind, deleteArgs{Name: args.Name})
}
