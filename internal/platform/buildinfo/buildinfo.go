// Package buildinfo reports the version of the running binary, from the build
// information that the go command embeds.
package buildinfo

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// devel is the version of a binary that was not built from a tagged module.
const devel = "devel"

// release is the version of a packaged build. packaging/build sets it with a linker
// flag.
var release string

// Info describes a build. Unknown fields are empty.
type Info struct {
	Version  string `json:"version"`            // "v1.2.0", or "devel"
	Revision string `json:"revision,omitempty"` // first 12 characters of the commit hash
	Time     string `json:"time,omitempty"`     // time of the commit, in RFC 3339 format
	Modified bool   `json:"modified,omitempty"` // the working tree had uncommitted changes
	Go       string `json:"go"`                 // version of the Go tool
}

// Read returns the build information of the running binary.
func Read() Info {
	build, ok := debug.ReadBuildInfo()
	if !ok {
		return Info{Version: devel}
	}
	return from(build)
}

// Version returns Read().String(), such as "devel+3f9a51c02b11.modified".
func Version() string { return Read().String() }

func from(build *debug.BuildInfo) Info {
	info := Info{Version: cmp.Or(release, build.Main.Version), Go: build.GoVersion}
	if info.Version == "" || info.Version == "(devel)" {
		info.Version = devel
	}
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
