package agentadmin

import (
	"context"
	"errors"
	"fmt"

	"testudo/api/client"
	"testudo/internal/agents/groups"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/collectconf"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/confine"
)

// Collection is the outcome of "testudo groups collect".
type Collection struct {
	Group   string            `json:"group"`
	Path    string            `json:"path"` // relative to the master's home
	Changed bool              `json:"changed"`
	Logs    []collectconf.Log `json:"logs"`
}

// errUnchanged tells editGroup that the file is as it was.
var errUnchanged = errors.New("nothing to change")

// Collect applies an edit to a group's agent.conf. It fails if somebody else changes the file meanwhile.
func (a *Admin) Collect(ctx context.Context, group string, edit collectconf.Edit) (Collection, error) {
	way, err := a.wayToGroups(ctx)
	if err != nil {
		return Collection{}, err
	}
	c := Collection{Group: group, Path: groups.ConfPath(group)}
	change := func(before string) (after string, err error) {
		after, c.Logs, err = edit(before)
		if err != nil {
			return "", fmt.Errorf("%s, %w", c.Path, err)
		}
		if after == before {
			return "", errUnchanged
		}
		return after, nil
	}

	// A running master locks the file against the web UI, and has further checks.
	if way == ctl.ByFiles && errcode.Has(a.node.Running(ctx), errcode.NotRunning) {
		err = a.editGroup(ctx, group, c.Path, func(root confine.Dir, group string) error {
			return editStoredConf(ctx, root, group, change)
		})
	} else {
		err = a.editServedConf(ctx, c.Path, change)
	}
	switch {
	case errors.Is(err, errUnchanged):
		return c, nil
	case errors.Is(err, groups.ErrNotFound), hasCode(err, errcode.GroupAbsent):
		return c, a.unknownGroup(ctx, group)
	case errors.Is(err, groups.ErrConfChanged), hasCode(err, errcode.FileChanged):
		return c, fmt.Errorf("somebody has just changed %s, so it stays as it is; run the command again", c.Path)
	}
	c.Changed = err == nil
	return c, a.node.Advise(err)
}

// hasCode is errcode.Has for the errors of both the local socket and the HTTP API.
func hasCode(err error, code errcode.Code) bool {
	refusal, isRemote := errors.AsType[*client.Error](err)
	return isRemote && refusal.Code == int(code) || errcode.Has(err, code)
}

// editStoredConf changes an agent.conf in the home of a stopped master.
func editStoredConf(ctx context.Context, root confine.Dir, group string, change func(string) (string, error)) error {
	path := groups.ConfPath(group)
	before, err := groups.ReadConf(root, group)
	if err != nil {
		return err
	}
	after, err := change(before)
	if err != nil {
		return err
	}
	mounts, _ := ledger.NewTables(ledger.Config{Home: root}).Store(mounted.Table).Load(ctx) // the node reports a damaged table
	if mounts[path] != nil {
		return fmt.Errorf("%s comes from a mounted directory; change it at its source, such as the ConfigMap", path)
	}
	return groups.ReplaceConf(root, group, before, after)
}

// editServedConf changes an agent.conf as the web UI's editor does.
func (a *Admin) editServedConf(ctx context.Context, path string, change func(string) (string, error)) error {
	before, err := ctl.Data[editapi.Text](a.node.Call(ctx, "getFileText", ctl.Args{"path": path}))
	if err != nil {
		return err
	}
	if before.Version == "" { // the text is masked or missing
		return fmt.Errorf("can't change %s: %s", path, before.ReadOnly)
	}
	after, err := change(before.Text)
	if err != nil {
		return err
	}
	_, err = a.node.Call(ctx, "putFileText", ctl.Args{"path": path, "version": before.Version, "text": after})
	return err
}
