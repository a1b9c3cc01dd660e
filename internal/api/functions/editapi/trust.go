package editapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"testudo/internal/analysis/rules/trust"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/terminal"
)

const (
	// TrustAction lets a user change the trusted addresses. Wazuh's default policies lack it, so it follows
	// lists:update unless a policy names it.
	TrustAction = "address:trust"
	// MaxTrustReason is the length limit of an entry's reason, in characters.
	MaxTrustReason = 200
)

// trustedFile is the list of trusted addresses.
var trustedFile = file{lists, layout.TrustedList, path.Base(layout.TrustedList)}

// MayTrust reports whether a user may add and remove trusted addresses.
func MayTrust(p rbac.Permissions) bool {
	return p.ForAction(TrustAction).Allows(TrustAction, noResource+":*")
}

// MayReadTrusted reports whether a user may list the trusted addresses.
func MayReadTrusted(p rbac.Permissions) bool {
	return MayTrust(p) || p.Allows(lists.read.Action, lists.read.Resource+":"+trustedFile.name)
}

// TrustedAddress is an entry of the list. A line that was written by hand may have only IP.
type TrustedAddress struct {
	IP      string    `json:"ip"` // an address, or a network in CIDR notation
	Reason  string    `json:"reason,omitempty"`
	Author  string    `json:"author,omitempty"`
	Created time.Time `json:"created,omitzero"`
}

func trustedAddressOf(e trust.Entry) TrustedAddress {
	return TrustedAddress{IP: e.Address(), Reason: e.Reason, Author: e.Author, Created: e.Created}
}

// TrustedAddresses is the list, the newest entry first.
type TrustedAddresses struct {
	Items    []TrustedAddress `json:"items"`
	Problems []string         `json:"problems,omitempty"`  // lines of the file that trust nothing, and nodes that ignore it
	ReadOnly string           `json:"read_only,omitempty"` // why the list can't be changed
	Note     string           `json:"note,omitempty"`      // why the list may be outdated
}

func (a *API) trustFunctions() []dapi.Function {
	f := func(name string, needs dapi.Permission) dapi.Function {
		return dapi.Function{Module: "testudo.trust", Name: name, Type: dapi.LocalMaster, Feature: "trust", Needs: []dapi.Permission{needs}}
	}
	change := dapi.Permission{Action: TrustAction, Resource: noResource}
	return []dapi.Function{
		dapi.Typed(f("get_trusted", lists.read), a.getTrusted),
		dapi.Typed(f("add_trusted", change), a.addTrusted),
		dapi.Typed(f("remove_trusted", change), a.removeTrusted),
	}
}

// readTrusted returns the content of the list's file, which is empty if the file is missing.
func (a *API) readTrusted() (content string, _ error) {
	info, err := a.cfg.Home.Stat(trustedFile.path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", errcode.Wrap(errcode.FileUnreadable, trustedFile.path, err)
	}
	if err := trust.CheckFile(info); err != nil {
		return "", errcode.New(errcode.FileUnreadable, err.Error())
	}
	data, err := a.cfg.Home.ReadFile(trustedFile.path)
	if err != nil {
		return "", errcode.Wrap(errcode.FileUnreadable, trustedFile.path, err)
	}
	return trust.Text(data), nil
}

func (a *API) getTrusted(ctx context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	if !MayReadTrusted(c.Permissions) {
		return nil, rbac.Denied(lists.read.Resource)
	}
	text, err := a.readTrusted()
	if err != nil {
		return nil, err
	}
	list := trust.Parse(text)
	all := TrustedAddresses{Items: []TrustedAddress{}, ReadOnly: a.whyManaged(trustedFile), Note: workerNotice(c)}
	for _, e := range slices.Backward(list.Entries) {
		all.Items = append(all.Items, trustedAddressOf(e))
	}
	for _, m := range list.Mistakes {
		all.Problems = append(all.Problems, fmt.Sprintf("line %d of %s trusts nothing: %v", m.Line, trustedFile.path, m.Err))
	}
	if c.Master && len(all.Items) > 0 {
		all.Problems = append(all.Problems, a.oldNodesProblem(ctx)...)
	}
	return result.Data(all)
}

// oldNodesProblem returns a problem if some nodes ignore the list. It names none, because the user may not
// be allowed to see them.
func (a *API) oldNodesProblem(ctx context.Context) []string {
	count := a.cfg.CountOldNodes(ctx)
	if count == 0 {
		return nil
	}
	return []string{"the list has no effect on " + terminal.Plural(count, "node") + " with Wazuh or Testudo 0.4, " +
		"where these addresses still raise alerts and responses; upgrade each such node"}
}

type newTrust struct {
	IP     string `json:"ip" required:"true"`
	Reason string `json:"reason" required:"true"`
	Author string `json:"author"` // ignored unless a local command calls
}

// CheckTrustReason returns an error unless a text can be the reason of an entry.
func CheckTrustReason(reason string) error {
	switch {
	case strings.TrimSpace(reason) == "":
		return errors.New("say whose address it is, so that others know why its scans raise no alerts")
	case utf8.RuneCountInString(reason) > MaxTrustReason || strings.ContainsFunc(reason, unicode.IsControl):
		return fmt.Errorf("write one line of at most %d characters", MaxTrustReason)
	}
	return nil
}

func (a *API) addTrusted(ctx context.Context, c *dapi.Call, args newTrust) (result.Result, error) {
	if !MayTrust(c.Permissions) {
		return nil, rbac.Denied(noResource)
	}
	network, err := trust.ParseNetwork(strings.TrimSpace(args.IP))
	if err != nil {
		return nil, errcode.New(errcode.InvalidTrust, "ip: "+err.Error())
	}
	if err := CheckTrustReason(args.Reason); err != nil {
		return nil, errcode.New(errcode.InvalidTrust, "reason: "+err.Error())
	}
	entry := trust.Entry{
		Network: network,
		Reason:  strings.TrimSpace(args.Reason),
		Author:  fmt.Sprintf("%.100s", cmp.Or(c.User, args.Author, "(local)")),
		Created: time.Now().UTC().Truncate(time.Second),
	}
	err = a.changeTrusted(ctx, c, func(text string) (string, error) {
		others := trust.Parse(trust.Without(text, network)).Entries
		text = trust.With(text, entry)
		if len(others) >= trust.MaxEntries || len(text) > trust.MaxBytes {
			return "", errcode.New(errcode.InvalidTrust, "the list is full; remove entries, or replace them with their networks")
		}
		return text, nil
	})
	if err != nil {
		return nil, err
	}
	return result.Data(trustedAddressOf(entry))
}

type trustArgs struct {
	IP string `json:"ip" required:"true"`
}

func (a *API) removeTrusted(ctx context.Context, c *dapi.Call, args trustArgs) (result.Result, error) {
	if !MayTrust(c.Permissions) {
		return nil, rbac.Denied(noResource)
	}
	network, err := trust.ParseNetwork(strings.TrimSpace(args.IP))
	if err != nil {
		return nil, errcode.New(errcode.InvalidTrust, "ip: "+err.Error())
	}
	var removed trust.Entry
	err = a.changeTrusted(ctx, c, func(text string) (string, error) {
		list := trust.Parse(text)
		if i := slices.IndexFunc(list.Entries, func(e trust.Entry) bool { return e.Network == network }); i >= 0 {
			removed = list.Entries[i]
			return trust.Without(text, network), nil
		}
		if wider, ok := list.Find(network.Addr()); ok && wider.Network.Bits() < network.Bits() {
			return "", errcode.New(errcode.UnknownTrust, "it is trusted as a part of "+wider.Address()+"; remove that network")
		}
		return "", errcode.New(errcode.UnknownTrust, nil)
	})
	if err != nil {
		return nil, err
	}
	return result.Data(trustedAddressOf(removed))
}

// changeTrusted replaces the list's text with the result of change.
func (a *API) changeTrusted(ctx context.Context, c *dapi.Call, change func(text string) (string, error)) error {
	if err := a.checkChange(c, trustedFile); err != nil {
		return err
	}
	a.trusting.Lock()
	defer a.trusting.Unlock()
	before, err := a.readTrusted()
	if err != nil {
		return err
	}
	after, err := change(before)
	if err != nil {
		return err
	}
	if a.cfg.SaveTrusted != nil {
		a.cfg.SaveTrusted() // first, so that a recent invalid line doesn't make a removal look like an accident
		defer a.cfg.SaveTrusted()
	}
	writer := dapi.Call{Permissions: rbac.All()} // TrustAction stands for the permissions of an upload
	err = a.cfg.Ruleset.PutText(ctx, &writer, trustedFile.path, after, func() error {
		present, err := a.readTrusted()
		if err == nil && present != before { // an editor has written the file
			return errcode.New(errcode.FileChanged, trustedFile.path)
		}
		return err
	})
	if err == nil {
		c.Wrote(trustedFile.path)
	}
	return err
}
