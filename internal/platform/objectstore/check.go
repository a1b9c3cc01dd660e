package objectstore

import (
	"context"
	"errors"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/objectstore/storeconfig"
)

// CheckFiles returns an error if the keys or the CA file of an S3 store are unusable. It touches
// neither the network nor a share.
func CheckFiles(c Config) error {
	at, err := storeconfig.Parse(c.URL)
	if err != nil || at.IsDirectory() {
		return err
	}
	if _, err := AccessKey(c); err != nil {
		return err
	}
	_, err = trustOf(c)
	return err
}

// Probe returns the error that adding an object would have, as far as that shows without adding
// one. It can't tell whether the keys have the right.
func Probe(ctx context.Context, s Store, name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	_, _, err := ReadRange(ctx, s, name, Range{Length: 1})
	switch {
	case err == nil:
		return failure(Failed, "%s: %w", name, ErrExists)
	case !errors.Is(err, ErrNotFound) && CauseOf(err) != Denied:
		return errors.Unwrap(err) // the operator hasn't asked for a read
	}
	if d, ok := s.(*directory); ok {
		return d.newSequence().run(ctx, func() error { return unix.Access(d.root, unix.W_OK|unix.X_OK) })
	}
	return nil
}
