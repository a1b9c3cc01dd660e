package ledger

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/statefile"
)

// This file has the format of a table's files (docs/internals/masters.md#small-tables).

const (
	fileVersion = 1
	// The keys and values in a file of changes have up to maxChangesBytes, or 1/changesShare of the
	// table's file if that is more. A table below maxChangesBytes has no such file.
	maxChangesBytes, changesShare = 64 << 10, 32
)

type fileContent struct {
	Version int     `json:"version"`
	Records Records `json:"records"`
	// Base is set in a file of changes, whose records may be null. It is the SHA-256 of the file
	// that they apply to.
	Base []byte `json:"base,omitempty"`
}

// fileAt describes the file of a table, or of its changes.
func fileAt(name string) statefile.File[fileContent] {
	return statefile.File[fileContent]{Name: name, Mode: 0o600, Version: fileVersion}
}

// Reader returns the content of a file of a home or a backup, or an error that wraps fs.ErrNotExist.
type Reader func(name string) ([]byte, error)

// ReaderOf returns the Reader of a home.
func ReaderOf(home confine.Dir) Reader {
	return func(name string) ([]byte, error) { return statefile.Read(home, name) }
}

// Read returns the records in the table's files. A missing file is an empty table. With an error, it
// returns the records that are sound.
func (d *Declaration) Read(read Reader) (Records, error) {
	f := tableFile{table: d}
	return f.read(read)
}

// Encode returns the content of the file Path for these records.
func (d *Declaration) Encode(records Records) ([]byte, error) {
	if d.Format != nil {
		return d.Format.Encode(records)
	}
	return statefile.Encode(fileAt(d.Path()), fileContent{Version: fileVersion, Records: records})
}

func (d *Declaration) decode(text []byte) (Records, error) {
	if d.Format != nil {
		return d.Format.Decode(text)
	}
	content, err := statefile.Decode(fileAt(d.Path()), text)
	return content.Records, err
}

// sift returns the records that pass Check. Its error is about the first other one, and names the
// place where the records come from. A record of a later release takes precedence.
func (d *Declaration) sift(records Records, place string) (sound Records, damage error) {
	sound = make(Records, len(records))
	for _, key := range sorted.Keys(records) {
		err := d.Check(key, records[key])
		switch {
		case err == nil:
			sound[key] = records[key]
		case errors.Is(err, statefile.ErrTooNew):
			return Records{}, fmt.Errorf("the record %.80q of %s is %w", key, place, statefile.ErrTooNew)
		case damage == nil:
			damage = fmt.Errorf("the record %.80q of %s is %w: %w", key, place, statefile.ErrDamaged, err)
		}
	}
	return sound, damage
}

// tableFile reads and writes the files of one table.
type tableFile struct {
	table   *Declaration
	home    confine.Dir
	base    []byte  // the SHA-256 of the file; nil if it is small, or its content is unknown
	size    int     // of the file
	changes Records // the content of the file of changes
}

// read is like Declaration.Read.
func (f *tableFile) read(read Reader) (Records, error) {
	f.base = nil
	text, err := read(f.table.Path())
	if errors.Is(err, fs.ErrNotExist) {
		return Records{}, nil
	}
	if err != nil {
		return Records{}, err
	}
	stored, err := f.table.decode(text)
	if err != nil {
		return Records{}, err
	}

	f.setBase(text)
	changesErr := f.readChanges(read)
	if statefile.MustKeep(changesErr) {
		return Records{}, changesErr
	}
	records := Records{}
	records.apply(stored)
	records.apply(f.changes)
	sound, err := f.table.sift(records, f.table.Path())
	return sound, cmp.Or(err, changesErr)
}

func (f *tableFile) readChanges(read Reader) error {
	if f.base == nil {
		return nil
	}
	name := f.table.ChangesPath()
	text, err := read(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	content, err := statefile.Decode(fileAt(name), text)
	if bytes.Equal(content.Base, f.base) { // otherwise the file has been rewritten since
		maps.Copy(f.changes, content.Records)
	}
	return err
}

func (f *tableFile) setBase(text []byte) {
	f.base = nil
	f.size = len(text)
	f.changes = Records{}
	if len(text) > maxChangesBytes {
		sum := sha256.Sum256(text)
		f.base = sum[:]
	}
}

// write replaces the files. An empty table has none.
func (f *tableFile) write(records Records) error {
	f.base = nil
	if len(records) == 0 {
		return f.remove()
	}
	text, err := f.table.Encode(records)
	if err != nil {
		return err
	}
	if err := statefile.Write(f.home, fileAt(f.table.Path()), text); err != nil {
		return err
	}
	_ = f.home.Remove(f.table.ChangesPath()) // if it stays, its base no longer matches
	f.setBase(text)
	return nil
}

func (f *tableFile) remove() error {
	if _, err := f.home.Lstat(f.table.Path()); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := f.home.Remove(f.table.Path()); err != nil {
		return err
	}
	_ = f.home.Remove(f.table.ChangesPath()) // nobody reads it without the table's file
	return openfile.Sync(f.home.OpenFile, path.Dir(f.table.Path()))
}

// update writes the changes of a table whose files have the given records.
func (f *tableFile) update(records, changes Records) error {
	all := Records{}
	maps.Copy(all, f.changes)
	maps.Copy(all, changes)
	if !f.canSaveSeparately(all) {
		next := maps.Clone(records)
		next.apply(changes)
		return f.write(next)
	}
	err := statefile.Save(f.home, fileAt(f.table.ChangesPath()), fileContent{fileVersion, all, f.base})
	if err == nil {
		f.changes = all
	}
	return err
}

func (f *tableFile) canSaveSeparately(changes Records) bool {
	size := 0
	for key, value := range changes {
		size += len(key) + len(value)
	}
	if !f.table.IsLarge || f.base == nil || size > max(maxChangesBytes, f.size/changesShare) {
		return false
	}
	_, err := f.home.Lstat(f.table.Path())
	return err == nil
}

// setAside renames the files, so that the next write doesn't destroy their content.
func (f *tableFile) setAside() error {
	f.base = nil
	suffix := layout.DamagedInfix + time.Now().UTC().Format("20060102-150405.000")
	for _, name := range []string{f.table.ChangesPath(), f.table.Path()} {
		err := f.home.Rename(name, name+suffix)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("set %s aside: %w", name, err)
		}
	}
	return nil
}
