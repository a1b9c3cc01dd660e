package webui

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/access/directory"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
)

const rolesPath = settingsPath + "/roles"

// roleRow is a role with its rights in plain words.
type roleRow struct {
	directory.Item
	Rights    []string
	UserNames string
	Tokens    []string // the names of the API tokens that have the role
	MayRemove bool
}

// IsReserved reports whether the role is built in.
func (row roleRow) IsReserved() bool { return row.ID < userdb.FirstID }

// HasClaims reports whether single sign-on or a run_as login can give the role.
func (row roleRow) HasClaims() bool {
	return slices.ContainsFunc(row.Rules, func(id int) bool { return id >= userdb.FirstID })
}

func (row roleRow) isInUse() bool { return len(row.Users)+len(row.Rules)+len(row.Tokens) > 0 }

func roleRows(r *request, d *directory.Directory, roles []directory.Item) ([]roleRow, error) {
	rows := make([]roleRow, len(roles))
	for i, role := range roles {
		policies, err := d.Policies(r.Context(), directory.Item{Roles: []int{role.ID}})
		if err != nil {
			return nil, err
		}
		row := roleRow{Item: role, Rights: describeRole(role, policies)}
		row.UserNames = strings.Join(directory.NamesOf(d.Users, role.Users), ", ")
		rows[i] = row
	}
	return rows, nil
}

// rolesPage is the data of roles.html.
type rolesPage struct {
	pager
	Rows    []roleRow
	MayAdd  bool
	IsBlack bool   // everything is allowed that no policy denies
	Done    string // the action that redirected here: "added" or "removed"
}

// mayAddRoles reports whether the user may create a role and its policies, and link them.
func (r *request) mayAddRoles() bool {
	p := r.who.Permissions
	return p.Allows(securityCreate, "*:*:*") && p.AllowsAll(securityUpdate, "role:id") && p.AllowsAll(securityUpdate, "policy:id")
}

// openRoles is like openDirectory, but refuses a user who may read no role.
func (h *Handler) openRoles(r *request) (*directory.Directory, error) {
	if !readsRoles(r.who.Permissions) {
		return nil, denied("the roles", securityRead)
	}
	return h.openDirectory(r)
}

func (h *Handler) roles(r *request) (content, error) {
	d, err := h.openRoles(r)
	if err != nil {
		return content{}, err
	}
	p := &rolesPage{pager: newPager(r), IsBlack: r.who.Permissions.Mode() == rbac.Black, Done: r.URL.Query().Get("done")}
	p.MayAdd = r.mayAddRoles() && !p.IsBlack
	p.Total = len(d.Roles)
	p.Rows, err = roleRows(r, d, rowsOfPage(&p.pager, d.Roles))
	if err != nil {
		return content{}, err
	}
	tokens, _ := h.tokensByRole(r) // the roles are still worth showing, and removeRole asks again
	for i := range p.Rows {
		row := &p.Rows[i]
		row.Tokens = tokens[row.Name]
		row.MayRemove = !row.IsReserved() && !row.isInUse() && r.who.Permissions.Allows(securityDelete, "role:id:"+strconv.Itoa(row.ID))
	}
	return content{template: "roles", title: "Roles", data: p, still: true, redirect: p.overrun()}, nil
}

// tokensByRole returns the names of the API tokens that the user may see, by the names of their roles.
// A master without API tokens gives none, and no error.
func (h *Handler) tokensByRole(r *request) (map[string][]string, error) {
	tokens, err := h.readAPITokens(r)
	if isUnknownToMaster(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	names := map[string][]string{}
	for _, token := range tokens {
		for _, role := range token.Roles {
			names[role] = append(names[role], token.Name)
		}
	}
	return names, nil
}

// isUnknownToMaster reports whether err is how a master answers a function that it lacks: Wazuh and
// Testudo 0.4 each have a number, and the latter another one for joined workers.
func isUnknownToMaster(err error) bool {
	return errcode.Has(err, errcode.NotInRelease) || errcode.Has(err, errcode.Unspecified) || errcode.Has(err, errcode.NotForWorkers)
}

// removeRole removes a role that nobody has. So it locks nobody out, and lifts no denial.
func (h *Handler) removeRole(r *request) (content, error) {
	d, err := h.openRoles(r)
	if err != nil {
		return content{}, err
	}
	role, ok := d.Role(r.PostForm.Get("name"))
	if !ok {
		return content{}, &problem{http.StatusNotFound, "There is no such role.", "It may have been removed. Look for it in the list of roles."}
	}
	tokens, err := h.tokensByRole(r)
	if err != nil { // the removal would end each token that has the role
		return content{}, err
	}
	row := roleRow{Item: role, Tokens: tokens[role.Name]}
	if row.isInUse() {
		return content{}, &problem{http.StatusConflict, "Nothing was changed.", "The role is in use. Take it from its users and claims, and remove its API tokens."}
	}
	return content{redirect: rolesPath + "?done=removed"}, explainChange(d.RemoveRole(r.Context(), role))
}
