package wazuhversion

import (
	"io"
	"os"
	"path/filepath"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/openfile"
)

// versionFiles are the files in which a Wazuh installation names its release, the most
// reliable first. Testudo writes none of them. Only later releases have VERSION.json.
var versionFiles = []struct {
	path string
	line *lazyregexp.Regexp
}{
	{layout.ControlScript, lazyregexp.New(`(?m)^VERSION="?v?([0-9.]+)`)},
	{"VERSION.json", lazyregexp.New(`"version"\s*:\s*"v?([0-9.]+)`)},
	{"framework/wazuh/core/cluster/__init__.py", lazyregexp.New(`(?m)^__version__ = '([0-9.]+)`)},
}

// versionBytes bounds how much of a file Installed reads. The version is near the top.
const versionBytes = 16 << 10

// Installed returns the release of the Wazuh installation in a home. ok is false if the
// home has none.
func Installed(home string) (r Release, ok bool) {
	for _, f := range versionFiles {
		file, _, err := openfile.Regular(os.OpenFile, filepath.Join(home, f.path))
		if err != nil {
			continue
		}
		text, _ := io.ReadAll(io.LimitReader(file, versionBytes)) // ignore the error: the part that was read may contain the version
		_ = file.Close()
		if found := f.line.FindSubmatch(text); found != nil {
			if r, err := Parse(string(found[1])); err == nil {
				return r, true
			}
		}
	}
	return Release{}, false
}
