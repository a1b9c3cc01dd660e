package service

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

func TestService_JoinsAndSplits(t *testing.T) {
	const (
		cri   = "2026-03-03T08:15:02Z stdout "
		call  = "type=SYSCALL msg=audit(1.5:1): a"
		other = "type=SYSCALL msg=audit(1.5:2): b"
		title = "type=PROCTITLE msg=audit(1.5:1): c"
	)
	home := newHome(t)
	for _, lines := range [][]string{
		{call, other, title, `{"Records":[{"a":1},{"a":2}]}`, cri + "P Dec 18 21:00:00 h app: us"},
		{cri + "F er=ann"}, // after a restart
		{},
	} {
		s, stop := start(t, newConfig(home))
		for _, line := range lines {
			check.Must(t, s.Submit(t.Context(), []byte("1:[001] (a) any->/x:"+line)))
		}
		stop()
	}
	var got []string
	for _, line := range readLines(t, home, "logs/archives/archives.log") {
		if _, text, ok := strings.Cut(line, "->/x "); ok {
			got = append(got, text)
		}
	}
	want := []string{cri + "F Dec 18 21:00:00 h app: user=ann", call + " " + title, other, `{"a":1}`, `{"a":2}`}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}
