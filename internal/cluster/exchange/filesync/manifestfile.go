package filesync

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

const (
	changesSuffix = ".changes"
	// changesHeader begins a file of changes. The fingerprint of the manifest that they apply to
	// follows, then a line feed and the changes as a manifest.Difference.
	changesHeader = "testudo changes 1 "
	// A manifest of at least largeManifest entries is rewritten only after maxSavedChanges changes.
	largeManifest, maxSavedChanges = 1024, 128
)

// manifestFile keeps a manifest on disk, in the format of files_metadata.json. The latest changes
// of a large manifest are in a second file. Neither file is fsynced.
type manifestFile struct {
	home confine.Dir
	name string

	saved   *manifest.Manifest // the content of both files together; nil if unknown
	base    manifest.Digest    // the fingerprint of the first file
	changes manifest.Edits     // the content of the second file
}

// load returns the saved manifest, or nil and an error such as fs.ErrNotExist. If only the changes
// are damaged, it returns the manifest without them, and an error too.
func (f *manifestFile) load() (*manifest.Manifest, error) {
	file, err := f.home.Open(f.name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	m, err := manifest.Read(file, manifest.Limits{})
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: f.name, Err: err}
	}
	f.base = m.Fingerprint()
	d, err := f.readChanges()
	if err != nil {
		return m, fmt.Errorf("read %s: %w", f.name+changesSuffix, err) // the next save replaces both files
	}
	f.changes = d.Edits()
	f.saved = m.With(f.changes)
	return f.saved, nil
}

// readChanges returns the content of the second file. It ignores the changes of another manifest,
// which a crash during writeAll leaves behind.
func (f *manifestFile) readChanges() (d manifest.Difference, err error) {
	text, err := f.home.ReadFile(f.name + changesSuffix)
	header, text, complete := bytes.Cut(text, []byte("\n"))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return d, nil
	case err != nil:
		return d, err
	case !complete || !bytes.HasPrefix(header, []byte(changesHeader)):
		return d, errors.New("its first line is damaged")
	case string(header) != f.header():
		return d, nil
	}
	return manifest.ReadDifference(bytes.NewReader(text), manifest.Limits{})
}

func (f *manifestFile) header() string { return changesHeader + f.base.String() }

// save stores m, unless the files have it already. nil deletes them.
func (f *manifestFile) save(m *manifest.Manifest) (err error) {
	saved := f.saved
	f.saved = nil
	if m == nil {
		return errors.Join(f.home.RemoveAll(f.name), f.home.RemoveAll(f.name+changesSuffix))
	}
	if _, missing := f.home.Stat(f.name); saved == nil || missing != nil {
		err = f.writeAll(m)
	} else if d := manifest.Compare(m, saved); !d.Empty() && (m.Len() < largeManifest || len(f.changes)+d.Len() > maxSavedChanges) {
		err = f.writeAll(m)
	} else if !d.Empty() {
		maps.Copy(f.changes, d.Edits())
		err = f.writeChanges()
	}
	if err == nil {
		f.saved = m
	}
	return err
}

// fold moves the changes into the first file, which is the only one that Testudo 0.2 reads.
func (f *manifestFile) fold() error {
	if f.saved == nil || len(f.changes) == 0 {
		return nil
	}
	return f.writeAll(f.saved)
}

func (f *manifestFile) writeAll(m *manifest.Manifest) error {
	var buf bytes.Buffer
	_ = m.WriteJSON(&buf) // writing to memory can't fail
	if err := f.write(f.name, &buf); err != nil {
		return err
	}
	f.base, f.changes = m.Fingerprint(), manifest.Edits{}
	return f.home.RemoveAll(f.name + changesSuffix)
}

func (f *manifestFile) writeChanges() error {
	var d manifest.Difference
	for path, e := range f.changes {
		if e == nil {
			d.Extra = append(d.Extra, manifest.Entry{Path: path})
		} else {
			d.Shared = append(d.Shared, *e)
		}
	}
	buf := bytes.NewBufferString(f.header() + "\n")
	_ = d.WriteJSON(buf) // writing to memory can't fail
	return f.write(f.name+changesSuffix, buf)
}

func (f *manifestFile) write(name string, content *bytes.Buffer) error {
	return atomicfile.Write(f.home, name, content.Bytes(), atomicfile.Options{Mode: 0o640})
}
