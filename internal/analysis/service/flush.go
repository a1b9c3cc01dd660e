package service

import "context"

// Flush waits until all messages submitted so far have been analysed, and their alerts are
// in the files. It returns an error only if ctx ends or the service stops.
func (s *Service) Flush(ctx context.Context) error {
	for _, w := range s.workers {
		if err := w.inbox.flush(ctx); err != nil {
			return err
		}
	}
	return s.output.Journal().Flush(ctx)
}

// flush returns when the worker has analysed the messages that it has received so far.
func (in *inbox) flush(ctx context.Context) error {
	flushed := make(chan struct{})
	in.mu.Lock()
	if in.closed {
		in.mu.Unlock()
		return ErrStopped
	}
	in.filling.flushed = append(in.filling.flushed, flushed)
	in.mu.Unlock()
	in.wake()
	select {
	case <-flushed:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
