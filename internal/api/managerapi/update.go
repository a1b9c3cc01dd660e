package managerapi

import (
	"bytes"
	"context"
	"io/fs"

	"testudo/internal/api/dapi"
	"testudo/internal/api/result"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/atomicfile"
)

type updateArgs struct {
	Conf string `json:"new_conf"`
}

// updateConf replaces the configuration, unless it is found wanting.
func (a *API) updateConf(ctx context.Context, c *dapi.Call, args updateArgs) (result.Result, error) {
	r := a.specified("Configuration was successfully updated", "Could not update configuration", "Could not update configuration")
	return a.about(c, "update_config", r, func() error {
		select {
		case a.writing <- struct{}{}:
			defer func() { <-a.writing }()
		case <-ctx.Done():
			return stopped(ctx)
		}
		if err := a.replaceConf(ctx, []byte(args.Conf)); err != nil {
			return a.failHere(c, r, err)
		}
		return r.Add(a.name(c))
	})
}

// replaceConf has a configuration validated and puts it in force; one that is not
// valid, or of which nobody can tell, gives way to the one before. Errors of the user:
// fault.InvalidConfig, InvalidXML, those of mayUpload, BackupFailed, ConfigWrite,
// ValidationFound.
func (a *API) replaceConf(ctx context.Context, text []byte) error {
	if len(text) == 0 || len(text) > mostConf {
		return fault.New(fault.InvalidConfig, nil)
	}
	if _, err := EndTrial(a.cfg.Dir); err != nil { // of one that could not be put back
		return fault.Wrap(fault.BackupFailed, nil, err)
	}
	before, err := readFile(a.path(config.ConfPath), mostConf)
	if err != nil {
		return fault.Wrap(fault.BackupFailed, nil, err)
	}
	text = []byte(a.restoreKey(string(text), string(before)))
	roots, err := ossecxml.Parse(bytes.NewReader(text), ossecxml.Limits{Bytes: mostConf})
	if err != nil {
		return fault.Wrap(fault.InvalidXML, nil, err) // the original gives no cause
	}
	if len(roots) == 0 {
		return fault.New(fault.InvalidXML, "no element")
	}
	if err := a.mayUpload(before, roots); err != nil {
		return err
	}
	// What keeps this node from starting is refused before it is written.
	if err := a.checkOwn(ctx, text); err != nil {
		return err
	}
	switch {
	case !a.executor():
		return a.writeConf(text)
	case !present(a.path(comSocket)):
		return fault.New(fault.ExecQueueMissing, nil)
	}
	return a.try(ctx, text, before)
}

func (a *API) writeConf(text []byte) error {
	if err := atomicfile.Write(a.cfg.Home, config.ConfPath, text, a.owned(0)); err != nil {
		return fault.Wrap(fault.ConfigWrite, nil, err)
	}
	return nil
}

// owned says how files of the configuration are written.
func (a *API) owned(mode fs.FileMode) atomicfile.Options {
	return atomicfile.Options{Mode: mode, UID: a.cfg.UID, GID: a.cfg.GID, Sync: true}
}
