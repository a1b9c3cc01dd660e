package webui

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/access/directory"
	"testudo/internal/api/access/userdb"
)

const usersPath = settingsPath + "/users"

// userRow is a user in the list, or in the user's own view.
type userRow struct {
	directory.Item
	RoleNames string
	IsSelf    bool
}

func newUserRow(r *request, d *directory.Directory, u directory.Item) userRow {
	return userRow{u, strings.Join(directory.NamesOf(d.Roles, u.Roles), ", "), u.Username == r.who.User}
}

// Path returns the URL of the user's view. It has the name, because IDs pass to later users.
func (u userRow) Path() string { return usersPath + "/user?name=" + url.QueryEscape(u.Username) }

// IsPerson reports whether the user logs in by single sign-on.
func (u userRow) IsPerson() bool { return userdb.IsPerson(u.Username) }

// IsReserved reports whether the user is built in, and so keeps its roles and can't be removed.
func (u userRow) IsReserved() bool { return u.ID < userdb.FirstID }

func (u userRow) hasOwnRoles() bool { return !u.IsPerson() && !u.IsReserved() }

func (r *request) mayChangeUser(action string, u userRow) bool {
	return !u.IsSelf && r.who.Permissions.Allows(action, "user:id:"+strconv.Itoa(u.ID))
}

// roleChoice is a box to tick in a form.
type roleChoice struct {
	roleRow
	IsTicked bool
}

// roleChoices returns the roles that the user may read, with those ticked that have one of the names.
func roleChoices(r *request, d *directory.Directory, ticked []string) ([]roleChoice, error) {
	rows, err := roleRows(r, d, d.Roles)
	choices := make([]roleChoice, len(rows))
	for i, row := range rows {
		choices[i] = roleChoice{row, slices.Contains(ticked, row.Name)}
	}
	return choices, err
}

// usersPage is the data of users.html.
type usersPage struct {
	pager
	Rows   []userRow
	MayAdd bool
	Done   string // the action that redirected here: "added" or "removed"
}

func (r *request) mayAddUsers() bool { return r.who.Permissions.Allows(securityCreateUser, "*:*:*") }

// openUsers is like openDirectory, but refuses a user who may read no user.
func (h *Handler) openUsers(r *request) (*directory.Directory, error) {
	if !readsUsers(r.who.Permissions) {
		return nil, denied("the users", securityRead)
	}
	return h.openDirectory(r)
}

func (h *Handler) users(r *request) (content, error) {
	d, err := h.openUsers(r)
	if err != nil {
		return content{}, err
	}
	p := &usersPage{pager: newPager(r), MayAdd: r.mayAddUsers(), Done: r.URL.Query().Get("done")}
	p.Total = len(d.Users)
	for _, u := range rowsOfPage(&p.pager, d.Users) {
		p.Rows = append(p.Rows, newUserRow(r, d, u))
	}
	return content{template: "users", title: "Users", data: p, still: true, redirect: p.overrun()}, nil
}

// newUserPage is the data of usernew.html.
type newUserPage struct {
	Name    string
	Roles   []roleChoice
	Refusal string
}

// newUser shows the form for a user, and adds the user. After a refusal, the form keeps all but the password.
func (h *Handler) newUser(r *request) (content, error) {
	if !r.mayAddUsers() {
		return content{}, forbidden("add users", securityCreateUser)
	}
	d, err := h.openDirectory(r)
	if err != nil {
		return content{}, err
	}
	p := &newUserPage{Name: strings.TrimSpace(r.PostForm.Get("name"))}
	if r.Method == http.MethodPost {
		p.Refusal, err = addUser(r, d, p.Name)
		if p.Refusal == "" {
			return content{redirect: usersPath + "?done=added"}, explainChange(err)
		}
	}
	p.Roles, err = roleChoices(r, d, r.PostForm["role"])
	return content{template: "usernew", title: "Add a user", data: p, still: true}, err
}

// addUser adds the form's user, or returns the form's mistake.
func addUser(r *request, d *directory.Directory, name string) (refusal string, _ error) {
	if err := directory.CheckUserName(name); err != nil {
		return sentence(err.Error()), nil
	}
	if _, err := d.User(name); err == nil {
		return "The user " + name + " exists already.", nil
	}
	password, refusal := newPasswordOf(r.PostForm)
	if refusal != "" {
		return refusal, nil
	}
	roles, err := d.RoleIDs(r.PostForm["role"])
	if err != nil {
		return roleIsGone, nil //nolint:nilerr // the form shows the refusal
	}
	if len(roles) == 0 && len(d.Roles) > 0 {
		return "Tick at least one role.", nil
	}
	if err := d.CheckUser(r.Context(), r.who.Permissions, directory.Item{Roles: roles}); err != nil {
		return "", err
	}
	_, err = d.Add(r.Context(), name, password, roles)
	return "", err
}

const roleIsGone = "One of the roles no longer exists."

// userPage is the data of user.html.
type userPage struct {
	userRow
	Choices []roleChoice // nil if the roles can't be changed here
	Done    string       // the action that redirected here: "roles" or "password"
	Refusal string

	MaySetPassword, MayRemove bool
	IsProtected               bool // only a reserved user may set the password
}

var errNoUser = &problem{http.StatusNotFound, "There is no such user.", "It may have been removed. Look for it in the list of users."}

// findUser returns the user whom the request names.
func (h *Handler) findUser(r *request) (*directory.Directory, userRow, error) {
	d, err := h.openUsers(r)
	if err != nil {
		return nil, userRow{}, err
	}
	u, err := d.User(r.FormValue("name"))
	if err != nil {
		return nil, userRow{}, errNoUser
	}
	return d, newUserRow(r, d, u), nil
}

// findOtherUser is like findUser, but refuses the user's own name. So whoever changes users
// keeps the right to do so, and a stolen session can't replace a password that it doesn't know.
func (h *Handler) findOtherUser(r *request) (*directory.Directory, userRow, error) {
	d, u, err := h.findUser(r)
	if err == nil && u.IsSelf {
		err = &problem{http.StatusForbidden, "You can’t change your own user here.",
			"Ask another administrator. To change your password, choose “Your password” in the menu."}
	}
	return d, u, err
}

func (h *Handler) user(r *request) (content, error) {
	d, u, err := h.findUser(r)
	if err != nil {
		return content{}, err
	}
	return showUser(r, d, u, "")
}

func showUser(r *request, d *directory.Directory, u userRow, refusal string) (_ content, err error) {
	self, _ := d.User(r.who.User) // if it is hidden, the API decides
	p := &userPage{userRow: u, Done: r.URL.Query().Get("done"), Refusal: refusal}
	p.IsProtected = u.IsReserved() && self.ID >= userdb.FirstID
	p.MaySetPassword = r.mayChangeUser(securityUpdate, u) && !u.IsPerson() && !p.IsProtected
	p.MayRemove = r.mayChangeUser(securityDelete, u) && !u.IsReserved()
	if r.mayChangeUser(securityUpdate, u) && u.hasOwnRoles() {
		p.Choices, err = roleChoices(r, d, directory.NamesOf(d.Roles, u.Roles))
	}
	return content{template: "user", title: "User " + u.Username, data: p, still: true}, err
}

// changeRoles gives and takes the roles whose ticks differ from those that the form showed. So it
// keeps the order of the others, and the changes that somebody else has made meanwhile.
func (h *Handler) changeRoles(r *request) (content, error) {
	d, u, err := h.findOtherUser(r)
	if err != nil {
		return content{}, err
	}
	if !u.hasOwnRoles() {
		return content{}, &problem{http.StatusBadRequest, "Nothing was changed.", "The user is built in, or gets roles from single sign-on."}
	}
	if !r.mayChangeUser(securityUpdate, u) {
		return content{}, forbidden("change this user", securityUpdate)
	}
	add := without(r.PostForm["role"], r.PostForm["had"])
	remove := without(r.PostForm["had"], r.PostForm["role"])
	wanted, err := d.RolesAfter(u.Item, nil, add, remove)
	if err != nil {
		return showUser(r, d, u, roleIsGone)
	}
	for _, roles := range [][]int{u.Roles, wanted} {
		if err := d.CheckUser(r.Context(), r.who.Permissions, directory.Item{RunAs: u.RunAs, Roles: roles}); err != nil {
			return content{}, explainChange(err)
		}
	}
	_, err = d.ChangeRoles(r.Context(), u.Username, nil, add, remove)
	return content{redirect: u.Path() + "&done=roles"}, explainChange(err)
}

// without returns the names that aren't among the others.
func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}

func (h *Handler) setPassword(r *request) (content, error) {
	d, u, err := h.findOtherUser(r)
	if err != nil {
		return content{}, err
	}
	password, refusal := newPasswordOf(r.PostForm)
	if refusal != "" {
		return showUser(r, d, u, refusal)
	}
	if err := d.CheckUser(r.Context(), r.who.Permissions, u.Item); err != nil {
		return content{}, explainChange(err)
	}
	return content{redirect: u.Path() + "&done=password"}, d.SetPassword(r.Context(), u.Item, password)
}

func (h *Handler) removeUser(r *request) (content, error) {
	d, u, err := h.findOtherUser(r)
	if err != nil {
		return content{}, err
	}
	return content{redirect: usersPath + "?done=removed"}, d.Remove(r.Context(), u.Item)
}
