package enrolment

import (
	"slices"
	"testing"
)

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
