package apicmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"testudo/api/client"
	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/contract"
	"testudo/internal/api/functions/securityapi"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/node"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
)

// securityCall runs a function of package securityapi, and returns the affected items.
type securityCall func(ctx context.Context, function string, args map[string]any) ([]json.RawMessage, error)

// usersFlags are the flags of all subcommands of "testudo users".
type usersFlags struct {
	command.ClusterFlags
	wazuhHash bool // store passwords as Wazuh does
}

// with reads the users and roles, and calls work. The functions run in the API at --url, on the
// elected master, or in this process on a fixed master's rbac.db, which a running node watches.
func (f *usersFlags) with(e *command.Env, work func(*userDirectory) error) error {
	use := func(send securityCall) (err error) {
		d := &userDirectory{ctx: e.Ctx, send: send}
		if d.users, err = d.list("get_users"); err == nil {
			d.roles, err = d.list("get_roles")
		}
		if err != nil {
			return err
		}
		return work(d)
	}
	if f.IsRemote() && f.wazuhHash {
		return command.UsageError{Text: "--wazuh-hash and --url can't be used together"}
	} else if f.IsRemote() {
		return f.WithCluster(e, f.HomeFlag, func(cluster apiclient.Cluster) error { return use(callOverHTTP(cluster.API)) })
	}
	dir, err := f.Locate("")
	if err != nil {
		return err
	}
	cfg, _ := config.Load(config.LoadOptions{Home: dir}) // a broken setting must not prevent a reset
	switch role, elected, err := ctl.FindRole(e.Ctx, cfg); {
	case errors.Is(err, ctl.ErrStoppedMember):
		return fmt.Errorf("%w, so its copy of the users doesn't count; start it, or run this on another master-eligible node", err)
	case err != nil:
		return command.WithRemedy(err, dir)
	case elected && f.wazuhHash:
		return errors.New("--wazuh-hash is for the return to Wazuh, which has no election; run 'testudo ctl masters disable' first")
	case elected:
		return command.WithRemedy(use(ctl.New(dir).CallSecurity), dir)
	case role == config.Worker && identity.Exists(dir):
		return fmt.Errorf("%s is a worker, and only the master has the API's users; %s", dir, command.RunOnMaster(e.Ctx, dir))
	case role == config.Worker:
		return fmt.Errorf("%s is a worker, and only the master has the API's users; run this on %s, or log in with --url", dir, cfg.Cluster.MasterAddress())
	}
	return f.withFile(e, cfg, use)
}

// withFile calls use with functions that work on the rbac.db of a master.
func (f *usersFlags) withFile(e *command.Env, cfg *config.Config, use func(securityCall) error) error {
	hasher := node.NewHasher(cfg)
	if f.wazuhHash {
		hasher = password.New(password.Config{Shared: func() bool { return true }})
	}
	if created, err := userdb.CreateWithFile(e.Ctx, UsersConfig(cfg, hasher)); err != nil {
		return fmt.Errorf("%w; run this as root or as the account of the node", err)
	} else if created {
		fmt.Fprintf(e.Err, "Created the API's users; their first passwords are in %s.\n", filepath.Join(cfg.Home, userdb.PasswordsFile))
	}
	store := userdb.New(UsersConfig(cfg, hasher))
	defer store.Close()
	functions := securityapi.New(store, hasher).Functions()
	err := use(func(ctx context.Context, name string, args map[string]any) ([]json.RawMessage, error) {
		function := functions[slices.IndexFunc(functions, func(f dapi.Function) bool { return f.Name == name })]
		text, _ := json.Marshal(args) // can't fail for strings and numbers
		answer, err := function.Run(ctx, &dapi.Call{Master: true, Permissions: rbac.All()}, text)
		if failure, ok := errors.AsType[*fault.Error](err); ok && failure.Err != nil {
			return nil, fmt.Errorf("can't use the API's users: %w", failure.Err)
		} else if err != nil {
			return nil, err
		}
		return ctl.AffectedItems(answer)
	})
	if err == nil && ctl.IsEligible(cfg) {
		fmt.Fprintln(e.Err, "This counts only if this node founds the cluster. If it joins other masters, run this again when it is running.")
	}
	return command.WithRemedy(err, cfg.Home)
}

// callOverHTTP returns a securityCall that sends the operation which calls the function.
func callOverHTTP(api *client.Client) securityCall {
	return func(ctx context.Context, function string, args map[string]any) ([]json.RawMessage, error) {
		all := contract.All()
		op := all[slices.IndexFunc(all, func(op *contract.Operation) bool {
			return strings.HasPrefix(op.Path, "/security/") && len(op.Calls) > 0 && op.Calls[0].Function == function
		})]
		path, query, members := op.Path, url.Values{}, map[string]any{}
		for name, value := range args {
			text := strings.Trim(fmt.Sprint(value), "[]") // a list has only one ID
			switch {
			case op.Param(name) == nil:
				members[name] = value
			case strings.Contains(path, "{"+name+"}"):
				path = strings.Replace(path, "{"+name+"}", text, 1)
			default:
				query.Set(name, text)
			}
		}
		var body []byte
		contentType := ""
		if op.Body != nil {
			body, _ = json.Marshal(members) // can't fail for strings
			contentType = op.Body.ContentType
		}
		text, err := api.Do(ctx, op.Method, path+"?"+query.Encode(), contentType, body)
		var answer struct {
			Data struct {
				Items  []json.RawMessage   `json:"affected_items"`
				Failed []client.FailedItem `json:"failed_items"`
			}
		}
		if err == nil {
			err = json.Unmarshal(text, &answer)
		}
		return answer.Data.Items, cmp.Or(err, client.Failure(answer.Data.Failed))
	}
}

// securityItem is a user, a role or a policy, as the API's functions return them.
type securityItem struct {
	ID                     int
	Name, Username         string
	RunAs                  bool `json:"allow_run_as"`
	Roles, Users, Policies []int
	Policy                 policy
}

// userDirectory holds the users and roles that the caller may read, and changes them.
type userDirectory struct {
	ctx          context.Context
	send         securityCall
	users, roles []securityItem
}

func (d *userDirectory) call(function string, args map[string]any) ([]securityItem, error) {
	texts, err := d.send(d.ctx, function, args)
	items := make([]securityItem, len(texts))
	for i, text := range texts {
		err = cmp.Or(err, json.Unmarshal(text, &items[i]))
	}
	return items, err
}

func (d *userDirectory) list(function string) ([]securityItem, error) {
	return d.call(function, map[string]any{"limit": 100000}) // the largest page, which exceeds the limit of objects
}

func ids(id int) []string { return []string{strconv.Itoa(id)} }

// withID returns the item with an ID. If the caller may not read it, the result has the ID as its name.
func withID(items []securityItem, id int) securityItem {
	if i := slices.IndexFunc(items, func(item securityItem) bool { return item.ID == id }); i >= 0 {
		return items[i]
	}
	return securityItem{ID: id, Name: strconv.Itoa(id)}
}

func namesOf(items []securityItem, ids []int) []string {
	names := make([]string, len(ids))
	for i, id := range ids {
		item := withID(items, id)
		names[i] = cmp.Or(item.Username, item.Name)
	}
	return names
}

func (d *userDirectory) report(u securityItem) userReport {
	return userReport{ID: u.ID, User: u.Username, Roles: namesOf(d.roles, u.Roles), RunAs: u.RunAs}
}

func (d *userDirectory) user(name string) (securityItem, error) {
	if i := slices.IndexFunc(d.users, func(u securityItem) bool { return u.Username == name }); i >= 0 {
		return d.users[i], nil
	}
	if len(d.users) == 0 { // the reserved users always exist
		return securityItem{}, errors.New("the user who has logged in may not read users; that needs the role administrator or users_admin")
	}
	return securityItem{}, fmt.Errorf("the API has no user %q; its users are %.200s", name, allNames(d.users))
}

func (d *userDirectory) roleIDs(names []string) ([]int, error) {
	roles := make([]int, len(names))
	for n, name := range names {
		i := slices.IndexFunc(d.roles, func(role securityItem) bool { return role.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("the API has no role %q; its roles are %.200s", name, allNames(d.roles))
		}
		roles[n] = d.roles[i].ID
	}
	return roles, nil
}

func allNames(items []securityItem) string {
	names := make([]string, len(items))
	for i, item := range items {
		names[i] = cmp.Or(item.Username, item.Name)
	}
	return cmp.Or(strings.Join(names, ", "), "hidden from this user")
}

// setRoles gives a user exactly these roles, in this order. It takes roles away last, so that
// callers who change their own roles can finish.
func (d *userDirectory) setRoles(u *securityItem, wanted []int) (err error) {
	change := func(function string, role int) {
		if err == nil {
			_, err = d.call(function, map[string]any{"user_id": ids(u.ID), "role_ids": ids(role)})
		}
	}
	var placed []int
	rest := u.Roles // the old roles that can still stay where they are
	for _, role := range wanted {
		if slices.Contains(placed, role) {
			continue
		}
		placed = append(placed, role)
		if i := slices.Index(rest, role); i >= 0 {
			rest = rest[i+1:]
			continue
		}
		rest = nil
		if slices.Contains(u.Roles, role) {
			change("remove_user_role", role)
		}
		change("set_user_role", role)
	}
	for _, role := range u.Roles {
		if !slices.Contains(placed, role) {
			change("remove_user_role", role)
		}
	}
	u.Roles = placed
	return err
}

// UsersConfig returns the configuration of a master's user database for a command. If the
// command runs as root, new files belong to the node's account.
func UsersConfig(cfg *config.Config, hasher *password.Hasher) userdb.Config {
	uid, gid, ok := home.Identity()
	if !ok || os.Geteuid() != 0 {
		uid, gid = -1, -1
	}
	return node.UsersConfig(cfg, hasher, uid, gid)
}
