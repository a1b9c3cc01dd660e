package managerapi

import (
	"bytes"
	"context"
	"errors"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/atomicfile"
)

type updateArgs struct {
	Conf string `json:"new_conf"`
}

// updateConf implements update_ossec_conf: it replaces ossec.conf if the new text is
// valid.
func (a *API) updateConf(ctx context.Context, c *dapi.Call, args updateArgs) (result.Result, error) {
	r := a.newNodeResult("Configuration was successfully updated", "Could not update configuration", "Could not update configuration")
	return a.runIfPermitted(c, "update_config", r, func() error {
		select {
		case a.writing <- struct{}{}:
			defer func() { <-a.writing }()
		case <-ctx.Done():
			return cancelCause(ctx)
		}
		if err := a.replaceConf(ctx, []byte(args.Conf)); err != nil {
			return a.failNode(c, r, a.hideQuoted(err))
		}
		c.Wrote(config.ConfPath)
		return r.Add(a.nodeName(c))
	})
}

// replaceConf validates text and stores it as ossec.conf. The previous file stays in
// effect if text is invalid or cannot be validated. Errors caused by the request:
// errcode.InvalidConfig, InvalidXML, BackupFailed, ConfigWrite, ValidationFailed and the
// errors of checkUpload.
func (a *API) replaceConf(ctx context.Context, text []byte) error {
	if len(text) == 0 || len(text) > maxConfBytes {
		return errcode.New(errcode.InvalidConfig, nil)
	}
	if _, err := EndTrial(a.cfg.Dir); err != nil { // retry the rollback of an earlier update, in case it failed
		return errcode.Wrap(errcode.BackupFailed, nil, err)
	}
	before, err := readFile(a.path(config.ConfPath), maxConfBytes)
	if err != nil {
		return errcode.Wrap(errcode.BackupFailed, nil, err)
	}
	if text, err = a.restoreSecrets(text, before); err != nil {
		return err
	}
	roots, err := ossecxml.Parse(bytes.NewReader(text), ossecxml.Limits{Bytes: maxConfBytes})
	if errors.Is(err, ossecxml.ErrLimit) {
		return errcode.Wrap(errcode.InvalidXML, err.Error(), err)
	}
	if err != nil {
		return errcode.Wrap(errcode.InvalidXML, nil, err) // like Wazuh, don't include the parser's message in the reply
	}
	if len(roots) == 0 {
		return errcode.New(errcode.InvalidXML, "no element")
	}
	if err := a.checkUpload(ctx, before, text, roots); err != nil {
		return err
	}
	// Before writing the file, check that this node could start with it.
	if err := a.checkOwn(ctx, text); err != nil {
		return err
	}
	write := func() error {
		switch {
		case !a.hasExecutor():
			return a.writeConf(text)
		case !exists(a.path(comSocket)):
			return errcode.New(errcode.ExecQueueMissing, nil)
		}
		return a.tryConf(ctx, text, before)
	}
	if a.cfg.Store == nil {
		return write()
	}
	return a.cfg.Store(ctx, text, write)
}

func (a *API) writeConf(text []byte) error {
	if err := atomicfile.Write(a.cfg.Home, config.ConfPath, text, atomicfile.Options{Sync: true}); err != nil {
		return errcode.Wrap(errcode.ConfigWrite, atomicfile.Advice(err, nil), err)
	}
	return nil
}
