package wazuhversion

import "slices"

// lastPatch holds the last patch number of each minor release. It starts with the minor
// release of [Oldest], and ends just before that of [Newest].
var lastPatch = []int{5, 4, 0, 5, 2, 2, 4, 2, 0, 1}

// futurePatches is the number of patch releases after [Newest] that Candidates includes.
const futurePatches = 5

// Candidates returns the releases that a Wazuh master may have, the likeliest first: the
// supported ones among hints, [Baseline], the last patch of each minor release, the next
// patches after [Newest], and the rest.
func Candidates(hints ...Release) []Release {
	var last, rest []Release
	for i, patch := range slices.Backward(slices.Concat(lastPatch, []int{Newest.Patch})) {
		last = append(last, Release{Oldest.Major, Oldest.Minor + i, patch})
		for p := patch - 1; p >= 0; p-- {
			rest = append(rest, Release{Oldest.Major, Oldest.Minor + i, p})
		}
	}
	for p := range futurePatches {
		last = append(last, Release{Newest.Major, Newest.Minor, Newest.Patch + 1 + p})
	}
	var list []Release
	for _, r := range slices.Concat(hints, []Release{Baseline}, last, rest) {
		if r.IsSupported() && !slices.Contains(list, r) {
			list = append(list, r)
		}
	}
	return list
}
