package integrity

import (
	"context"

	"testudo/internal/files/manifest"
)

// Reader gives other packages the manifest of a node's files.
type Reader struct{ tree Tree }

// NewReader returns a Reader for the tree.
func NewReader(tree Tree) *Reader { return &Reader{tree: tree} }

// Manifest scans the tree and returns its manifest.
func (r *Reader) Manifest(ctx context.Context) (*manifest.Manifest, error) {
	scan, err := r.tree.Scan(ctx)
	if err != nil {
		return nil, err
	}
	return scan.Manifest, nil
}
