package alertbucket

import (
	"bytes"
	"context"
	"errors"

	"testudo/internal/platform/objectstore"
)

// leftMark returns the name of the empty object with which an ephemeral worker says that it has
// finished. key is the fingerprint of the worker's identity, which the worker never uses again.
func leftMark(node, key string) string { return Folder{Node: node}.Below("marks/left/" + key + ".gz") }

// MarkLeft records that an ephemeral worker has analysed, uploaded and delivered everything.
func MarkLeft(ctx context.Context, store objectstore.Store, node, key string) error {
	content := Empty()
	err := store.Add(ctx, leftMark(node, key), bytes.NewReader(content), int64(len(content)))
	if errors.Is(err, objectstore.ErrExists) {
		return nil
	}
	return err
}

// HasLeft reports whether the bucket has the mark that MarkLeft writes.
func (b *Bucket) HasLeft(ctx context.Context, node, key string) (bool, error) {
	_, _, err := b.read(ctx, leftMark(node, key), objectstore.Range{Length: 1})
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	if err != nil && objectstore.CauseOf(err) != objectstore.Archived {
		return false, err
	}
	return true, nil
}
