// Package buildinfo names the release of the running binary, and reports the build
// information that the go command embeds.
package buildinfo

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// The releases are listed in docs/upgrading.md. packaging/build reads the line of Release.
const (
	// Release is the release that this source belongs to.
	Release = "0.6"
	// PreviousRelease is the oldest release whose nodes can be in a cluster with this one.
	PreviousRelease = "0.5"
	// Outdated describes all releases before PreviousRelease, in messages.
	Outdated = "a Testudo release before " + PreviousRelease
)

// release is the version of a packaged build. packaging/build sets it with a linker
// flag.
var release string

// Info describes a build. Unknown fields are empty.
type Info struct {
	Release  string `json:"release"`            // always Release
	Version  string `json:"version"`            // the package's version or the commit's tag; otherwise Release
	Revision string `json:"revision,omitempty"` // first 12 characters of the commit hash
	Time     string `json:"time,omitempty"`     // time of the commit, in RFC 3339 format
	Modified bool   `json:"modified,omitempty"` // the working tree had uncommitted changes
	Go       string `json:"go"`                 // version of the Go tool
}

// Read returns the build information of the running binary.
func Read() Info {
	build, ok := debug.ReadBuildInfo()
	if !ok {
		return from(&debug.BuildInfo{})
	}
	return from(build)
}

// Version returns Read().String(), such as "0.6+3f9a51c02b11.modified".
func Version() string { return Read().String() }

func from(build *debug.BuildInfo) Info {
	info := Info{Release: Release, Version: cmp.Or(release, tag(build.Main.Version), Release), Go: build.GoVersion}
	for _, setting := range build.Settings {
		switch setting.Key {
		case "vcs.revision":
			info.Revision = setting.Value[:min(len(setting.Value), 12)]
		case "vcs.time":
			info.Time = setting.Value
		case "vcs.modified":
			info.Modified = setting.Value == "true"
		}
	}
	return info
}

// tag returns the module's version if it comes from a tag of this release, and otherwise "".
// Without such a tag, the go command derives a version that names no release or an earlier one.
func tag(moduleVersion string) string {
	if !strings.HasPrefix(moduleVersion, "v"+Release+".") {
		return ""
	}
	return strings.TrimPrefix(moduleVersion, "v")
}

// String returns the version, the revision and a "modified" mark as one word. It omits
// the revision if a pseudo-version already contains it.
func (i Info) String() string {
	var b strings.Builder
	b.WriteString(i.Version)
	if i.Revision != "" && !strings.Contains(i.Version, i.Revision) {
		b.WriteString("+" + i.Revision)
	}
	if i.Modified && !strings.Contains(i.Version, "+dirty") {
		b.WriteString(".modified")
	}
	return b.String()
}
