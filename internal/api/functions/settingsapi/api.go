package settingsapi

import (
	"context"
	"crypto/rand"
	"errors"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
)

// Feature is announced by masters that have these functions.
const Feature = "settings-keys"

// The permissions. A setting concerns every node, so a user needs them for all nodes.
var (
	ToRead   = dapi.Permission{Action: "cluster:read", Resource: "node:id"}
	ToChange = dapi.Permission{Action: "cluster:update_config", Resource: "node:id"}
)

// MayRead reports whether a user may read the settings.
func MayRead(p rbac.Permissions) bool {
	return MayChange(p) || p.AllowsAll(ToRead.Action, ToRead.Resource)
}

// MayChange reports whether a user may change settings.
func MayChange(p rbac.Permissions) bool { return p.AllowsAll(ToChange.Action, ToChange.Resource) }

// Denied returns the error for a user who lacks ToRead or ToChange.
func Denied(p dapi.Permission) error {
	return errcode.New(errcode.PermissionDenied, "it needs "+p.Action+" on all nodes")
}

// Config describes the master. On a worker it is empty.
type Config struct {
	Files      *settings.Master
	IsMounted  func(file string) bool
	AwaitNodes func(context.Context) noderestart.Report
	Running    func() *config.Config
}

// API implements the functions.
type API struct {
	cfg  Config
	salt string // keeps a version from confirming guesses at a secret
}

// New returns the API of one role.
func New(cfg Config) *API { return &API{cfg: cfg, salt: rand.Text()} }

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	f := func(name string, needs dapi.Permission) dapi.Function {
		return dapi.Function{Module: "testudo.settings", Name: name, Type: dapi.LocalMaster, Feature: Feature, Needs: []dapi.Permission{needs}}
	}
	return []dapi.Function{
		dapi.Typed(f("get_settings", ToRead), a.getSettings),
		dapi.Typed(f("update_settings", ToChange), a.updateSettings),
	}
}

// RequireMaster fails on a worker, which gets a call only if its master can't run it.
func RequireMaster(c *dapi.Call) error {
	if !c.Master {
		return errcode.New(errcode.MasterNeeded, c.Node+" is a worker, and "+c.WhyAlone)
	}
	return nil
}

// Draft returns the master's present files and their errors, if the caller may read them.
func (a *API) Draft(c *dapi.Call) (d *confedit.Draft, problems []string, err error) {
	if !MayRead(c.Permissions) {
		return nil, nil, Denied(ToRead)
	}
	if err := RequireMaster(c); err != nil {
		return nil, nil, err
	}
	d, problems, err = a.cfg.Files.Draft()
	if err != nil {
		return nil, nil, errcode.Wrap(errcode.FileUnreadable, err.Error(), err)
	}
	return d, problems, nil
}

type getArgs struct {
	Keys []string `json:"keys"`
}

func (a *API) getSettings(_ context.Context, c *dapi.Call, args getArgs) (result.Result, error) {
	d, problems, err := a.Draft(c)
	if err != nil {
		return nil, err
	}
	keys, err := Select(d, args.Keys)
	if err != nil {
		return nil, errcode.Wrap(errcode.UnknownSetting, err.Error(), err)
	}
	all := Describe(d, keys, a.saltFor(c))
	for i, k := range keys {
		all[i].ReadOnly = a.whyReadOnly(c, k)
	}
	return result.Data(Settings{Items: all, Problems: problems})
}

// saltFor returns the salt of a caller's versions. A local command reads the files itself, without one.
func (a *API) saltFor(c *dapi.Call) string {
	if c.User == "" {
		return ""
	}
	return a.salt
}

type updateArgs struct {
	Changes []KeyChange `json:"changes" required:"true"`
}

func (a *API) updateSettings(ctx context.Context, c *dapi.Call, args updateArgs) (result.Result, error) {
	outcome, err := a.Change(ctx, c, func(d *confedit.Draft) error {
		return Apply(d, args.Changes, a.saltFor(c))
	})
	if err != nil {
		return nil, err
	}
	return result.Data(outcome)
}

// Change applies edit to the master's files, if the caller may make that change. It returns once the
// result is committed, and the connected nodes have applied it or have had some seconds for that. After an
// error, nothing has changed. Any error of edit that has no number becomes errcode.InvalidSetting.
// The calling function must need ToChange, so that the history names its user.
func (a *API) Change(ctx context.Context, c *dapi.Call, edit func(*confedit.Draft) error) (*Outcome, error) {
	if !MayChange(c.Permissions) {
		return nil, Denied(ToChange)
	}
	if err := RequireMaster(c); err != nil {
		return nil, err
	}
	edited, err := a.cfg.Files.Edit(ctx, func(d *confedit.Draft) error {
		before := d.Clone()
		if err := edit(d); err != nil {
			return err
		}
		return a.permit(c, before, d)
	})
	if err != nil {
		return nil, Refusal(err)
	}
	for _, file := range edited.Files {
		c.Wrote(file)
	}
	outcome := NewOutcome(edited)
	outcome.Nodes = statesIn(a.cfg.AwaitNodes(ctx), edited.Settings, c.Node)
	return outcome, nil
}

// Observe notes the accepted settings, before a change that doesn't go through Change, such as a rollback.
// Call confirm after that change. It waits like Change, and returns sentences that say on which nodes the
// change is in force. It returns none if the settings are the same.
func (a *API) Observe() (confirm func(context.Context) []string) {
	before := a.cfg.Files.Review()
	return func(ctx context.Context) []string {
		changed := a.cfg.Files.Review().Differences(before)
		if len(changed) == 0 {
			return nil
		}
		report := a.cfg.AwaitNodes(ctx)
		for _, s := range report.Nodes { // a node may have other names for settings than the files have
			changed = append(changed, s.NeedsRestart...)
		}
		return nodeLines(statesIn(report, changed, a.cfg.Running().Cluster.NodeName))
	}
}

// Refusal gives a number to an error of an edit, unless it has one.
func Refusal(err error) error {
	if _, hasNumber := errors.AsType[*errcode.Error](err); hasNumber {
		return err
	}
	return errcode.Wrap(errcode.InvalidSetting, settings.Reason(err), err)
}
