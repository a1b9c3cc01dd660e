package upgrade

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/dotted"
)

// Versions of agents at which upgrades changed.
var (
	firstRemote      = dotted.Number{3, 0}
	firstRemoteMacOS = dotted.Number{4, 3}
	firstForAllLinux = dotted.Number{3, 4} // earlier packages were for one release of one distribution
	firstWithJSON    = dotted.Number{4, 1} // earlier agents take plain commands, and report no result
)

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

// olderThan reports whether a version text is below since.
func olderThan(version string, since dotted.Number) bool {
	n, _ := dotted.Version(version)
	return n.Compare(since) < 0
}

// plainWord matches the texts that may become part of a URL or a file name.
var plainWord = regexp.MustCompile(`^(\w[\w.-]{0,63})?$`)

// check returns the reason why no package can be installed on the agent, or nil.
func (t *target) check() *failure {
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
		slices.ContainsFunc([]string{t.Platform, t.Major, t.Minor, t.Arch}, func(s string) bool { return !plainWord.MatchString(s) }):
		return errPlatform
	case olderThan(t.Version, firstRemote), t.Platform == "darwin" && olderThan(t.Version, firstRemoteMacOS):
		return errTooOld
	}
	return nil
}

// checkVersion returns the reason why the agent shouldn't get the wanted version from a
// node of version own, or nil.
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

// packageName returns the directory in a repository and the name of the agent's package.
func (t *target) packageName(version string) (dir, name string) {
	var system string
	switch {
	case t.Platform == "windows":
		dir, system = "windows", "windows"
	case t.Platform == "darwin":
		dir, system = "macos/"+t.Arch+"/pkg", "macos_"+t.Arch
	case !olderThan(version, firstForAllLinux):
		dir, system = "linux/"+t.Arch, "linux_"+t.Arch
	default:
		release := t.Major
		if t.Platform == "ubuntu" {
			release += "." + t.Minor
		}
		dir, system = t.Platform+"/"+release+"/"+t.Arch, t.Platform+"_"+release+"_"+t.Arch
	}
	return dir, fmt.Sprintf("wazuh_agent_%s_%s.wpk", version, system)
}
