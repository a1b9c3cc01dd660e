package confine

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/openfile"
)

// served matches the files of an installation that are sent to agents, workers or API
// clients.
var served = lazyregexp.New(`^(?:etc/(?:shared|rules|decoders|lists)|ruleset|var/multigroups|var/upgrade)/|\.xml$`)

// secretFiles lists the files of a home that hold credentials, apart from private keys.
var secretFiles = strings.Fields(`etc/client.keys etc/ossec.conf etc/authd.pass etc/masters.key agentless/.passlist
	api/configuration/security/rbac.db etc/identity.json queue/db/testudo-identity.json queue/db/testudo-shared-key.json`)

// refuseSecret returns an error if name is a file that the node sends to others (see
// served) and is a symbolic link to one of secretFiles or to a private key.
func (d *linked) refuseSecret(name string) error {
	link := filepath.Join(d.path, name)
	if !served.MatchString(strings.TrimLeft(strings.TrimPrefix(link, d.home), "/")) {
		return nil
	}
	if info, err := os.Lstat(link); err != nil || info.Mode().Type() != fs.ModeSymlink {
		return nil //nolint:nilerr // the caller's own operation reports the error
	}
	target, err := os.Stat(link)
	if err != nil || !target.Mode().IsRegular() {
		return nil //nolint:nilerr // the caller's own operation reports the error
	}
	isTarget := func(secret string) bool {
		info, err := os.Stat(filepath.Join(d.home, secret))
		return err == nil && os.SameFile(info, target)
	}
	if slices.ContainsFunc(secretFiles, isTarget) || hasPrivateKey(link) {
		return fmt.Errorf("%w: the link %s leads to credentials, which agents and the API's readers must not get; remove it", fs.ErrPermission, link)
	}
	return nil
}

var privateKey = lazyregexp.New(`(?m)^-----BEGIN [A-Z ]*PRIVATE KEY-----`)

// hasPrivateKey reports whether a file is in PEM format and holds a private key.
func hasPrivateKey(path string) bool {
	const maxPEM = 32 << 10 // enough for a chain of certificates before the key
	file, _, err := openfile.Regular(os.OpenFile, path)
	if err != nil {
		return false
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(file, maxPEM)) // ignore the error: an unreadable file can't be leaked either
	return privateKey.Match(head)
}
