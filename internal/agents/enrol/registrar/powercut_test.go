package registrar

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

// cutPower returns a new home with some of a running master's files. The last one lacks its last bytes.
func (w *fixture) cutPower(t *testing.T, files []string, lostBytes int) string {
	dir := newHome(t)
	for i, name := range files {
		content, err := w.root.ReadFile(name)
		check.Must(t, err)
		if i == len(files)-1 {
			content = content[:len(content)-lostBytes]
		}
		check.Must(t, os.WriteFile(filepath.Join(dir, name), content, 0o640))
		check.Must(t, os.Chtimes(filepath.Join(dir, name), time.Time{}, time.Now())) // the test's clock isn't the kernel's
	}
	return dir
}

// enrolmentFiles are in the order in which an enrolment syncs them. The agent's row follows, and then its groups.
var enrolmentFiles = []string{layout.KeysMark, layout.AgentTimestamps, layout.Keys}

func TestPowerCut_TheRetryGetsKeyAndGroup(t *testing.T) {
	for name, cut := range map[string]struct {
		files, lostBytes int
		row              *NewAgent
	}{
		"after the mark":   {files: 1},
		"within the time":  {files: 2, lostBytes: 5},
		"after the time":   {files: 2},
		"within the key":   {files: 3, lostBytes: 5},
		"after the key":    {files: 3},
		"after the row":    {files: 3, row: &NewAgent{ID: 1, Name: "web-01"}},
		"after the groups": {files: 3, row: &NewAgent{ID: 1, Name: "web-01", Groups: []string{"web"}}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, w *fixture) {
				w.addUnconfirmed(t, line("web-01", "G:'web'"))
				dir, db := w.cutPower(t, enrolmentFiles[:cut.files], cut.lostBytes), newFakeDatabase()
				if cut.row != nil {
					check.Must(t, db.Insert(t.Context(), *cut.row))
				}
				advance(2 * holdTime)
				w = openFixture(t, dir, db, noReplacing)
				row, _ := db.row(numericID(w.enrol(t, line("web-01", "G:'web'"))))
				if agent.GroupsText(row.Groups) != "web" || db.len() != 1 || w.keys.Len() != 1 {
					t.Errorf("%d keys, %d rows, and the groups %q", w.keys.Len(), db.len(), row.Groups)
				}
			})
		})
	}
}

func TestPowerCut_Twice(t *testing.T) {
	bubble(t, func(t *testing.T, w *fixture) {
		w.addUnconfirmed(t, line("web-01"))
		w = openFixture(t, w.cutPower(t, enrolmentFiles, 0), w.db)
		advance(2 * crashWindow)
		w.enrol(t, line("web-02"))
		w = openFixture(t, w.cutPower(t, append([]string{layout.UnconfirmedKeys}, enrolmentFiles...), 0), w.db, noReplacing)
		w.enrol(t, line("web-01"))
	})
}
