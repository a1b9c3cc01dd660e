package filestate

import "context"

// WithNodeLimit sets the maximum number of nodes.
func WithNodeLimit(n int) Option { return func(s *Store) { s.limit = n } }

// Query returns the rows of Walk.
func Query(ctx context.Context, path string, f Filter) ([]Row, error) {
	var rows []Row
	err := Walk(ctx, path, f, func(r Row) error {
		rows = append(rows, r)
		return nil
	})
	return rows, err
}
