package spool

import (
	"os"
	"slices"
	"testing"

	"testudo/internal/testkit/check"
)

func TestLoadMemory_Version1(t *testing.T) {
	// The bytes are spelled out, so that a change of the writer can't change them too.
	const file = "memory\x00v1" +
		"\xf5\x35\x74\x47\x00\x00\x00\x00\x08\x00\x00\x00\x00\x00\x00\x00" + "snapshot" +
		"\xa8\x17\x39\xc1\x00\x00\x00\x00\x06\x00\x00\x00\x00\x00\x00\x00" + "change"
	r := newRig(t, 1<<20)
	r.restart(func() { check.Must(t, os.WriteFile(r.path("memory.7"), []byte(file), 0o640)) })
	var frames []string
	check.Must(t, r.LoadMemory(func(frame []byte) error { frames = append(frames, string(frame)); return nil }))
	if want := []string{"snapshot", "change"}; !slices.Equal(frames, want) {
		t.Errorf("got %q, want %q", frames, want)
	}
	if r.log.Count("damaged") > 0 {
		t.Errorf("the file counts as damaged: %s", r.log)
	}
}
