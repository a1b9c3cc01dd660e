package recovery

import (
	"context"
	"fmt"
	"io/fs"
	"slices"

	"testudo/internal/agents/db/removedagents"
	"testudo/internal/feature/statetables"
	"testudo/internal/installation/home"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/backup"
)

// restoreTables adds the files of the small tables to a target, as their declarations decide. It
// returns the warnings for the operator.
func restoreTables(ctx context.Context, t *backup.Target, b *backup.Contents, keepsIdentity bool) (warnings []string, err error) {
	if b.Kind == backup.Witness {
		return nil, nil
	}
	declared := statetables.All()
	for _, d := range declared {
		t.Drop = append(t.Drop, d.RevokedFiles...)
	}

	inHome := ledger.Reader(func(string) ([]byte, error) { return nil, fs.ErrNotExist })
	if root, err := home.Open(t.Dir); err == nil {
		defer root.Close()
		inHome = ledger.ReaderOf(root)
	}
	all := map[*ledger.Declaration]*table{}
	versions := map[*ledger.Declaration]ledger.Restore{}
	for _, d := range declared.Where((*ledger.Declaration).HasFile) {
		all[d] = readTable(d, inHome, b)
		isCurrent := t.IsSameDisk
		if d.FollowsIdentity {
			isCurrent = keepsIdentity
		}
		versions[d] = all[d].versions(isCurrent, t.IsMove)
	}
	removed := versions[removedagents.State]
	removed.Present, warnings = withVanishingAgents(ctx, removed.Present, t.Dir, b)
	versions[removedagents.State] = removed
	if b.Kind != backup.Master { // its files are only copies, so their return costs nothing
		delete(versions, ledger.GapsTable)
	}

	outcome := declared.Restore(versions, b.Made)
	for d, records := range outcome.Tables {
		if err := all[d].addTo(t, records); err != nil {
			return nil, err
		}
	}
	return append(warnings, outcome.Warnings...), nil
}

// table is one small table in a home and in a backup.
type table struct {
	*ledger.Declaration
	present, archived       ledger.Records // the sound records
	presentErr, archivedErr error
	inHome                  []string // its files that the home has
}

func readTable(d *ledger.Declaration, inHome ledger.Reader, b *backup.Contents) *table {
	t := &table{Declaration: d}
	t.present, t.presentErr = d.Read(func(name string) ([]byte, error) {
		text, err := inHome(name)
		if err == nil {
			t.inHome = append(t.inHome, name)
		}
		return text, err
	})
	t.archived, t.archivedErr = d.Read(b.ReadTable)
	return t
}

func (t *table) versions(isCurrent, isMove bool) ledger.Restore {
	r := ledger.Restore{Backup: t.archived}
	if t.presentErr == nil {
		r.Present = t.present
		r.IsCurrent = isCurrent
		r.IsMove = isMove && len(t.present) == 0
	}
	return r
}

// addTo makes the target give the table these records.
func (t *table) addTo(target *backup.Target, records ledger.Records) (err error) {
	files := []string{t.Path(), t.ChangesPath()}
	isPresent := t.presentErr == nil && records.Equal(t.present)
	isArchived := records.Equal(t.archived)
	switch {
	case isPresent && len(records) > 0:
		target.Keep = append(target.Keep, t.inHome...)
		files = slices.DeleteFunc(files, func(name string) bool { return slices.Contains(t.inHome, name) })
	case t.archivedErr != nil && t.IfUnreadable == ledger.RefuseToStart:
		return fmt.Errorf("in this backup, %w; use another one", t.archivedErr)
	case isArchived: // the files go back as they are; the node reports any damage
		return nil
	case len(records) > 0:
		target.Extra[t.Path()], err = t.Encode(records)
		files = []string{t.ChangesPath()}
	}
	target.Drop = append(target.Drop, files...)
	return err
}
