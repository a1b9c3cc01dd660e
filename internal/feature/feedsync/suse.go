package feedsync

import (
	"strings"

	"testudo/internal/agents/vulnerability/feed"
)

const suseURL = "https://ftp.suse.com/pub/projects/security/oval/"

// listSUSE is the lister of SLES and openSUSE Leap. One file has all patches of a release. SUSE publishes it
// with bzip2, and with gzip until further notice; a mirror may have either.
func listSUSE(release feed.Name, _ linkReader) ([]part, error) {
	file := suseProduct(release) + "-patch.xml"
	return []part{{link: file + ".bz2", alternative: file + ".gz"}}, nil
}

// suseProduct returns the beginning of the names of a release's files.
func suseProduct(release feed.Name) string {
	number, isLeap := strings.CutPrefix(release.Release(), "leap")
	major, minor, _ := strings.Cut(number, ".")
	switch {
	case isLeap:
		return "opensuse.leap." + number
	case major == "12" || major == "15":
		return "suse.linux.enterprise." + major + "-sp" + minor
	default:
		return "suse.linux.enterprise." + number
	}
}
