package recovery

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/installation/home"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/backup"
)

// endTokens keeps a restore from making a revoked token valid again. The backup lacks later
// revocations, so all login tokens end, and so do the backup's invitations.
func endTokens(t *backup.Target, b *backup.Contents) error {
	t.Drop = append(t.Drop, userdb.PrivateKeyFile, userdb.PublicKeyFile)
	name := ledger.StorePath(ledger.Identity)
	if b.Text(name) == nil || slices.Contains(t.Keep, name) {
		return nil
	}
	var register struct {
		Version int               `json:"version"`
		Records map[string][]byte `json:"records"`
	}
	err := json.Unmarshal(b.Text(name), &register)
	if err != nil {
		return fmt.Errorf("its %s is damaged; use another backup", name)
	}
	for key, value := range register.Records {
		register.Records[key] = authority.Withdrawn(key, value)
	}
	t.Extra[name], err = json.Marshal(register)
	return err
}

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
