package rulesetapi

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"unicode/utf8"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// defaultLimit is the page size for a request without a limit.
const defaultLimit = 500

// stringList is an argument that accepts a string or an array of strings.
type stringList []string

// UnmarshalJSON implements json.Unmarshaler.
func (t *stringList) UnmarshalJSON(data []byte) error {
	var one string
	if err := json.Unmarshal(data, &one); err == nil {
		*t = stringList{one}
		return nil
	}
	return json.Unmarshal(data, (*[]string)(t))
}

// singleString is an argument that accepts a string or an array of exactly one string.
type singleString string

// UnmarshalJSON implements json.Unmarshaler.
func (o *singleString) UnmarshalJSON(data []byte) error {
	var list stringList
	if err := list.UnmarshalJSON(data); err != nil {
		return err
	}
	if len(list) != 1 {
		return errors.New("one name expected")
	}
	*o = singleString(list[0])
	return nil
}

// fileArgs are the arguments that filter files.
type fileArgs struct {
	Status    string     `json:"status"`
	Directory string     `json:"relative_dirname"`
	Names     stringList `json:"filename"`
}

// check rejects an unknown status.
func (a *fileArgs) check() error {
	switch a.Status {
	case "", statusAll, statusEnabled, statusDisabled:
		return nil
	}
	return errcode.New(errcode.BadStatus, nil)
}

// matches reports whether f passes the filters.
func (a *fileArgs) matches(f file) bool {
	return (a.Status == "" || a.Status == statusAll || a.Status == f.status()) &&
		(a.Directory == "" || a.Directory == f.dir) && (len(a.Names) == 0 || slices.Contains(a.Names, f.name))
}

// readable returns the files that the user may read. Files that the request names but
// the user may not read are recorded in r as failed items. If all named files are
// denied, readable returns a permission error instead.
func readable(c *dapi.Call, k *kind, r *result.Affected, files []file, named stringList) ([]file, error) {
	request := rbac.Query{
		Action: k.action + ":read", Type: k.resource, Named: named,
		All: func() ([]string, error) {
			names := make([]string, len(files))
			for i, f := range files {
				names[i] = f.name
			}
			return names, nil
		},
	}
	verdict, err := c.Permissions.Filter(request)
	if err != nil {
		return nil, err
	}
	if verdict.Refused() {
		return nil, rbac.Denied(k.resource, verdict.Denied...)
	}
	if len(verdict.Denied) > 0 {
		r.Fail(rbac.Denied(k.resource, verdict.Denied...), errcode.TextIDs(verdict.Denied...)...)
	}
	allowed := make(map[string]bool, len(verdict.Allowed))
	for _, name := range verdict.Allowed {
		allowed[name] = !k.isHiddenSilence(c, name)
	}
	var kept []file
	for _, f := range files {
		if allowed[f.name] {
			kept = append(kept, f)
		}
	}
	return kept, nil
}

// loadFunc is like fileCache.load.
type loadFunc[T any] func(context.Context, disk, []file) (items []T, broken []*parsedFile[T], err error)

// permitted returns the rules or decoders in the files that the user may read. They are
// shared and must not be modified. A file that cannot be loaded is recorded in r as a
// failed item, unless the optional "chosen" callback rejects it.
func permitted[T any](ctx context.Context, a *API, c *dapi.Call, k *kind, r *result.Affected, load loadFunc[T], chosen func(file) bool, fileOf func(*T) file) ([]T, error) {
	files, err := a.files(k)
	if err != nil {
		return nil, err
	}
	all, broken, err := load(ctx, a.disk, files)
	if err != nil {
		return nil, err
	}
	allowed, err := readable(c, k, r, files, nil)
	if err != nil {
		return nil, err
	}
	isAllowed := setOf(allowed)
	failBroken(r, k, broken, func(f file) bool { return isAllowed[f] && (chosen == nil || chosen(f)) })
	if len(allowed) == len(files) {
		return all, nil
	}
	kept := make([]T, 0, len(all))
	for i := range all {
		if isAllowed[fileOf(&all[i])] {
			kept = append(kept, all[i])
		}
	}
	return kept, nil
}

func setOf(files []file) map[file]bool {
	set := make(map[file]bool, len(files))
	for _, f := range files {
		set[f] = true
	}
	return set
}

// checkRead returns a permission error if the user may not read the named file.
func checkRead(c *dapi.Call, k *kind, name string) error {
	if !c.Permissions.Allows(k.action+":read", k.resource+":"+name) {
		return rbac.Denied(k.resource, name)
	}
	if k.isHiddenSilence(c, name) {
		return rbac.Denied(agentResource)
	}
	return nil
}

const agentResource = "agent:id"

// isHiddenSilence reports whether a file is a silence, and could name an agent that the user may not read.
func (k *kind) isHiddenSilence(c *dapi.Call, name string) bool {
	return k == ruleKind && ruleset.IsSilence(name) && !c.Permissions.AllowsAll("agent:read", agentResource)
}

// setPage applies the request's search, filter, sort and paging to items and stores the
// result in r. The parameter "order" names the fields by which the items are already
// sorted; if the request asks for that order, no sort is needed.
func setPage(r *result.Affected, a *query.Args, items []json.RawMessage, rules query.Rules, order ...string) error {
	request, err := a.Request(defaultLimit)
	if err != nil {
		return err
	}
	if s := request.Sort; s != nil {
		s.Fields = slices.DeleteFunc(slices.Clone(s.Fields), func(name string) bool { return name == "" })
		if s.Order == "asc" && slices.Equal(s.Fields, order) {
			request.Sort = nil
		}
	}
	if len(items) == 0 {
		request.Select = nil // skip validating the selected fields: an empty list accepts unknown ones
	}
	page, total, err := query.Items(&request, items, rules)
	if err != nil {
		return err
	}
	r.Items, r.Total = page, total
	return nil
}

// failBroken records files that could not be loaded as failed items, if the "chosen"
// callback accepts them. It ignores files that no longer exist.
func failBroken[T any](r *result.Affected, k *kind, broken []*parsedFile[T], chosen func(file) bool) {
	const maxReasons = 100 // Fail compares each reason with all earlier ones
	further := errcode.New(k.unreadable, "further mistakes; 'testudo ruleset check --all' lists them")
	for _, b := range broken {
		switch {
		case !chosen(b.file) || errors.Is(b.err, fs.ErrNotExist):
		case len(r.Failed) < maxReasons:
			r.Fail(k.apiError(b.file, b.err), errcode.TextID(b.file.path()))
		default:
			r.Fail(further, errcode.TextID(b.file.path()))
		}
	}
}

// apiError converts an error from reading or parsing f to an API error.
func (k *kind) apiError(f file, err error) *errcode.Error {
	switch {
	case errors.Is(err, fs.ErrPermission):
		return errcode.Wrap(k.forbidden, f.path(), err)
	case errors.Is(err, fs.ErrNotExist):
		return errcode.Wrap(k.absent, f.name, err)
	}
	return errcode.Wrap(k.unreadable, f.path()+": "+reason(err), err)
}

// getFileArgs are the arguments of get_rule_file and get_decoder_file.
type getFileArgs struct {
	Name      singleString `json:"filename" required:"true"`
	Raw       bool         `json:"raw"`
	Directory string       `json:"relative_dirname"`
}

// getFile returns the content of one rule or decoder file, raw or converted to JSON.
func (a *API) getFile(c *dapi.Call, k *kind, r *result.Affected, args getFileArgs) (result.Result, error) {
	name := string(args.Name)
	if err := checkRead(c, k, name); err != nil {
		return nil, err
	}
	files, err := a.files(k)
	if err != nil {
		return nil, err
	}
	if ruleset.IsSigma(name) { // prefer the copy that replaces an imported rule
		slices.SortFunc(files, inLoadOrder)
	}
	at := slices.IndexFunc(files, func(f file) bool {
		return f.name == name && (args.Directory == "" || strings.TrimRight(args.Directory, "/") == f.dir)
	})
	if at < 0 {
		r.Fail(errcode.New(k.absent, name), errcode.TextID(name))
		return r, nil
	}
	text, _, err := a.disk.readFile(files[at].path(), a.cfg.FileBytes)
	if err != nil {
		r.Fail(k.apiError(files[at], err), errcode.TextID(name))
		return r, nil
	}
	if args.Raw {
		return rawText(text)
	}
	if r.Items, err = fileToJSON(name, text); err != nil {
		r.Fail(k.apiError(files[at], err), errcode.TextID(name))
	}
	r.Total = len(r.Items)
	return r, nil
}

// fileToJSON returns one item for an XML file, and one for each document of a Sigma file.
func fileToJSON(name string, text []byte) ([]json.RawMessage, error) {
	if ruleset.IsSigma(name) {
		documents, broken := sigma.JSON(sigma.File{Text: text})
		if broken != nil {
			return nil, broken
		}
		return documents, nil
	}
	roots, err := parseXML(text)
	if err != nil {
		return nil, err
	}
	return []json.RawMessage{elementsToJSON(roots)}, nil
}

// rawText returns a result that contains a file's text, converted to UTF-8 if the file
// has another known encoding.
func rawText(text []byte) (result.Result, error) {
	if decoded, form, err := rulexml.Decode(text); err == nil && (form.Wide != "" || !utf8.Valid(text)) {
		text = []byte(decoded)
	}
	return result.NewPlain(json.RawMessage(append(appendText([]byte(`{"message": `), string(text)), '}')))
}
