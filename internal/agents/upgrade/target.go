package upgrade

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/dotted"
	"testudo/internal/platform/lazyregexp"
)

// The first agent versions that support each feature of upgrades.
var (
	firstRemote      = dotted.Number{3, 0}
	firstRemoteMacOS = dotted.Number{4, 3}
	firstForAllLinux = dotted.Number{3, 4} // earlier packages were specific to a Linux distribution and release
	firstWithJSON    = dotted.Number{4, 1} // earlier agents take plain commands, and report no result
	firstWithTypes   = dotted.Number{4, 9} // earlier packages were the same for all distributions
)

// The types of packages for Linux.
const (
	deb = "deb"
	rpm = "rpm"
)

// packageTypes maps values of os_platform to deb or rpm. It is never modified.
var packageTypes = map[string]string{
	"debian": deb, "ubuntu": deb,
	"almalinux": rpm, "amzn": rpm, "centos": rpm, "fedora": rpm, "ol": rpm, "opensuse": rpm, "opensuse-leap": rpm,
	"opensuse-tumbleweed": rpm, "rhel": rpm, "rocky": rpm, "sles": rpm, "suse": rpm,
}

// archNames maps a package type and a value of os_arch to the name in the repository, where
// the two differ. It is never modified.
var archNames = map[string]string{"deb x86_64": "amd64", "deb aarch64": "arm64", "pkg x86_64": "intel64", "pkg aarch64": "arm64"}

// target is an agent's row in the agent database.
type target struct {
	ID       agent.ID     `json:"id"`
	Status   agent.Status `json:"connection_status"`
	Version  string       `json:"version"`
	Platform string       `json:"os_platform"`
	Major    string       `json:"os_major"`
	Minor    string       `json:"os_minor"`
	Arch     string       `json:"os_arch"`
}

// lookUp returns an agent's row, or errUnknownAgent.
func (u *Upgrader) lookUp(ctx context.Context, id agent.ID) (target, *failure) {
	var rows []target
	page, err := u.c.Agents.AgentInfo(ctx, id)
	if err != nil || json.Unmarshal(page.JSON, &rows) != nil || len(rows) == 0 {
		return target{}, errUnknownAgent
	}
	return rows[0], nil
}

// olderThan reports whether a version string is older than the version in since.
func olderThan(version string, since dotted.Number) bool {
	n, _ := dotted.Version(version)
	return n.Compare(since) < 0
}

// plainWord matches the texts that may become part of a URL or a file name.
var plainWord = lazyregexp.New(`^(\w[\w.-]{0,63})?$`)

// check returns the reason why a node of the given release can't upgrade the agent, or nil.
func (t *target) check(own wazuhversion.Release) *failure {
	rolling := t.Platform == "arch" || t.Platform == "opensuse-tumbleweed"
	described := t.Major != "" && t.Arch != "" && (t.Platform != "ubuntu" || t.Minor != "")
	switch {
	case t.ID == agent.Manager:
		return errManager
	case t.Status != agent.Active:
		return errInactive
	case t.Version == "", t.Platform == "", !described && !rolling && t.Platform != "windows" && t.Platform != "darwin":
		return errUnknownAgent
	case slices.Contains([]string{"sunos", "aix", "hp-ux", "bsd"}, t.Platform),
		slices.Contains([]string{"sles 11", "rhel 5", "centos 5"}, t.Platform+" "+t.Major),
		own.RefusesMorePlatforms() && (t.Platform == "solaris" || slices.Contains([]string{"suse 11", "ol 5"}, t.Platform+" "+t.Major)),
		slices.ContainsFunc([]string{t.Platform, t.Major, t.Minor, t.Arch}, func(s string) bool { return !plainWord.MatchString(s) }):
		return errPlatform
	case olderThan(t.Version, firstRemote), t.Platform == "darwin" && olderThan(t.Version, firstRemoteMacOS):
		return errTooOld
	}
	return nil
}

// checkVersion returns a failure unless the wanted version is newer than the agent's and
// not newer than own, the node's version.
func (t *target) checkVersion(wanted, own string) *failure {
	n, _ := dotted.Version(wanted)
	switch {
	case !olderThan(t.Version, n):
		return errNotNewer
	case olderThan(own, n):
		return errAboveManager
	}
	return nil
}

// packageName returns the repository directory and the file name of the agent's package.
// linuxType is deb or rpm, or "" if it is unknown.
func (t *target) packageName(version, linuxType string) (dir, name string, err error) {
	var system string
	typed := func(family, kind string) {
		arch := cmp.Or(archNames[kind+" "+t.Arch], t.Arch)
		dir, system = family+"/"+kind+"/"+arch, family+"_"+arch+"."+kind
	}
	switch hasTypes := !olderThan(version, firstWithTypes); {
	case t.Platform == "windows":
		dir, system = "windows", "windows"
	case hasTypes && t.Platform == "darwin":
		typed("macos", "pkg")
	case hasTypes && linuxType == "":
		return "", "", fmt.Errorf("%w: the package type of %q is unknown; repeat the request with package_type=deb or package_type=rpm", errPlatform, t.Platform)
	case hasTypes:
		typed("linux", linuxType)
	case t.Platform == "darwin":
		dir, system = "macos/"+t.Arch+"/pkg", "macos_"+t.Arch
	case !olderThan(version, firstForAllLinux):
		dir, system = "linux/"+t.Arch, "linux_"+t.Arch
	default:
		number := t.Major
		if t.Platform == "ubuntu" {
			number += "." + t.Minor
		}
		dir, system = t.Platform+"/"+number+"/"+t.Arch, t.Platform+"_"+number+"_"+t.Arch
	}
	return dir, fmt.Sprintf("wazuh_agent_%s_%s.wpk", version, system), nil
}
