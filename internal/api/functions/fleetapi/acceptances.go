package fleetapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// localUser is the author for a local program that names none.
const localUser = "(local)"

// maxOwnAcceptances keeps a user of some agents from filling the file that all users share.
const maxOwnAcceptances = 1000

func (a *API) acceptanceFunctions() []dapi.Function {
	change := func(name string) dapi.Function {
		f := describe(name, readFindings, AcceptAction)
		f.Writes = true
		return f
	}
	return []dapi.Function{
		dapi.Typed(describe("get_acceptances", readFindings), a.getAcceptances),
		dapi.Typed(change("accept"), a.accept),
		dapi.Typed(change("revoke"), a.revoke),
	}
}

func (a *API) getAcceptances(ctx context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	list, err := a.visibleAcceptances(ctx, c)
	if err != nil {
		return nil, err
	}
	return result.Data(list)
}

// visibleAcceptances returns the acceptances that can apply to the user's agents.
func (a *API) visibleAcceptances(ctx context.Context, c *dapi.Call) ([]accepted.Acceptance, error) {
	may, err := rightTo(c.Permissions, readFindings)
	if err != nil {
		return nil, err
	}
	list, err := a.cfg.Accepted.List()
	if err != nil {
		return nil, withoutFileContent(err)
	}
	if may.isUnlimited() {
		return list.All(), nil
	}
	agents, err := a.cfg.Agents.Records(ctx, agentapi.Range{})
	if err != nil {
		return nil, err
	}
	names := map[agent.ID]string{}
	groups := map[string]bool{"": true}
	for _, visible := range may.among(agents) {
		names[visible.ID] = visible.Name
		for _, group := range visible.Groups {
			groups[group] = true
		}
	}
	return slices.DeleteFunc(list.All(), func(x accepted.Acceptance) bool {
		id, _ := agent.ParseID(x.Agent) // the file has valid ids
		seesAgent := x.Agent == "" || names[id] == x.AgentName
		seesGroup := groups[x.Group] || may.covers(newcomer(x.Group))
		return !seesAgent || !seesGroup
	}), nil
}

// withoutFileContent hides why the file is broken, because the reason may quote another user's acceptance.
func withoutFileContent(err error) error {
	if errors.Is(err, accepted.ErrBroken) {
		return errcode.Wrap(errcode.FileUnreadable, accepted.Path+" is broken; correct or delete it on the master", err)
	}
	return err
}

type acceptArgs struct {
	CVE     string `json:"cve"`
	Package string `json:"package"`
	Agent   string `json:"agent"`
	Group   string `json:"group"`
	Reason  string `json:"reason"`
	Expires string `json:"expires"`
	Author  string `json:"author"` // counts only for a local program
}

func (a *API) accept(ctx context.Context, c *dapi.Call, args acceptArgs) (result.Result, error) {
	x := accepted.Acceptance{
		CVE:     args.CVE,
		Package: args.Package,
		Agent:   args.Agent,
		Group:   args.Group,
		Reason:  args.Reason,
		Author:  cmp.Or(c.User, args.Author, localUser),
	}
	err := a.checkChange(ctx, c, &x)
	if err != nil {
		return nil, err
	}
	if x.Expires, err = time.Parse(time.RFC3339, args.Expires); err != nil {
		return nil, errcode.New(errcode.InvalidAcceptance, "give expires as a time such as 2030-01-31T00:00:00Z")
	}
	if x.Group != "" {
		if err := a.cfg.checkGroup(ctx, right{c.Permissions, AcceptAction}, x.Group); err != nil {
			return nil, err
		}
	}
	if err := a.checkQuota(c, x.Author); err != nil {
		return nil, err
	}
	if x, err = a.cfg.Accepted.Add(ctx, x); err != nil {
		return nil, withoutFileContent(err)
	}
	a.noteChange(c, "accept", "Accept findings", args.Author, &x)
	return result.Data(x)
}

// checkQuota fails if a user of some agents has maxOwnAcceptances.
func (a *API) checkQuota(c *dapi.Call, author string) error {
	if c.Permissions.AllowsAll(AcceptAction, agentResource) && SeesAllFindings(c.Permissions) {
		return nil
	}
	list, _ := a.cfg.Accepted.List() // Add reports a broken file
	own := slices.DeleteFunc(list.All(), func(x accepted.Acceptance) bool { return x.Author != author })
	if len(own) >= maxOwnAcceptances {
		text := fmt.Sprintf("you have %d acceptances already, including expired ones; revoke some", len(own))
		return errcode.New(errcode.InvalidAcceptance, text)
	}
	return nil
}

type revokeArgs struct {
	ID     string `json:"id" required:"true"`
	Author string `json:"author"` // counts only for a local program
}

func (a *API) revoke(ctx context.Context, c *dapi.Call, args revokeArgs) (result.Result, error) {
	if !MayAccept(c.Permissions) {
		return nil, rbac.Denied(agentResource)
	}
	list, err := a.visibleAcceptances(ctx, c)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(list, func(x accepted.Acceptance) bool { return x.ID == args.ID })
	if i < 0 {
		return nil, errcode.New(errcode.UnknownAcceptance, fmt.Sprintf("%.40q", args.ID))
	}
	if err := a.checkChange(ctx, c, &list[i]); err != nil {
		return nil, err
	}
	if err := a.cfg.Accepted.Remove(ctx, args.ID); err != nil {
		return nil, withoutFileContent(err)
	}
	a.noteChange(c, "revoke", "Revoke acceptance", args.Author, &list[i])
	return result.Data(list[i])
}

// checkChange fails unless this is the master, and the user may read and accept the findings of every
// agent that an acceptance reaches.
func (a *API) checkChange(ctx context.Context, c *dapi.Call, x *accepted.Acceptance) error {
	for _, action := range []string{AcceptAction, readFindings} {
		may, err := rightTo(c.Permissions, action)
		if err != nil {
			return err
		}
		if may.isUnlimited() {
			continue
		}
		reached, err := a.reachOf(ctx, x)
		if err != nil {
			return err
		}
		if reached == nil || !may.covers(reached...) {
			denied := rbac.Denied(agentResource)
			denied.Remedy = "The acceptance reaches agents on which you lack " + action + ". Name one of your agents or groups."
			return denied
		}
	}
	if !c.Master {
		why := cmp.Or(c.WhyAlone, "the request isn't for the master")
		return errcode.New(errcode.NotForWorkers, "only the master changes acceptances, and this node can't ask it, because "+why)
	}
	return nil
}

// reachOf returns the present and future agents of an acceptance, or nil for all agents.
func (a *API) reachOf(ctx context.Context, x *accepted.Acceptance) ([]agentapi.Record, error) {
	switch {
	case x.Agent != "":
		ids, err := parseIDs([]string{x.Agent})
		if err != nil {
			return nil, err
		}
		return a.cfg.lookUp(ctx, ids...)
	case x.Group != "":
		all, err := a.cfg.Agents.Records(ctx, agentapi.Range{})
		return append(membersOf(x.Group, all), newcomer(x.Group)), err
	}
	return nil, nil
}

// noteChange passes a change to the history, and that of a nameless local program to the audit log.
// The HTTP API and the commands make their own records.
func (a *API) noteChange(c *dapi.Call, function, title, author string, x *accepted.Acceptance) {
	c.Wrote(accepted.Path)
	if c.User == "" && author == "" {
		object := fmt.Sprintf("id=%s cve=%s package=%s agent=%s group=%s", x.ID, x.CVE, x.Package, x.Agent, x.Group)
		a.cfg.Audit.Record(audit.Entry{
			User:    localUser,
			Action:  Module + "." + function,
			Object:  object,
			Change:  audit.Routine.Titled(title),
			Outcome: audit.Success,
		})
	}
}
