package recovery

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/installation/home"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/backup"
)

// keepUsedIDs records the highest agent id of which the home has a trace, so that no new agent gets it.
func keepUsedIDs(t *backup.Target, b *backup.Contents) {
	root, err := home.Open(t.Dir)
	if err != nil {
		return // a new machine has no traces
	}
	defer root.Close()
	keys := keytable.Open(keytable.File{Home: root}).Text()
	highest := max(keystore.RecordedHighest(root), keys.Summary().Highest)
	note := func(id int) {
		if id <= keystore.MaxReserved {
			highest = max(highest, id)
		}
	}
	for _, dir := range []string{layout.DatabaseDir, layout.CountersDir} {
		entries, _ := os.ReadDir(filepath.Join(t.Dir, dir)) // it may be lost
		for _, e := range entries {
			id, _ := strconv.Atoi(strings.TrimSuffix(e.Name(), ".db")) // 0 for other files
			note(id)
		}
	}
	eachAgentWithAlerts(t.Dir, b.Made, note)
	if mark := keystore.RaisedMark(b.Text(layout.KeysMark), highest); mark != nil {
		t.Extra[layout.KeysMark] = mark
	}
}

// eachAgentWithAlerts visits the agents in the home's alerts from about since on. It skips damaged files.
func eachAgentWithAlerts(dir string, since time.Time, visit func(id int)) {
	alerts := alertindex.Dir{Home: dir}
	listing, _ := alerts.List() // it has the files that could be listed
	visitBlock := func(b *alertindex.Block) {
		for source := range b.Sources() {
			visit(int(b.Agent(source)))
		}
	}
	var r alertindex.Reader
	for _, id := range listing.Around(since.Local(), time.Time{}) {
		f, err := alerts.Open(id)
		if err != nil {
			continue
		}
		f.ReadIndex()
		for _, e := range f.Blocks {
			if b, err := r.Load(f, e); err == nil {
				visitBlock(b)
			}
		}
		rest := f.Rest(false)
		for e, err := rest.Next(&r); err == nil; e, err = rest.Next(&r) {
			visitBlock(r.Build(&e))
		}
		f.Close()
	}
}
