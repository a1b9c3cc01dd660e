package editapi

import (
	"cmp"
	"context"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/redact"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// Text is a file for editing.
type Text struct {
	Path      string `json:"path"`
	Exists    bool   `json:"exists"`
	Text      string `json:"text"`
	Version   string `json:"version,omitempty"`   // empty if Text isn't the file as it is stored
	ReadOnly  string `json:"read_only,omitempty"` // why the user can't change it
	MayDelete bool   `json:"may_delete"`
}

type pathArgs struct {
	Path string `json:"path" required:"true"`
}

// find returns the file at a path, unless it is a silence that the user may not see.
func (a *API) find(ctx context.Context, c *dapi.Call, path string) (file, error) {
	f, err := parsePath(path)
	if err != nil {
		return f, err
	}
	return f, a.checkAgents(ctx, c, f)
}

func (a *API) getText(ctx context.Context, c *dapi.Call, args pathArgs) (result.Result, error) {
	f, err := a.find(ctx, c, args.Path)
	if err != nil {
		return nil, err
	}
	if err := f.require(c, f.read); err != nil {
		return nil, err
	}
	text, version, textErr := a.read(f)
	if textErr == nil {
		textErr = checkPlain(text)
	}
	t := Text{Path: f.path, Exists: version != NoFile, Text: text, Version: version}
	pathErr := a.storeOf(f).CheckPath(f.path)
	switch {
	case pathErr != nil && (!t.Exists || f.kind == groups):
		return nil, pathErr
	case textErr != nil:
		t.Text = ""
		t.Version = ""
		t.ReadOnly = textErr.Error()
	case pathErr != nil:
		t.ReadOnly = "the API doesn't accept its name or directory; change it on the master's disk"
	case f.require(c, f.create) != nil:
		t.ReadOnly = "you lack the permission " + f.create.Action
	case t.Exists && f.require(c, f.replace) != nil:
		t.ReadOnly = "you lack the permission " + f.replace.Action + ", which replacing a file needs"
	}
	t.ReadOnly = cmp.Or(a.whyManaged(f), t.ReadOnly, workerNotice(c))
	if f.kind == groups && !c.MaySeeGroupSecrets(f.name) {
		t.Text = redact.XML(t.Text)
		t.Version = "" // the version would let a reader test guesses of a credential
	}
	isDeletable := t.Exists && t.Version != "" && f.kind != groups
	t.MayDelete = isDeletable && a.checkChange(c, f, f.replace) == nil
	return result.Data(t)
}

type updateArgs struct {
	pathArgs
	Version string `json:"version" required:"true"`
	Text    string `json:"text" required:"true"`
}

func (a *API) updateText(ctx context.Context, c *dapi.Call, args updateArgs) (result.Result, error) {
	f, err := a.find(ctx, c, args.Path)
	if err != nil {
		return nil, err
	}
	if err := a.write(ctx, c, f, args.Text, args.Version); err != nil {
		return nil, err
	}
	return result.Message("The file is saved")
}

// write stores a text if the file has the given version.
func (a *API) write(ctx context.Context, c *dapi.Call, f file, text, version string) error {
	needs := []dapi.Permission{f.create}
	if version != NoFile {
		needs = append(needs, f.replace)
	}
	if err := a.checkChange(c, f, needs...); err != nil {
		return err
	}
	if err := checkPlain(text); err != nil {
		return errcode.New(errcode.NotEditable, err.Error())
	}
	return a.storeOf(f).PutText(ctx, c, f.path, text, a.unchanged(f, version))
}

type deleteArgs struct {
	pathArgs
	Version string `json:"version" required:"true"`
}

func (a *API) deleteText(ctx context.Context, c *dapi.Call, args deleteArgs) (result.Result, error) {
	f, err := a.find(ctx, c, args.Path)
	if err != nil {
		return nil, err
	}
	if err := a.checkChange(c, f, f.replace); err != nil {
		return nil, err
	}
	if f.kind == groups {
		return nil, errcode.New(errcode.NotEditable, "a group keeps its agent.conf; save an empty <agent_config> instead")
	}
	err = a.cfg.Ruleset.DeleteText(c, f.path, func() error {
		if err := a.cfg.LoadsWithout(f.path); err != nil {
			return errcode.New(errcode.ConfigRejected, "without this file, "+strings.TrimPrefix(err.Error(), otherFilePrefix))
		}
		return a.unchanged(f, args.Version)()
	})
	if err != nil {
		return nil, err
	}
	return result.Message("The file is deleted")
}
