package inventory

import (
	"crypto/sha1"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// rowFormats has the command that stores a row of each kind of component, given its key and checksum.
var rowFormats = map[string]string{
	"fim_file":              `fim_file save2 {"path":%q,"timestamp":1,"attributes":{"type":"file","checksum":%q}}`,
	"fim_registry_value":    `fim_registry_value save2 {"index":%q,"version":3,"timestamp":1,"attributes":{"type":"registry_value","checksum":%q}}`,
	"syscollector_hotfixes": `syscollector_hotfixes save2 {"attributes":{"hotfix":%q,"checksum":%q}}`,
}

// globalCheck returns the check of rows from "a" to "z" that have these checksums.
func globalCheck(verb string, id int, sums ...string) string {
	sum := sha1.Sum([]byte(strings.Join(sums, "")))
	return fmt.Sprintf(`%s integrity_check_global {"id":%d,"begin":"a","end":"z","checksum":"%x"}`, verb, id, sum)
}

func wantReply(t testing.TB, s *Store, command, want string) {
	t.Helper()
	if reply, err := s.Query(t.Context(), 1, command); reply != want || err != nil {
		t.Fatalf("%s: %q, %v; want %q", command, reply, err, want)
	}
}

// matchedStore returns a Store in which agent 1 has a closed file with one row, whose checksum "1" has matched.
func matchedStore(t *testing.T, verb string) *Store {
	t.Helper()
	s := openStore(t, Options{Writable: true})
	check.Must(t, s.Post(t.Context(), 1, fmt.Sprintf(rowFormats[verb], "b", "1")))
	wantReply(t, s, globalCheck(verb, 1, "1"), "ok ")
	check.Must(t, s.CloseFile(t.Context(), 1))
	return s
}

func TestQuery_UnchangedChecksumNeedsNoFile(t *testing.T) {
	for verb := range rowFormats {
		t.Run(verb, func(t *testing.T) {
			const clear = `syscollector_ports integrity_clear {"id":%d}`
			s := matchedStore(t, verb)
			wantReply(t, s, fmt.Sprintf(clear, 1), "ok ")
			check.Must(t, s.CloseFile(t.Context(), 1))
			before := *s.Status()

			for id := 2; id <= 5; id++ {
				wantReply(t, s, globalCheck(verb, id, "1"), "ok ")
				wantReply(t, s, fmt.Sprintf(clear, id), "ok ")
			}
			if after := *s.Status(); after != before {
				t.Errorf("the state went from %+v to %+v", before, after)
			}

			got := query(t, s, 1, "SELECT last_attempt a, last_completion c, n_completions n FROM SYNC_INFO WHERE n_attempts > 0")
			if want := `[{"a":5,"c":5,"n":5},{"a":5,"c":5,"n":5}]`; got != want {
				t.Errorf("sync_info has %s, want %s", got, want)
			}
		})
	}
}

func TestQuery_NoticesLostRows(t *testing.T) {
	ran := func(command string) func(*testing.T, *Store) {
		return func(t *testing.T, s *Store) {
			_, err := s.Exec(t.Context(), 1, command)
			check.Must(t, err)
		}
	}
	for name, lose := range map[string]func(*testing.T, *Store){
		"queued deletion":   func(t *testing.T, s *Store) { check.Must(t, s.Post(t.Context(), 1, "syscheck delete b")) },
		"another verb":      ran("fim_registry_key delete b"),
		"cleared by a user": ran(`syscheck integrity_clear {"id":1}`),
		"statement":         func(t *testing.T, s *Store) { query(t, s, 1, "DELETE FROM fim_entry") },
		"removed agent":     func(t *testing.T, s *Store) { s.Remove(t.Context(), []agent.ID{1}) },
		"deleted file":      func(t *testing.T, s *Store) { check.Must(t, os.Remove(s.path(1))) },
		"restored file": func(t *testing.T, s *Store) {
			check.Must(t, os.WriteFile(s.path(1), s.template.data, fileMode))
			check.Must(t, os.Chtimes(s.path(1), time.Time{}, time.Unix(1, 0)))
		},
		"copy of another node": func(t *testing.T, s *Store) {
			_, err := s.Import(t.Context(), 1, agenttable.Files, nil)
			check.Must(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := matchedStore(t, "fim_file")
			wantReply(t, s, globalCheck("fim_file", 2, "1"), "ok ")
			lose(t, s)
			wantReply(t, s, globalCheck("fim_file", 3, "1"), "ok no_data")
			if got := query(t, s, 1, "SELECT component FROM sync_info WHERE last_attempt > last_completion"); got != `[{"component":"fim_file"}]` {
				t.Errorf("incomplete: %s", got)
			}
		})
	}
}

func TestQuery_NoticesAnUnseenLossWithinADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := matchedStore(t, "fim_file")
		err := s.withFile(t.Context(), 1, func(f *file) error {
			return f.db.Write(t.Context(), func(c *sqlitedb.Conn) error { return sqlitedb.Exec(c, "DELETE FROM fim_entry") })
		})
		check.Must(t, err)

		for hour := 1; hour < int(trustTime/time.Hour); hour++ {
			advance(time.Hour)
			wantReply(t, s, globalCheck("fim_file", hour, "1"), "ok ")
		}
		advance(23*time.Hour - trustTime)
		wantReply(t, s, globalCheck("fim_file", 23, "1"), "ok no_data")
	})
	if longest := trustFor(255); longest > 23*time.Hour {
		t.Errorf("a match is trusted for %v", longest)
	}
}

// TestQuery_RepeatsAnswerAsTheRowsDo compares the Store with tables that remember nothing.
func TestQuery_RepeatsAnswerAsTheRowsDo(t *testing.T) {
	s := openStore(t, Options{})
	verbs := []string{"fim_file", "fim_registry_value", "syscollector_hotfixes"}
	rapid.Check(t, func(r *rapid.T) {
		var model agenttable.Memory
		defer model.Close()
		defer s.Remove(t.Context(), []agent.ID{1})

		for id := range 60 {
			verb := rapid.SampledFrom(verbs).Draw(r, "verb")
			key := rapid.SampledFrom([]string{"b", "~"}).Draw(r, "key")
			sum := rapid.SampledFrom([]string{"1", "1", "1", "2"}).Draw(r, "sum")
			command := globalCheck(verb, id, sum)
			switch rapid.IntRange(0, 11).Draw(r, "kind") {
			case 0, 1:
				command = fmt.Sprintf(rowFormats[verb], key, sum)
			case 2:
				command = "syscheck delete " + key
			case 3:
				command = fmt.Sprintf(`%s integrity_clear {"id":%d}`, verb, id)
			case 4:
				command = globalCheck("syscheck", id, sum)
			}

			want, err := model.Query(t.Context(), "agent 001 "+command)
			check.Must(t, err)
			if !strings.Contains(command, "integrity_") {
				check.Must(t, s.Post(t.Context(), 1, command))
			} else if got, err := s.Query(t.Context(), 1, command); got != want || err != nil {
				r.Fatalf("%s: %q, %v; want %q", command, got, err, want)
			}
		}
	})
}

func BenchmarkUnchangedChecksum(b *testing.B) {
	for _, rows := range []int{3000, 30_000} {
		b.Run(fmt.Sprint(rows), func(b *testing.B) {
			s := openStore(b, Options{})
			for i := range rows {
				check.Must(b, s.Post(b.Context(), 1, fmt.Sprintf(rowFormats["fim_file"], fmt.Sprint("b", i), "1")))
			}
			command := globalCheck("fim_file", 1, strings.Repeat("1", rows))
			wantReply(b, s, command, "ok ")
			check.Must(b, s.Commit(b.Context(), 1))
			for b.Loop() {
				wantReply(b, s, command, "ok ")
			}
		})
	}
}
