package enrolment

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"testudo/internal/installation/release"
)

func TestParseLine_FollowsTheRelease(t *testing.T) {
	const higher = "Agent version must be lower or equal to manager version"
	for _, test := range []struct {
		own                    release.Release
		line, messages, tooNew string
	}{
		{release.Baseline, "OSSEC A:'.hidden'", "", ""},
		{release.Newest, "OSSEC A:'.hidden'", `["ERROR: Invalid agent name: .hidden. Unable to add agent"]`, ""},
		{release.Baseline, "OSSEC A:'web' V:'v4.14.7'", `["ERROR: ` + higher + `" "ERROR: Unable to add agent"]`, "web v4.14.7"},
		{release.Newest, "OSSEC A:'web' V:'v4.14.9'", "", ""},
		{release.Release{Major: 4, Minor: 5, Patch: 4}, "OSSEC A:'web' V:'v4.14.7'", "", ""},
	} {
		var messages, tooNew string
		_, err := ParseLine([]byte(test.line), netip.IPv6Loopback(), LineOptions{
			Release: release.NewCurrent(test.own), TooNew: func(name, version string) { tooNew = name + " " + version },
		})
		if r, refused := errors.AsType[*Refusal](err); refused {
			messages = fmt.Sprintf("%q", r.Messages(test.own))
		}
		if messages != test.messages || tooNew != test.tooNew {
			t.Errorf("%+v: got %s and %q", test, messages, tooNew)
		}
	}
}

func TestSplitRefusal(t *testing.T) {
	for _, message := range []string{"Invalid password", "Invalid password. Unable to add agent"} {
		want := []string{TextInvalidPassword, unable}
		if message == TextInvalidPassword {
			want = want[:1]
		}
		if got := SplitRefusal(message); !slices.Equal(got, want) {
			t.Errorf("%q: got %q", message, got)
		}
	}
}
