package userdb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sqlitedb"
)

// This file converts between the users' files and the records of Table, so that the restore of a home
// and the restore of the ledger apply the same rule. withhold.go has that rule.

// accessUnknown is the note for a restore that can't compare the backup's users with the present ones.
const accessUnknown = "The present users are damaged, or belong to another installation. So users that were removed since the backup " +
	"can log in again, and so can old passwords; check 'testudo users' afterwards."

// withholdRevoked is the ledger.WithholdFunc of Table.
func withholdRevoked(r ledger.Restore) (ledger.Records, []string) {
	if r.Access == ledger.AccessOfPresent {
		return r.Present, nil
	}
	backup, backupErr := snapshotOf(r.Backup)
	if backupErr != nil || len(backup.Users) == 0 { // the master reports the damage, or creates new users
		return r.Backup, nil
	}
	present, presentErr := snapshotOf(r.Present)
	if presentErr != nil || !present.hasOriginOf(backup) {
		return r.Backup, []string{accessUnknown}
	}

	restored, notes := backup.withoutRevoked(present)
	records := maps.Clone(r.Backup)
	for key, value := range restored.records() {
		records[key] = []byte(value)
	}
	if restored.Settings != backup.Settings {
		records[fileKey(SettingsFile)] = restored.Settings.text()
	}
	return records, notes
}

// snapshotOf is like parseRecords, and also reads the settings. Invalid settings count as the defaults.
func snapshotOf(records ledger.Records) (*Snapshot, error) {
	s := newSnapshot()
	for key, value := range records {
		if err := s.addRecord(ledger.Record{Key: key, Value: value}); err != nil {
			return nil, err
		}
	}
	if !s.hasLinkedObjects() {
		return nil, errors.New("a link leads to an object that doesn't exist")
	}
	settings, err := parseSettings(records[fileKey(SettingsFile)])
	if err != nil {
		settings = DefaultSettings()
	}
	s.Settings = settings
	return s, nil
}

// hasLinkedObjects reports whether the member of each link exists.
func (s *Snapshot) hasLinkedObjects() bool {
	for _, r := range relations {
		isMissing := func(member int) bool { return !s.Has(r.Member, member) }
		for _, owner := range s.IDs(r.Owner) {
			if slices.ContainsFunc(*s.members(r, owner), isMissing) {
				return false
			}
		}
	}
	return true
}

// HaveSameOrigin reports whether two versions of Table descend from one installation.
func HaveSameOrigin(a, b ledger.Records) bool {
	first, firstErr := snapshotOf(a)
	second, secondErr := snapshotOf(b)
	return firstErr == nil && secondErr == nil && first.hasOriginOf(second)
}

// RecordsInHome returns the users of a home as records of Table, or nil if its database is missing or
// damaged. It changes no file.
func RecordsInHome(ctx context.Context, home string) (ledger.Records, error) {
	s := New(Config{Home: home})
	defer s.Close()
	if s.isMissing(File) {
		return nil, nil
	}
	var content *Snapshot
	_, err := s.openDB(ctx)
	if err == nil {
		err = s.db.WriteWithoutTx(ctx, func(c *sqlitedb.Conn) error {
			return inReadTransaction(c, func(c *sqlitedb.Conn) (err error) {
				content, err = load(c)
				return err
			})
		})
	}
	if sqlitedb.IsBroken(err) || errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", File, err)
	}
	settings, _ := readSmallFile(s.path(SettingsFile)) // the defaults grant the least
	return content.tableWith(settings), nil
}

// RecordsInFiles returns the records of Table for the contents of File and SettingsFile, or nil if the
// database is missing or damaged.
func RecordsInFiles(database, settings []byte) ledger.Records {
	if len(database) == 0 {
		return nil
	}
	c, err := sqlitedb.OpenMemory()
	if err != nil {
		return nil
	}
	defer c.Close()
	if c.Deserialize("main", database) != nil {
		return nil
	}
	content, err := load(c)
	if err != nil {
		return nil
	}
	return content.tableWith(settings)
}

// tableWith returns the records of the database, and of the given content of SettingsFile.
func (s *Snapshot) tableWith(settings []byte) ledger.Records {
	table := ledger.Records{}
	for key, value := range s.records() {
		table[key] = []byte(value)
	}
	if len(settings) > 0 {
		table[fileKey(SettingsFile)] = settings
	}
	return table
}

// FilesOf is the reverse of RecordsInFiles. settings is nil if the records have none.
func FilesOf(records ledger.Records) (database, settings []byte, err error) {
	content, err := snapshotOf(records)
	if err != nil {
		return nil, nil, err
	}
	database, err = content.image()
	return database, records[fileKey(SettingsFile)], err
}
