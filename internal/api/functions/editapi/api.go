// Package editapi implements the API's functions that edit a file without overwriting a newer change,
// and the functions for silences and trusted addresses.
package editapi

import (
	"context"
	"sync"

	"testudo/internal/analysis/author/rulecheck"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/confine"
)

// Store checks and writes one kind of files, as their uploads do. agentapi.Changes implements it.
type Store interface {
	CheckPath(file string) error
	CheckText(ctx context.Context, file, text string) error
	// PutText writes the file unless confirm fails. No other request can write in between.
	PutText(ctx context.Context, c *dapi.Call, file, text string, confirm func() error) error
}

// RulesetStore is the Store of rules, decoders and lists. rulesetapi.API implements it.
type RulesetStore interface {
	Store
	DeleteText(c *dapi.Call, file string, confirm func() error) error
}

// Config describes the node that the functions run on. Paths are relative to the home.
type Config struct {
	// SaveTrusted saves the last good list of trusted addresses. It may be nil.
	SaveTrusted func()

	Home    confine.Dir
	Ruleset RulesetStore
	Groups  Store
	Clock   *trustedtime.Clock // may be nil

	IsMounted    func(file string) bool
	Findings     func(file string, text []byte) []*rulecheck.Finding // returns the warnings about a valid text
	LoadsWithout func(file string) error
	// PastSilences returns the silences' files that the history knows. Only a master may call it.
	PastSilences func(ctx context.Context) []string
	// CountOldNodes returns the number of nodes that ignore the trusted addresses. Only a master may call it.
	CountOldNodes func(ctx context.Context) int

	Rules func() *ruleset.Ruleset // the ruleset in use, or nil
	Alert func(ctx context.Context, c *dapi.Call, reference string) (json string, err error)
	Keys  func() *keytable.Text
	// Visible is agentapi.API.Visible.
	Visible func(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID) bool, error)
}

// API implements the functions.
type API struct {
	cfg      Config
	trusting sync.Mutex // held while the trusted addresses change
}

// New returns an API for the node that cfg describes.
func New(cfg Config) *API { return &API{cfg: cfg} }

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	const texts, silences = "testudo.texts", "testudo.silences"
	f := func(module, name string, needs ...dapi.Permission) dapi.Function {
		return dapi.Function{Module: module, Name: name, Type: dapi.LocalMaster, Feature: "edit", Needs: needs}
	}
	return append([]dapi.Function{
		dapi.Typed(f(texts, "get_text", rules.read, decoders.read, lists.read, groups.read), a.getText),
		// get_mistakes checks the permissions of update_text itself. Declaring them would make it wait for the ledger.
		dapi.Typed(f(texts, "get_mistakes"), a.getMistakes),
		dapi.Typed(f(texts, "update_text", rules.create, decoders.create, lists.create, groups.create), a.updateText),
		dapi.Typed(f(texts, "delete_text", rules.replace, decoders.replace, lists.replace), a.deleteText),

		dapi.Typed(f(silences, "get_silences", rules.read, agents), a.getSilences),
		dapi.Typed(f(silences, "add_silence", rules.create, rules.read, agents), a.addSilence),
		dapi.Typed(f(silences, "set_expiry", rules.create, rules.replace, rules.read, agents), a.setExpiry),
		dapi.Typed(f(silences, "remove_silence", rules.replace, rules.read, agents), a.removeSilence),
	}, a.trustFunctions()...)
}

// requireMaster fails on a worker, which gets a call only if its master can't run it.
func requireMaster(c *dapi.Call) error {
	if !c.Master {
		return errcode.New(errcode.MasterNeeded, c.Node+" is a worker, and "+c.WhyAlone)
	}
	return nil
}

// workerNotice returns the notice that a worker answers in place of the master, or "" on the master.
func workerNotice(c *dapi.Call) string {
	if c.Master {
		return ""
	}
	return "this is the copy on " + c.Node + ", which may be outdated and can't be changed, because " + c.WhyAlone
}
