package spool

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

func TestOpen_Damage(t *testing.T) {
	const second = segmentHeader + recordHeader + len("a 1")
	flip := func(at int) func([]byte) []byte { return func(b []byte) []byte { b[at] ^= 0x10; return b } }
	for name, c := range map[string]struct {
		damage func([]byte) []byte
		want   []string
	}{
		"text":      {flip(second + recordHeader), []string{"a 1", "a 3"}},
		"length":    {flip(second + 6), []string{"a 1", "a 3"}},
		"state":     {flip(second), []string{"a 1", "a 3"}},
		"magic":     {flip(0), []string{"a 1", "a 2", "a 3"}},
		"end":       {flip(len(segmentMagic)), []string{"a 1", "a 2", "a 3"}},
		"truncated": {func(b []byte) []byte { return b[:second+5] }, []string{"a 1"}},
		"empty":     {func([]byte) []byte { return nil }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, 4<<20)
			path := r.path("000000.events")
			r.add("a 1", "a 2", "a 3")
			r.restart(func() { check.Must(t, os.WriteFile(path, c.damage(r.read(path)), 0o640)) })
			r.add("a 4")
			r.expect(10, append(c.want, "a 4")...)
			r.log.Want(t, "is damaged", path)
			if all := r.o.Health.All(); len(all) != 1 || all[0].Name != "spool-damaged" {
				t.Errorf("conditions: %+v", all)
			}
			r.Maintain()
			r.restart(nil)
			if r.Statistics().Damaged > 0 {
				t.Error("the damaged file has stayed")
			}
		})
	}
}

func TestOpen_LaterFormat(t *testing.T) {
	r := newRig(t, 4<<20)
	check.Must(t, os.WriteFile(r.path("000000.events"), []byte("spool\x00v2 and more"), 0o640))
	if _, err := Open(r.o); err == nil || !strings.Contains(err.Error(), "format 2") {
		t.Errorf("got %v", err)
	}
}

func FuzzOpen(f *testing.F) {
	r := newRig(f, 4<<20)
	r.add("a 1", "b 2")
	_, tickets := r.take(1)
	check.Must(f, r.SaveMemory([]byte("snapshot")), r.Commit(tickets, []byte("change"), nil))
	f.Add(r.read(r.path("000000.events"))[:100], r.read(r.path("commit.0")), r.read(r.path("memory.1")))
	f.Fuzz(func(t *testing.T, segment, commit, memory []byte) {
		if bytes.HasPrefix(segment, []byte("spool\x00v")) && !bytes.HasPrefix(segment, []byte(segmentMagic)) {
			return
		}
		r := newRig(t, 4<<20)
		r.restart(func() {
			check.Must(t, os.WriteFile(r.path("000000.events"), segment, 0o640), os.WriteFile(r.path("commit.1"), commit, 0o640),
				os.WriteFile(r.path("memory.1"), memory, 0o640))
		})
		_, tickets := r.take(len(segment))
		check.Must(t, r.LoadMemory(func([]byte) error { return nil }), r.Commit(tickets, nil, nil))
		r.add("a new")
		r.expect(10, "a new")
	})
}

func TestOpen_ReportsDeletion(t *testing.T) {
	r := newRig(t, 4<<20)
	for waiting := range 2 {
		r.add(slices.Repeat([]string{"a 1"}, waiting)...)
		r.NoteStop()
		r.restart(func() { check.Must(t, os.RemoveAll(r.path(""))) })
		if r.log.Count("The spool was deleted") != waiting || (r.o.Losses.Latest().Until != 0) != (waiting > 0) || r.log.Count("stop cleanly") > 0 {
			t.Errorf("with %d events, the log is:\n%s", waiting, r.log)
		}
	}
}

func TestOpen_ReportsMissingFiles(t *testing.T) {
	for pattern, want := range map[string]int{"none": 0, "*0.events": 1, "*1.events": 1, "*2.events": 1, "*": 3} {
		r := newRig(t, 4<<20)
		r.add(slices.Repeat([]string{"a " + strings.Repeat("x", minSegment)}, 3)...)
		r.restart(nil)
		r.restart(func() {
			files, _ := filepath.Glob(r.path(pattern))
			for _, file := range files {
				check.Must(t, os.Remove(file))
			}
		})
		if r.missing != want || len(r.o.Health.All()) != min(want, 1) || r.Waiting(0) != 3-want {
			t.Errorf("without %s, %d files are missing, and the conditions are %v", pattern, r.missing, r.o.Health.All())
		}
		r.restart(nil)
		if r.missing > 0 {
			t.Errorf("the loss of %s is reported twice", pattern)
		}
	}
}

func TestOpen_MissesNoFileThatItHasDeleted(t *testing.T) {
	r := newRig(t, 1<<20)
	r.add(slices.Repeat([]string{"a " + strings.Repeat("x", minSegment)}, 4)...)
	_, tickets := r.take(4)
	check.Must(t, r.Commit(tickets, nil, nil))
	r.Maintain()
	r.restart(nil)
	if files, _ := filepath.Glob(r.path("*.events")); len(files) == 4 || r.missing > 0 {
		t.Errorf("%d files are left, and %d are missed", len(files), r.missing)
	}
}
