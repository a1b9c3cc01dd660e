package enrolment

import (
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
)

const (
	maxGroupName   = 255
	groupChars     = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.:;_-=+!@()"
	groupSeparator = ","
)

// CheckGroups validates the group list of a request line and returns its names without
// duplicates. The error is a *Refusal (docs/internals/enrolment-messages.md). It doesn't limit the
// number of names: see SplitGroups.
func CheckGroups(text string) ([]string, error) {
	if reason := groupListProblem(text); reason != "" {
		return nil, refusal("Invalid group name: ", reason)
	}
	return SplitGroups(text), nil
}

// groupListProblem returns the reason why a group list is invalid, or "" if it is
// valid. The checks run in the same order as in Wazuh.
func groupListProblem(text string) string {
	about := func(name, tail string) string { return name[:min(len(name), maxShownGroup)] + "... " + tail }
	isList := strings.Contains(text, groupSeparator)
	switch {
	case text == "":
		return "Empty Group"
	case !isList && len(text) > maxGroupName:
		return about(text, "group is too large")
	case isList && len(text) > maxGroups-1:
		return about(text, "multigroup is too large")
	}
	letters := groupChars
	if isList {
		letters += groupSeparator
		for name := range strings.SplitSeq(text, groupSeparator) {
			switch {
			case strings.Contains(name, " "):
				return about(text, "white spaces are not allowed")
			case len(name) > maxGroupName:
				return about(name, "group is too large")
			}
		}
	}
	switch {
	case strings.Contains(text, ",,"):
		return about(text, "consecutive ',' are not allowed")
	case text != groupSeparator && strings.Trim(text, groupSeparator) != text:
		return about(text, "cannot start or end with ','")
	case text == groupSeparator, strings.IndexFunc(text, notIn(letters)) >= 0:
		return about(text, `characters '\/:*?"<>|,' are prohibited`)
	}
	return ""
}

func notIn(letters string) func(rune) bool {
	return func(r rune) bool { return !strings.ContainsRune(letters, r) }
}

// SplitGroups splits a group list without validating the names, as the local socket
// does. It drops empty names and returns nil if none is left.
//
// It removes duplicates as Wazuh does
// (docs/internals/enrolment-messages.md#the-request): only the first 127 names are
// compared individually, and everything after them is compared as if it were a single
// name. The result may therefore be longer than agent.MaxGroups, and may contain
// duplicates from the 128th name on.
func SplitGroups(text string) []string {
	var kept []string
	for _, piece := range strings.SplitN(text, groupSeparator, agent.MaxGroups) {
		if !slices.Contains(kept, piece) {
			kept = append(kept, piece)
		}
	}
	var names []string
	for name := range strings.SplitSeq(strings.Join(kept, groupSeparator), groupSeparator) {
		if name != "" {
			names = append(names, name)
		}
	}
	return names
}

// IsPlainGroup reports whether a group's name has only letters, digits, '.', '_' and '-',
// and isn't "." or "..". Later Wazuh releases let a new agent request only groups with such
// names.
func IsPlainGroup(name string) bool {
	return plainGroup.MatchString(name) && name != "." && name != ".."
}

var plainGroup = lazyregexp.New(`^[\w.-]+$`)
