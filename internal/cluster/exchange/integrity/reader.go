package integrity

import (
	"context"
	"sync"
	"time"

	"testudo/internal/files/manifest"
)

// Reader gives other packages the manifest of a node's files.
type Reader struct {
	tree Tree

	mu   sync.Mutex // held during a scan
	last lastScan
}

// NewReader returns a Reader for the tree.
func NewReader(tree Tree) *Reader { return &Reader{tree: tree} }

// Manifest returns the current manifest. It reuses the previous scan if the file
// watcher covers all files and has seen no change.
func (r *Reader) Manifest(ctx context.Context) (*manifest.Manifest, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.last.isCurrent(r.tree, 0) {
		began := time.Now()
		scan, err := r.tree.Scan(ctx)
		if err != nil {
			return nil, err
		}
		r.last = lastScan{scan, began}
	}
	return r.last.scan.Manifest, nil
}
