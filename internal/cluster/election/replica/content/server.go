package content

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"
)

const (
	// maxConnections limits the connections that Serve serves at once. Others wait.
	maxConnections = 32
	// idleTimeout limits the wait for a connection's next request.
	idleTimeout = 2 * time.Minute
)

// Serve handles the Send and Fetch requests of other nodes. The listener must authenticate
// its connections. Serve returns nil when ctx ends, or the listener's error. It closes the
// listener and all connections before it returns.
func (s *Store) Serve(ctx context.Context, listener net.Listener) error {
	var handlers sync.WaitGroup
	defer handlers.Wait()
	serving, cancel := context.WithCancel(ctx)
	defer cancel()
	handlers.Go(func() {
		<-serving.Done()
		_ = listener.Close() // ends Accept
	})
	slots := make(chan struct{}, maxConnections)
	for {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return nil
		}
		conn, err := listener.Accept()
		if err != nil {
			select {
			case <-ctx.Done():
				return nil
			default:
				return fmt.Errorf("accept a connection for contents: %w", err)
			}
		}
		handlers.Go(func() {
			defer func() { <-slots }()
			s.serveConn(serving, conn)
		})
	}
}

// serveConn answers requests until the connection fails. The client reports failures.
func (s *Store) serveConn(ctx context.Context, conn net.Conn) {
	closeConn := func() { _ = conn.Close() }
	defer closeConn()
	defer context.AfterFunc(ctx, closeConn)()
	l := newLink(conn)
	for {
		if l.await(idleTimeout) != nil || s.answer(l) != nil || l.w.Flush() != nil {
			return
		}
	}
}

// answer reads one request and buffers its answer.
func (s *Store) answer(l *link) error {
	kind, digests, err := l.readRequest()
	if err != nil {
		return err
	}
	switch kind {
	case askMissing:
		s.answerMissing(l, digests)
	case askStore:
		result, err := s.readFiles(l, digests)
		if err != nil {
			return err
		}
		l.writeResult(result)
	case askFetch:
		for _, digest := range digests {
			if err := s.writeFile(l, digest); err != nil {
				return err
			}
		}
	default:
		return fmt.Errorf("unknown request %q", kind)
	}
	return nil
}

func (s *Store) answerMissing(l *link, digests []Digest) {
	lacking, err := s.lacking(digests)
	l.writeResult(err)
	if err != nil {
		return
	}
	present := make([]byte, len(digests))
	for i, digest := range digests {
		if len(lacking) > 0 && lacking[0] == digest {
			lacking = lacking[1:]
		} else {
			present[i] = 1
		}
	}
	l.write(present)
}
