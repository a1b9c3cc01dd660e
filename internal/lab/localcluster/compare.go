package localcluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/lab/poll"
)

// ErrDiffers is returned by WaitEqual if a node's files still differ when ctx ends.
var ErrDiffers = errors.New("differs from the master")

// compareInterval is the time between two comparisons, each of which reads all files.
const compareInterval = 100 * time.Millisecond

// WaitEqual waits until every node has the same synchronised files as the master, including
// client.keys. It returns the number of files.
func (c *Cluster) WaitEqual(ctx context.Context) (files int, err error) {
	_ = poll.UntilTrue(ctx, compareInterval, func() bool { // on a timeout, err still says which node differs
		files, err = c.compareFiles(context.WithoutCancel(ctx))
		return !errors.Is(err, ErrDiffers)
	})
	return files, err
}

func (c *Cluster) compareFiles(ctx context.Context) (files int, err error) {
	master, err := c.Master().scanFiles(ctx)
	if err != nil {
		return 0, err
	}
	for _, n := range c.Workers() {
		worker, err := n.scanFiles(ctx)
		if err != nil {
			return 0, err
		}
		if d := manifest.Compare(master, worker); !d.Empty() {
			return 0, fmt.Errorf("%s %w: %d files missing, %d different, %d extra",
				n.Name, ErrDiffers, len(d.Missing), len(d.Shared), len(d.Extra))
		}
	}
	return master.Len(), nil
}

func (n *Node) scanFiles(ctx context.Context) (*manifest.Manifest, error) {
	tree, err := filetree.Open(n.Home, filetree.Options{Items: manifest.DefaultItems()})
	if err != nil {
		return nil, fmt.Errorf("read the files of %s: %w", n.Name, err)
	}
	defer tree.Close()
	scan, err := tree.Scan(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the files of %s: %w", n.Name, err)
	}
	return scan.Manifest, nil
}
