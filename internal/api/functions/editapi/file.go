package editapi

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"unicode/utf8"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/textfile"
)

const (
	// MaxText is the size of the largest file that can be edited, in bytes.
	MaxText = 512 << 10
	// NoFile is the version of a file that doesn't exist.
	NoFile = "none"
)

// VersionOf returns the version of a file with this text.
func VersionOf(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// kind holds the permissions for one kind of files. Changing a file needs both create and replace.
type kind struct{ read, create, replace dapi.Permission }

func newKind(read, create, replace, resource string) *kind {
	k := &kind{
		read:    dapi.Permission{Action: read, Resource: resource},
		create:  dapi.Permission{Action: create, Resource: noResource},
		replace: dapi.Permission{Action: replace, Resource: resource},
	}
	if create == replace {
		k.create = k.replace
	}
	return k
}

const noResource = "*:*"

var (
	rules    = newKind("rules:read", "rules:update", "rules:delete", "rule:file")
	decoders = newKind("decoders:read", "decoders:update", "decoders:delete", "decoder:file")
	lists    = newKind("lists:read", "lists:update", "lists:delete", "list:file")
	groups   = newKind("group:read", "group:update_config", "group:update_config", "group:id")
)

// file is the path of a file that users may edit.
type file struct {
	*kind
	path string
	name string // the resource in permissions: the group, or the base name
}

// IsText reports whether a path names a file that users may edit.
func IsText(path string) bool {
	_, err := parsePath(path)
	return err == nil
}

func parsePath(text string) (file, error) {
	name, dir := path.Base(text), path.Dir(text)
	isXML := strings.EqualFold(path.Ext(name), ".xml")
	switch {
	case !fs.ValidPath(text) || strings.Contains(text, "/."):
	case isBelow(text, layout.RulesDir) && (isXML || ruleset.IsSigma(name)):
		return file{rules, text, name}, nil
	case isBelow(text, layout.DecodersDir) && isXML:
		return file{decoders, text, name}, nil
	case isBelow(text, layout.ListsDir) && path.Ext(name) != ".cdb":
		return file{lists, text, name}, nil
	case path.Dir(dir) == layout.SharedDir && name == "agent.conf":
		return file{groups, text, path.Base(dir)}, nil
	}
	return file{}, errcode.New(errcode.NotEditable,
		"the path must be like etc/rules/NAME.xml, etc/rules/NAME.yml, etc/decoders/NAME.xml, "+
			"etc/lists/NAME or etc/shared/GROUP/agent.conf")
}

func isBelow(file, dir string) bool { return strings.HasPrefix(file, dir+"/") }

// require returns an error unless the user has all the permissions for the file.
func (f file) require(c *dapi.Call, needs ...dapi.Permission) error {
	for _, p := range needs {
		name := f.name
		if p.Resource == noResource {
			name = "*"
		}
		if !c.Permissions.Allows(p.Action, p.Resource+":"+name) {
			return rbac.Denied(p.Resource)
		}
	}
	return nil
}

func (a *API) storeOf(f file) Store {
	if f.kind == groups {
		return a.cfg.Groups
	}
	return a.cfg.Ruleset
}

// whyManaged returns the reason why an edit of the file would be overwritten, or "".
func (a *API) whyManaged(f file) string {
	switch {
	case a.cfg.IsMounted(f.path):
		return "it comes from a mounted directory; change it at its source, such as the ConfigMap"
	case isBelow(f.path, layout.DownloadedListsDir):
		return "the master refreshes it from a URL; change it at its source, or under 'lists' in " + layout.Settings
	case isBelow(f.path, layout.SigmaDir):
		return "it belongs to an imported Sigma release, which the next import replaces; " +
			"a copy in " + layout.RulesDir + " takes its place"
	}
	return ""
}

// checkChange returns an error unless this node may change the file for a user who needs these permissions.
func (a *API) checkChange(c *dapi.Call, f file, needs ...dapi.Permission) error {
	if err := f.require(c, needs...); err != nil {
		return err
	}
	if err := requireMaster(c); err != nil {
		return err
	}
	if why := a.whyManaged(f); why != "" {
		return errcode.New(errcode.NotEditable, why)
	}
	return a.storeOf(f).CheckPath(f.path)
}

var errTooLarge = fmt.Errorf("it has more than %d KiB; split it, or upload it with the API", MaxText>>10)

// read returns a file's text and version. A missing file is no error. Errors are worded for users.
func (a *API) read(f file) (text, version string, _ error) {
	var content []byte
	info, err := a.cfg.Home.Stat(f.path)
	switch {
	case err != nil:
	case !info.Mode().IsRegular():
		return "", "", errors.New("it isn't a regular file")
	case info.Size() > MaxText:
		return "", "", errTooLarge
	default:
		content, err = a.cfg.Home.ReadFile(f.path)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return "", NoFile, nil
	}
	if err != nil {
		return "", "", fmt.Errorf("it can't be read: %w", cmp.Or(errors.Unwrap(err), err))
	}
	return string(content), VersionOf(string(content)), nil
}

// checkPlain returns an error if a text is too large, or if JSON or a browser's text field would alter it.
func checkPlain(text string) error {
	if len(text) > MaxText {
		return errTooLarge
	}
	for i, r := range text {
		isInvalid := r == utf8.RuneError && !strings.HasPrefix(text[i:], string(utf8.RuneError))
		if isInvalid || r == 0 {
			return fmt.Errorf("line %d isn't UTF-8 text; convert the file to UTF-8", textfile.LineAt(text, i))
		}
		if r == '\r' && !strings.HasPrefix(text[i:], "\r\n") {
			line := textfile.LineAt(text, i)
			return fmt.Errorf("line %d has a carriage return without a line feed, which a text field would change", line)
		}
	}
	return nil
}

// unchanged returns a function that fails unless the file has the given version.
func (a *API) unchanged(f file, version string) func() error {
	return func() error {
		_, present, err := a.read(f)
		if err != nil {
			return errcode.New(errcode.NotEditable, err.Error())
		}
		if present != version {
			return errcode.New(errcode.FileChanged, f.path)
		}
		return nil
	}
}
