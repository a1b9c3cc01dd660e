package objectstore

import (
	"context"
	"errors"
	"io"
	"os"
	"path"
	"syscall"
)

// A process that starts while a share is unmounted sees an ordinary, empty directory. These functions
// help to notice that. They do nothing for an S3 store.

// keepFile is hidden, so it stays when a script moves all objects away.
const keepFile = ".testudo-keep"

// ExpectFiles makes the calls of s fail with Unmounted while its directory is empty. It is for a caller
// that has added objects there before.
func ExpectFiles(s Store) {
	if d, ok := s.(*directory); ok {
		d.expectsFiles.Store(true)
	}
}

// KeepNonEmpty adds a hidden file, so that ExpectFiles accepts the directory without any object.
func KeepNonEmpty(ctx context.Context, s Store) error {
	d, ok := s.(*directory)
	if !ok {
		return nil
	}
	return d.newSequence().run(ctx, func() error {
		if err := d.checkMounted(); err != nil {
			return err
		}
		f, err := d.create(path.Join(d.root, keepFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, d.mode)
		if errors.Is(err, os.ErrExist) {
			return nil
		}
		if err != nil {
			return err
		}
		return f.Close()
	})
}

// IsOnDiskOf reports whether s is known to be on the same file system as dir.
func IsOnDiskOf(ctx context.Context, s Store, dir string) bool {
	d, ok := s.(*directory)
	if !ok {
		return false
	}
	var own, other syscall.Stat_t
	err := d.newSequence().run(ctx, func() error {
		return errors.Join(syscall.Stat(d.root, &own), syscall.Stat(dir, &other))
	})
	return err == nil && own.Dev == other.Dev
}

// isEmptyDir returns false for a directory that can't be listed.
func isEmptyDir(dir string) bool {
	f, err := os.Open(dir)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = f.Readdirnames(1)
	return errors.Is(err, io.EOF)
}
