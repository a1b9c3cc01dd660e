package settingsapi

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/objectstore/storeconfig"
)

// This file decides which changes a caller of the API may make. Nobody may make the node run a program,
// or read or send a file of their choice.

const securityAction = "security:update_config"

// securitySections have settings with which a user could become any other: a backup holds all keys.
var securitySections = []string{"backup", "sso", "users"}

const mountedReason = "it comes from a mounted directory; change it at its source, such as the ConfigMap"

// whyReadOnly returns why the API can't change a key for a caller who may change settings, or "".
func (a *API) whyReadOnly(c *dapi.Call, k *confedit.Key) string {
	section, _, _ := strings.Cut(k.Path, ".")
	switch {
	case a.cfg.IsMounted(k.File):
		return mountedReason
	case k.IsPath:
		return "it names a file or program, so only a command on the master's machine can set it"
	case slices.Contains(securitySections, section) && !c.Permissions.Allows(securityAction, "*:*:*"):
		return "it gives access to everything, so it needs the permission " + securityAction
	case section == "indexer" && c.User != "" && !a.cfg.Running().API.Upload.Indexer.Allow:
		return "upload_configuration.indexer in " + config.APIConfPath + " forbids changes through the API"
	}
	return ""
}

// permit returns an error unless the caller may turn before into after.
func (a *API) permit(c *dapi.Call, before, after *confedit.Draft) error {
	for _, k := range slices.Concat(before.Keys(), after.Keys()) {
		was, wasSet := before.Get(k)
		now, isSet := after.Get(k)
		if wasSet == isSet && slices.Equal(was, now) {
			continue
		}
		if err := a.permitKey(c, k, now); err != nil {
			return &confedit.KeyError{Key: k.Path, Err: err}
		}
	}
	for _, file := range []string{config.ConfPath, layout.Settings, layout.LocalInternalOptions, layout.EnrolPassword} {
		if a.cfg.IsMounted(file) && !bytes.Equal(before.Files()[file], after.Files()[file]) {
			return errcode.New(errcode.InvalidSetting, file+": "+mountedReason)
		}
	}
	if c.User == "" { // a local program could read the secrets' files
		return nil
	}
	return after.CheckRecipients(before)
}

// permitKey returns an error unless the caller may give a key new values.
func (a *API) permitKey(c *dapi.Call, k *confedit.Key, values []string) error {
	if k.IsPath && (len(values) == 0 || len(values) == 1 && k.IsFileOfContent(values[0])) {
		return nil // the key of the content has changed too, and is checked itself
	}
	if why := a.whyReadOnly(c, k); why != "" {
		return errors.New(why)
	}
	if k.Path == "backup.url" || k.Path == "bucket.url" {
		return checkStore(strings.Join(values, ""), a.cfg.Running().Home)
	}
	return nil
}

// checkStore refuses a store inside the home, from where the node could send its files to agents or users.
func checkStore(url, home string) error {
	at, err := storeconfig.Parse(url)
	if err != nil || !at.IsDirectory() {
		return nil //nolint:nilerr // an empty URL is no store
	}
	home, _ = filepath.Abs(home) // without a working directory, nothing is inside
	if (storeconfig.Location{Path: resolve(home)}).Contains(storeconfig.Location{Path: resolve(at.Path)}) {
		return errors.New("the directory lies inside the node's home, and would be lost with it; name one on a share")
	}
	return nil
}

// resolve follows the links in the part of an absolute path that exists.
func resolve(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if parent := filepath.Dir(path); parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return path
}
