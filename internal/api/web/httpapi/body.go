package httpapi

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"testudo/internal/api/web/operation"
	"testudo/internal/platform/admit"
)

const (
	// largestBody is the hard limit on a body, regardless of max_upload_size.
	largestBody = 256 << 20
	// smallBody is the number of bytes read from a body of unknown length before the server
	// reserves memory for the maximum body size.
	smallBody = 64 << 10
	// largestForm limits the body of a request to the web UI, which is read before the
	// sender is authenticated. The web UI bounds the number of its editors' larger forms itself.
	largestForm = 64 << 10
)

var errNoMemory = errors.New("too many bytes of bodies in memory")

// pacedBody is a request body that must keep arriving; see Limits.MinRate.
type pacedBody struct {
	io.ReadCloser
	control *http.ResponseController
	limits  *Limits
	start   time.Time // time of the first read
	read    int64
	err     error // the result of the last read; io.EOF if the body is complete
}

func newPacedBody(c *call, limits *Limits) *pacedBody {
	b := &pacedBody{ReadCloser: c.r.Body, control: c.w.control, limits: limits}
	if c.r.ProtoMajor == 1 {
		b.setDeadline(c.start.Add(limits.StallTime)) // set it now, because net/http drains an unread body without calling our Read
	}
	return b
}

func (b *pacedBody) Read(p []byte) (n int, err error) {
	if b.err != nil {
		return 0, b.err
	}
	if b.start.IsZero() {
		b.start = time.Now()
	}
	b.setDeadline(b.limits.deadline(b.start, b.read))
	n, b.err = b.ReadCloser.Read(p)
	b.read += int64(n)
	if b.complete() {
		b.setDeadline(time.Time{}) // clear the deadline, or net/http would cancel a long-running request
	}
	return n, b.err
}

func (b *pacedBody) complete() bool { return errors.Is(b.err, io.EOF) }

func (b *pacedBody) setDeadline(t time.Time) {
	_ = b.control.SetReadDeadline(t) // fails only on a closed connection, which the next read reports
}

// maxBody returns the size of the largest accepted body.
func (s *Server) maxBody() int64 {
	if size := s.cfg.Settings.MaxUploadSize; size > 0 {
		return min(size, largestBody)
	}
	return largestBody
}

func (s *Server) tooLarge(size int64) *operation.Answer {
	return operation.Refusal(http.StatusRequestEntityTooLarge,
		fmt.Sprintf("Maximum request body size %d exceeded, actual body size %d", s.maxBody(), size))
}

// readBody sets c.body, or returns a refusal. The client must be authenticated first, so
// that anonymous clients can't use up memory.
func (s *Server) readBody(c *call) *operation.Answer {
	if c.source == nil {
		return nil
	}
	body, err := s.receive(c)
	switch {
	case errors.Is(err, errNoMemory):
		refusal := operation.Refusal(http.StatusTooManyRequests, "Too many large request bodies are being received; try again")
		refusal.Header = http.Header{"Retry-After": {"1"}}
		return s.audited(c, refusal)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return operation.Refusal(http.StatusRequestTimeout, "The request body arrived too slowly")
	case err != nil:
		return operation.Refusal(http.StatusBadRequest, "The request body is incomplete")
	case int64(len(body)) > s.maxBody():
		return s.audited(c, s.tooLarge(int64(len(body))))
	}
	c.body = body
	return nil
}

// receive reads the request body. It reads at most one byte more than the maximum body
// size.
func (s *Server) receive(c *call) ([]byte, error) {
	first := c.r.ContentLength
	if first < 0 {
		first = min(smallBody, s.maxBody())
	}
	var body []byte
	for _, size := range []int64{first, s.maxBody()} {
		if err := s.reserve(c, size); err != nil {
			return nil, err
		}
		body = append(make([]byte, 0, size+1), body...)
		for len(body) < cap(body) {
			n, err := c.source.Read(body[len(body):cap(body)])
			body = body[:len(body)+n]
			if c.source.complete() {
				return body, nil
			} else if err != nil {
				return nil, err
			}
		}
	}
	return body, nil
}

// reserve reserves size bytes for the request's body, replacing any earlier reservation.
func (s *Server) reserve(c *call, size int64) (err error) {
	if c.free != nil {
		c.free()
	}
	budget := max(s.cfg.Limits.BodyBytes, 2*s.maxBody())
	c.free, err = s.bodies.Take(c.who.User, size, func(own, total admit.Usage) error {
		if own.Bytes+size > budget/2 || total.Bytes+size > budget {
			return errNoMemory
		}
		return nil
	})
	return err
}

// discardBody reads what is left of a refused body. Many clients read the answer only
// after they have sent everything, and would otherwise see a reset connection.
func (s *Server) discardBody(c *call) {
	_, _ = io.CopyN(io.Discard, c.source, max(2*s.maxBody(), 32<<20)) // the connection is closed in any case
}
