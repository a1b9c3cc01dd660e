package webui

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"testudo/internal/api/webui/clusterview"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
)

const (
	groupsDir     = layout.SharedDir + "/"
	groupsPerPage = 50
)

var groupNamePart = lazyregexp.New(`^[\w.-]*$`)

// groupsData is the data of the template "groups".
type groupsData struct {
	Summary        filesSummary
	Groups         []groupRow
	Search         string
	First, Last    int // 1-based positions of the first and last group shown
	Total          int
	Previous, Next string // URLs; empty on the first and last page

	MayCreate        bool
	NewName, Problem string // name and error of a group that couldn't be created
}

// groupRow is a group with its files.
type groupRow struct {
	Name      string `json:"name"`
	Agents    int    `json:"count"`
	Ephemeral string `json:"ephemeral"` // the time until a silent agent is removed; empty for an ordinary group
	Files     []fileRow
}

// groupPage is the answer of GET /groups.
type groupPage struct {
	Data struct {
		Items []groupRow `json:"affected_items"`
		Total int        `json:"total_affected_items"`
	}
}

// groupPath returns the URL of the list of groups, narrowed to one.
func groupPath(group string) string { return prefix + "groups?q=" + url.QueryEscape(group) }

// splitGroupFile returns the group and the rest of a path, or empty strings if it isn't
// a file of a group.
func splitGroupFile(file string) (group, rest string) {
	below, inGroups := strings.CutPrefix(file, groupsDir)
	if group, rest, ok := strings.Cut(below, "/"); ok && inGroups {
		return group, rest
	}
	return "", ""
}

func (h *Handler) groups(r *request) (content, error) {
	return h.listGroups(r, groupsData{Search: strings.TrimSpace(r.FormValue("q"))})
}

func (h *Handler) listGroups(r *request, data groupsData) (content, error) {
	data.MayCreate = r.who.Permissions.Allows("group:create", "*:*:*")
	offset, _ := strconv.ParseUint(r.FormValue("offset"), 10, 30) // invalid input gives offset 0, the first page
	found, err := h.findGroups(r, data.Search, int(offset))
	if err != nil {
		return content{}, err
	}
	data.Groups, data.Total = append([]groupRow(nil), found.Data.Items...), found.Data.Total
	if data.Total == 0 && data.Search == "" && !r.who.Permissions.AllowsAll(groupRead, "group:id") {
		return content{}, denied("any group", groupRead)
	}
	data.First, data.Last = int(offset)+1, int(offset)+len(data.Groups)
	if offset > 0 {
		data.Previous = groupPath(data.Search) + "&offset=" + strconv.Itoa(max(int(offset)-groupsPerPage, 0))
	}
	if data.Last < data.Total {
		data.Next = groupPath(data.Search) + "&offset=" + strconv.Itoa(data.Last)
	}
	if err := h.addGroupFiles(r, &data); err != nil {
		return content{}, err
	}
	return content{template: "groups", title: "Agent groups", data: data}, nil
}

// findGroups returns one page of the groups that the user may see.
func (h *Handler) findGroups(r *request, search string, offset int) (groupPage, error) {
	query := url.Values{"select": {"name,count"}, "sort": {"name"}, "limit": {strconv.Itoa(groupsPerPage)}, "offset": {strconv.Itoa(offset)}}
	if len(search) > 255 || !groupNamePart.MatchString(search) {
		return groupPage{}, nil
	}
	if search != "" {
		query.Set("q", "name~"+search) // use "q", because "search" would also match the files' hashes
	}
	target := "/groups?" + query.Encode()
	return h.groupPages.get(r.Context(), target+r.permissionsKey(), func(ctx context.Context) (found groupPage, err error) {
		err = h.cfg.API.Do(ctx, r.who, http.MethodGet, target, nil, &found)
		return found, err
	})
}

// addGroupFiles fills in the files of each group in data, and data.Summary.
func (h *Handler) addGroupFiles(r *request, data *groupsData) error {
	if len(data.Groups) == 0 {
		data.Summary = filesSummary{Title: "No group was found.", Text: "Check the name, or search for a part of it."}
		return nil
	}
	c, err := h.cluster(r)
	if err != nil {
		return err
	}
	var q clusterview.FileQuery
	byName := make(map[string]*groupRow)
	for i, g := range data.Groups {
		q.Prefixes, byName[g.Name] = append(q.Prefixes, groupsDir+g.Name+"/"), &data.Groups[i]
	}
	files, err := h.files(r, q, c.Basic)
	if err != nil {
		return err
	}
	var all []fileRow
	for _, f := range files.List {
		group, name := splitGroupFile(f.Path)
		row := c.fileRow(f, name, files.Local)
		// Hide merged.mg unless it has an error or a node lacks it, because the master
		// generates it from the other files.
		if g := byName[group]; g != nil && (name != layout.MergedName || row.Fault != nil || len(row.Lacking) > 0) {
			g.Files, all = append(g.Files, row), append(all, row)
		}
	}
	what := "The files of the groups"
	if len(data.Groups) < data.Total || data.Search != "" || !r.who.Permissions.AllowsAll(groupRead, "group:id") {
		what = "The files of these groups"
	}
	data.Summary = c.summarise(what, all, files)
	return nil
}

// createGroup adds a group. After a refusal, it shows the list of groups with the form.
func (h *Handler) createGroup(r *request) (content, error) {
	name := strings.TrimSpace(r.PostForm.Get("name"))
	body := must(json.Marshal(map[string]string{"group_id": name}))
	err := h.do(r, http.MethodPost, "/groups", body, nil)
	switch f, _ := errcode.As(err); {
	case f == nil || f.Class != errcode.ClassBadRequest:
		return content{redirect: groupViewPath(name)}, err
	case f.Code == 0: // the name doesn't match the API's schema
		const advice = "A name has up to 128 letters, digits, dots, _ and -, and isn’t “all”."
		return h.listGroups(r, groupsData{NewName: name, Problem: advice})
	default:
		return h.listGroups(r, groupsData{NewName: name, Problem: sentence(f.Message())})
	}
}
