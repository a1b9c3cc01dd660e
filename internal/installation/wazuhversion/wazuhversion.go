// Package wazuhversion describes the releases of Wazuh and their differences, and chooses the
// version that a node reports (docs/reference/wazuh.md#releases).
package wazuhversion

import (
	"cmp"
	"fmt"
	"strconv"

	"testudo/internal/platform/lazyregexp"
)

// Release is a release of Wazuh, such as 4.14.7. The zero value has the traits of
// [Baseline].
type Release struct{ Major, Minor, Patch int }

var (
	// Baseline is the release that a node presents by default.
	Baseline = Release{4, 7, 5}
	// Oldest is the first release whose cluster protocol Testudo speaks. Earlier ones
	// transfer ZIP archives, and keep agents' groups in files.
	Oldest = Release{4, 4, 0}
	// Newest is the last release that Testudo was tested with, and the one that a new
	// master presents. Later 4.x releases are assumed to behave like it.
	Newest = Release{4, 14, 7}
)

// SupportedRange describes the releases for which [Release.IsSupported] holds, for messages.
const SupportedRange = "4.4.0 and later 4.x releases"

var form = lazyregexp.New(`^([0-9]{1,5})\.([0-9]{1,5})\.([0-9]{1,5})$`)

// Parse parses a version as it appears in a hello: three numbers joined by dots.
func Parse(text string) (Release, error) {
	parts := form.FindStringSubmatch(text)
	if parts == nil {
		return Release{}, fmt.Errorf("%.64q is not a version such as 4.7.5", text)
	}
	number := func(i int) int {
		n, _ := strconv.Atoi(parts[i]) // the pattern allows only five digits
		return n
	}
	return Release{number(1), number(2), number(3)}, nil
}

// String returns the version, such as "4.14.7".
func (r Release) String() string { return fmt.Sprintf("%d.%d.%d", r.Major, r.Minor, r.Patch) }

// MarshalText implements [encoding.TextMarshaler].
func (r Release) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (r *Release) UnmarshalText(text []byte) (err error) {
	*r, err = Parse(string(text))
	return err
}

// Compare returns -1, 0 or 1 if r is older than, equal to or newer than other.
func (r Release) Compare(other Release) int {
	return cmp.Or(cmp.Compare(r.Major, other.Major), cmp.Compare(r.Minor, other.Minor), cmp.Compare(r.Patch, other.Patch))
}

// Since reports whether r is the given release or a newer one.
func (r Release) Since(major, minor, patch int) bool {
	return r.Compare(Release{major, minor, patch}) >= 0
}

// Min returns the older of two releases.
func Min(a, b Release) Release {
	if a.Compare(b) <= 0 {
		return a
	}
	return b
}

// IsSupported reports whether Testudo speaks the cluster protocol of r.
func (r Release) IsSupported() bool { return r.Major == Oldest.Major && r.Compare(Oldest) >= 0 }

// IsLaterSeries reports whether r has a higher major or minor version than [Newest].
func (r Release) IsLaterSeries() bool { return r.Since(Newest.Major, Newest.Minor+1, 0) }

// IsUntested reports whether r is newer than [Newest].
func (r Release) IsUntested() bool { return r.Compare(Newest) > 0 }
