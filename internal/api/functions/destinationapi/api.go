package destinationapi

import (
	"context"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/ledger"
)

// Module names the functions' module.
const Module = "testudo.destinations"

// Config describes the master. On a worker it is empty.
type Config struct {
	Node
	Changes *settingsapi.API
	Cluster *fanout.Cluster
	Store   *ledger.Store // of Table
}

// API implements the functions.
type API struct{ cfg Config }

// New returns the API of one role.
func New(cfg Config) *API { return &API{cfg} }

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	f := func(name string, needs dapi.Permission) dapi.Function {
		return dapi.Function{Module: Module, Name: name, Type: dapi.LocalMaster, Feature: Feature, Needs: []dapi.Permission{needs}}
	}
	edit := f("edit_destination", settingsapi.ToChange)
	edit.Feature = EditFeature
	return []dapi.Function{
		dapi.Typed(edit, a.editDestination),
		dapi.Typed(f("get_destinations", settingsapi.ToRead), a.getDestinations),
		dapi.Typed(f("add_destination", settingsapi.ToChange), a.addDestination),
		dapi.Typed(f("test_destination", settingsapi.ToChange), a.testDestination),
		dapi.Typed(f("remove_destination", settingsapi.ToChange), a.removeDestination),
	}
}

func (a *API) getDestinations(ctx context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	if !settingsapi.MayRead(c.Permissions) {
		return nil, settingsapi.Denied(settingsapi.ToRead)
	}
	if err := settingsapi.RequireMaster(c); err != nil {
		return nil, err
	}
	return result.Data(a.list(ctx))
}

// Change is the result of adding, editing or removing a destination.
type Change struct {
	Name string `json:"name"`
	settingsapi.Outcome
	Discarded *Queues `json:"discarded,omitempty"` // set only by a removal
}

// AddedLines says in sentences what Add has done, and where that is in force.
func (c *Change) AddedLines() []string {
	if !c.Changed {
		return c.linesAfter(c.Name + " is a destination already; nothing has changed.")
	}
	return c.linesAfter("Saved the destination " + c.Name + ".")
}

// EditedLines is like AddedLines, for Edit.
func (c *Change) EditedLines() []string {
	if !c.Changed {
		return c.linesAfter("No changes to save for " + c.Name + ".")
	}
	return c.linesAfter("Saved the destination " + c.Name + ". It keeps its queue.")
}

// RemovedLines is like AddedLines, for Remove.
func (c *Change) RemovedLines() []string {
	text := "Removed the destination " + c.Name + "."
	if c.Discarded != nil && !c.Discarded.isEmpty() {
		text += " Discarded " + c.Discarded.describe() + "."
	}
	return c.linesAfter(text)
}

func (c *Change) linesAfter(first string) []string { return append([]string{first}, c.Lines()[1:]...) }

func (a *API) addDestination(ctx context.Context, c *dapi.Call, s Spec) (result.Result, error) {
	return answer(a.change(ctx, c, func(d *confedit.Draft) (string, error) { return Add(d, s) }))
}

func (a *API) editDestination(ctx context.Context, c *dapi.Call, u Update) (result.Result, error) {
	return answer(a.change(ctx, c, func(d *confedit.Draft) (string, error) { return Edit(d, u) }))
}

func (a *API) removeDestination(ctx context.Context, c *dapi.Call, r Removal) (result.Result, error) {
	if err := requireChange(c); err != nil {
		return nil, err
	}
	queues := a.queues(ctx, r.Name)
	done, err := a.change(ctx, c, func(d *confedit.Draft) (string, error) { return r.Apply(d, queues) })
	if err != nil {
		return nil, err
	}
	done.Discarded = queues
	return result.Data(done)
}

// requireChange returns an error unless the caller may change settings, and this node is the master.
func requireChange(c *dapi.Call) error {
	if !settingsapi.MayChange(c.Permissions) {
		return settingsapi.Denied(settingsapi.ToChange)
	}
	return settingsapi.RequireMaster(c)
}

func answer(done *Change, err error) (result.Result, error) {
	if err != nil {
		return nil, err
	}
	return result.Data(done)
}

func (a *API) change(ctx context.Context, c *dapi.Call, edit func(*confedit.Draft) (name string, _ error)) (*Change, error) {
	var name string
	outcome, err := a.cfg.Changes.Change(ctx, c, func(d *confedit.Draft) (err error) {
		name, err = edit(d)
		return err
	})
	if err != nil {
		return nil, err
	}
	if d, err := Find(ListOf(a.cfg.Settings()).Items, name); err == nil { // it hasn't been removed
		outcome.Warnings = append(outcome.Warnings, d.Warnings...)
	}
	return &Change{Name: name, Outcome: *outcome}, nil
}

type testArgs struct {
	Name string `json:"name" required:"true"`
	Node string `json:"node"`
}

// testDestination needs the right to change settings, because a test makes a pager ring.
func (a *API) testDestination(ctx context.Context, c *dapi.Call, args testArgs) (result.Result, error) {
	if err := requireChange(c); err != nil {
		return nil, err
	}
	isLocal := c.User == ""
	report, err := a.test(ctx, args.Name, args.Node, isLocal)
	if err != nil {
		return nil, err
	}
	return result.Data(report)
}
