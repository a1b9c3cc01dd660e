package rulesetapi

import (
	"context"
	"path"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/errcode"
)

// This file offers uploads and deletions to package editapi, which checks the permissions. Its paths
// are clean, and relative to the home.

func (a *API) targetAt(file string) (target, error) {
	for _, k := range []*kind{ruleKind, decoderKind, listKind} {
		if strings.HasPrefix(file, k.userDir+"/") {
			return a.resolveTarget(k, path.Dir(file), path.Base(file))
		}
	}
	return target{}, errcode.New(errcode.InvalidFileType, clip(file))
}

// CheckPath returns an error unless a file can be uploaded to this path.
func (a *API) CheckPath(file string) error {
	_, err := a.targetAt(file)
	return err
}

// CheckText returns the error with which PutText would refuse a text.
func (a *API) CheckText(_ context.Context, file, text string) error {
	t, err := a.targetAt(file)
	if err != nil {
		return err
	}
	if err := t.kind.checkContent(t.name, text, a.cfg.FileBytes, a.cfg.ExternalAnalysis); err != nil {
		return err
	}
	if t.kind == listKind {
		return a.checkUniqueListName(t)
	}
	return a.checkLoads(t, text)
}

// PutText checks and stores a file. confirm is called while no other request can write, and its error
// cancels the write.
func (a *API) PutText(_ context.Context, c *dapi.Call, file, text string, confirm func() error) error {
	t, err := a.targetAt(file)
	if err != nil {
		return err
	}
	args := &uploadArgs{Name: singleString(t.name), Directory: t.dir, Content: text, Overwrite: true, confirm: confirm}
	return a.storeFile(c, t.kind, args)
}

// DeleteText is like PutText, but deletes the file.
func (a *API) DeleteText(c *dapi.Call, file string, confirm func() error) error {
	t, err := a.targetAt(file)
	if err != nil {
		return err
	}
	return a.unlink(c, t.kind, t.dir, t.name, confirm)
}
