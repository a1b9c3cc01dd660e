package content

import (
	"context"
	"errors"
	"net"
	"slices"
)

// Send copies files to the store at the other end of conn, skipping those that it already
// has. It returns once the remote store has all the files on disk. It returns ErrMissing if
// a file is in neither store.
//
// Send and Fetch need exclusive use of conn. They close it if they fail or ctx ends. After
// a successful call, conn can be reused within a minute.
func (s *Store) Send(ctx context.Context, conn net.Conn, digests []Digest) error {
	return inBatches(ctx, conn, digests, func(l *link, batch []Digest) error {
		lacking, err := l.missing(batch)
		if err != nil || len(lacking) == 0 {
			return err
		}
		for _, digest := range lacking {
			if !s.Has(digest) {
				return s.missing(digest)
			}
		}
		l.writeRequest(askStore, lacking)
		for _, digest := range lacking {
			if err := s.writeFile(l, digest); err != nil {
				return err
			}
		}
		return l.readResult()
	})
}

// Fetch copies the files that this store lacks, and returns once it has all of them on
// disk. If the other store lacks some too, Fetch copies the rest and returns ErrMissing.
func (s *Store) Fetch(ctx context.Context, conn net.Conn, digests []Digest) error {
	var notFound error
	err := inBatches(ctx, conn, digests, func(l *link, batch []Digest) error {
		lacking, err := s.lacking(batch)
		if err != nil || len(lacking) == 0 {
			return err
		}
		l.writeRequest(askFetch, lacking)
		if err := l.w.Flush(); err != nil {
			return err
		}
		result, err := s.readFiles(l, lacking)
		if errors.Is(result, ErrMissing) {
			notFound, result = result, nil
		}
		return errors.Join(result, err)
	})
	if err == nil && notFound != nil {
		_ = conn.Close() // Fetch promises to close conn on any failure
		return notFound
	}
	return err
}

// lacking returns the digests of the files that the store doesn't have. It syncs the files
// that it has to disk.
func (s *Store) lacking(digests []Digest) ([]Digest, error) {
	var present, lacking []Digest
	for _, digest := range digests {
		if s.Has(digest) {
			present = append(present, digest)
		} else {
			lacking = append(lacking, digest)
		}
	}
	if len(present) == 0 {
		return lacking, nil
	}
	return lacking, s.Sync(present...)
}

// inBatches removes duplicate digests, splits the rest into batches that fit into one
// request, and calls f for each batch.
func inBatches(ctx context.Context, conn net.Conn, digests []Digest, f func(*link, []Digest) error) error {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	seen := make(map[Digest]bool, len(digests))
	distinct := slices.DeleteFunc(slices.Clone(digests), func(digest Digest) bool {
		repeated := seen[digest]
		seen[digest] = true
		return repeated
	})
	l := newLink(conn)
	for batch := range slices.Chunk(distinct, maxDigests) {
		if err := f(l, batch); err != nil {
			_ = conn.Close() // report err, not a failure to close
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return err
		}
	}
	return nil
}

// missing asks which of the files the peer lacks.
func (l *link) missing(digests []Digest) ([]Digest, error) {
	l.writeRequest(askMissing, digests)
	if err := l.readResult(); err != nil {
		return nil, err
	}
	present, err := l.read(len(digests))
	if err != nil {
		return nil, err
	}
	var missing []Digest
	for i, digest := range digests {
		if present[i] != 1 {
			missing = append(missing, digest)
		}
	}
	return missing, nil
}
