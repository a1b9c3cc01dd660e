package inventory

import (
	"testing"
	"testing/synctest"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

func TestPost_StopsAtTheFileLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit, batch = 512 << 10, 200
		board := status.NewBoard()
		s := openStore(t, Options{FileBytes: limit, Health: board})
		var sizes []int64
		for n := range 10 * batch {
			check.Must(t, s.Post(t.Context(), 1, fileCommand(n)))
			if n%batch == batch-1 {
				check.Must(t, s.Commit(t.Context(), 1))
				st, _ := readStamp(s.path(1))
				sizes = append(sizes, st.size)
			}
		}
		if last := sizes[9]; last < limit || last > limit+batch<<10 || last != sizes[7] {
			t.Errorf("the file's sizes are %v", sizes)
		}
		counts := s.Status().Counts
		if all := board.All(); len(all) != 1 || all[0].Name != condFull.Name || counts.OverLimit < batch || counts.Refused != 0 {
			t.Errorf("conditions: %+v, %+v", all, counts)
		}

		// Agent 2 can still write, and so can agent 1 after it has deleted its rows.
		check.Must(t, s.Post(t.Context(), 2, fileCommand(0)))
		check.Must(t, s.Post(t.Context(), 1, `fim_file integrity_clear {"id":1}`))
		for n := range batch {
			check.Must(t, s.Post(t.Context(), 1, fileCommand(n)))
		}
		const count = "SELECT count(*) n FROM fim_entry"
		if got := query(t, s, 1, count) + query(t, s, 2, count); got != `[{"n":200}][{"n":1}]` {
			t.Errorf("rows: %s", got)
		}
		advance(fullWarningTime)
		if all := board.All(); len(all) != 0 {
			t.Errorf("conditions: %+v", all)
		}
	})
}
