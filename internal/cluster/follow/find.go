package follow

import (
	"context"

	"testudo/internal/cluster/member"
)

// Find implements member.Finder.
func (w *Worker) Find(_ context.Context, configured string) (member.Route, error) {
	return member.Route{Address: configured}, nil
}

// Watch implements member.Finder.
func (w *Worker) Watch(ctx context.Context, _ member.Route, _ func(member.Route)) error {
	<-ctx.Done()
	return nil
}
