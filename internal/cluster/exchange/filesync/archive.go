package filesync

import (
	"archive/tar"
	"bufio"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"slices"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

const (
	// Archives have one of two name prefixes and are rotated separately, so that
	// routine archives never push out the archive of a large loss.
	seriesLost, seriesReplaced = "files-lost-", "files-replaced-"
	// maxArchives is how many archives are kept per name prefix. maxArchived limits the
	// bytes of file content in one archive.
	maxArchives, maxArchived = 5, 128 << 20
)

// filesThatFit returns client.keys and the smallest other files up to a total of limit
// bytes. It also returns the number of files left out.
func filesThatFit(m *manifest.Manifest, limit int64) (files []manifest.Entry, leftOut int) {
	for _, e := range slices.SortedStableFunc(slices.Values(m.Entries()), func(a, b manifest.Entry) int { return cmp.Compare(a.Size, b.Size) }) {
		if e.Path != layout.Keys {
			limit -= e.Size
		}
		if e.Path == layout.Keys || limit >= 0 {
			files = append(files, e)
		}
	}
	return files, m.Len() - len(files)
}

// saveArchive writes files to a new tar archive, syncs it to disk, and returns its path
// relative to home. series is the prefix of the archive's name. The oldest archives
// with that prefix are deleted.
func saveArchive(home confine.Dir, tree Tree, series string, files []manifest.Entry) (string, error) {
	if err := home.MkdirAll(layout.DatabaseBackupDir, 0o750); err != nil {
		return "", err
	}
	leftovers, _ := fs.Glob(home.FS(), layout.DatabaseBackupDir+"/."+series+"*") // temporary files left by a crash
	older, _ := fs.Glob(home.FS(), layout.DatabaseBackupDir+"/"+series+"*.tar")
	name := layout.DatabaseBackupDir + "/" + series + time.Now().UTC().Format("20060102T150405.000Z") + ".tar"
	r, w := io.Pipe()
	defer r.Close() // ends the goroutine
	go func() { w.CloseWithError(writeTar(w, tree, files)) }()
	_, err := atomicfile.WriteFrom(home, name, r, atomicfile.Options{Mode: 0o640, Sync: true})
	if err != nil {
		return "", err
	}
	for _, old := range slices.Concat(leftovers, older[:max(0, len(older)+1-maxArchives)]) {
		_ = home.Remove(old) // on failure, the next call tries again
	}
	return name, nil
}

func writeTar(w io.Writer, tree Tree, files []manifest.Entry) error {
	buffer := bufio.NewWriterSize(w, 64<<10)
	archive := tar.NewWriter(buffer)
	for _, e := range files {
		if err := addToTar(archive, tree, e.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := archive.Close(); err != nil {
		return err
	}
	return buffer.Flush()
}

// addToTar adds the current content of a file, which may have grown since the scan.
func addToTar(archive *tar.Writer, tree Tree, path string) error {
	f, err := tree.OpenFile(path)
	if err != nil {
		return err
	}
	defer f.Close()
	content, err := io.ReadAll(f)
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: path, Mode: 0o640, Size: int64(len(content)), ModTime: time.Now().Truncate(time.Second)}); err != nil {
		return err
	}
	_, err = archive.Write(content)
	return err
}
