package content

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"time"
)

// A connection carries any number of requests, one at a time. A request is one byte for
// its kind, the number of digests in two bytes, and the digests. Numbers are big-endian.
//
// A file is its size in eight bytes and its content; a missing file is only the special
// size "absent". A result is the length of an error text in two bytes, and the text; it is
// empty for success.
const (
	// askMissing asks which files the peer has. The reply is a result and, on success, one
	// byte for each digest: 1 if the file is on disk, 0 if not.
	askMissing = 'M'
	// askStore asks the peer to store files. The client then sends one file for each
	// digest, and the peer replies with a result once all files are on disk.
	askStore = 'S'
	// askFetch asks the peer for files. The peer replies with one file for each digest.
	askFetch = 'F'

	absent = math.MaxUint64
)

const (
	maxDigests = 1024 // maximum number of digests in one request
	maxText    = 1024 // maximum length of an error text, in bytes

	// progressTimeout limits the wait for the next bytes of a request or file.
	progressTimeout = 10 * time.Second
	// syncTimeout limits the wait for a result, during which the peer syncs its disk.
	syncTimeout = time.Minute
)

// link is a buffered connection on which each read and write has a deadline.
type link struct {
	conn *timedConn
	r    *bufio.Reader
	w    *bufio.Writer // keeps its first error, which Flush returns
}

func newLink(conn net.Conn) *link {
	timed := &timedConn{Conn: conn, readTimeout: progressTimeout}
	return &link{conn: timed, r: bufio.NewReader(timed), w: bufio.NewWriter(timed)}
}

type timedConn struct {
	net.Conn
	readTimeout time.Duration
}

func (c *timedConn) Read(p []byte) (int, error) {
	if err := c.SetReadDeadline(time.Now().Add(c.readTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

func (c *timedConn) Write(p []byte) (int, error) {
	if err := c.SetWriteDeadline(time.Now().Add(progressTimeout)); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

// await waits up to timeout for the next byte.
func (l *link) await(timeout time.Duration) error {
	l.conn.readTimeout = timeout
	_, err := l.r.Peek(1)
	l.conn.readTimeout = progressTimeout
	return err
}

// write buffers b. If the write fails, the next Flush returns the error.
func (l *link) write(b []byte) { _, _ = l.w.Write(b) }

func (l *link) read(n int) ([]byte, error) {
	b := make([]byte, n)
	_, err := io.ReadFull(l.r, b)
	return b, err
}

func (l *link) writeRequest(kind byte, digests []Digest) {
	l.write(binary.BigEndian.AppendUint16([]byte{kind}, uint16(len(digests))))
	for i := range digests {
		l.write(digests[i][:])
	}
}

func (l *link) readRequest() (kind byte, digests []Digest, err error) {
	header, err := l.read(3)
	if err != nil {
		return 0, nil, err
	}
	count := binary.BigEndian.Uint16(header[1:])
	if count == 0 || count > maxDigests {
		return 0, nil, fmt.Errorf("a request names %d files; the limit is %d", count, maxDigests)
	}
	digests = make([]Digest, count)
	for i := range digests {
		if _, err := io.ReadFull(l.r, digests[i][:]); err != nil {
			return 0, nil, err
		}
	}
	return header[0], digests, nil
}

func (l *link) writeResult(result error) {
	var text string
	if result != nil {
		text = result.Error()
		text = text[:min(len(text), maxText)]
	}
	l.write(append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...))
}

// readResult flushes the write buffer and returns the peer's result.
func (l *link) readResult() error {
	if err := l.w.Flush(); err != nil {
		return err
	}
	if err := l.await(syncTimeout); err != nil {
		return err
	}
	header, err := l.read(2)
	if err != nil {
		return err
	}
	length := int(binary.BigEndian.Uint16(header))
	if length == 0 {
		return nil
	}
	text, err := l.read(min(length, maxText))
	if err != nil {
		return err
	}
	return fmt.Errorf("the other node reports: %s", text)
}

// writeFile sends a file, or marks it as absent if the store can't open it.
func (s *Store) writeFile(l *link, digest Digest) error {
	r, err := s.open(digest)
	if err != nil {
		l.write(binary.BigEndian.AppendUint64(nil, absent))
		return l.w.Flush()
	}
	l.write(binary.BigEndian.AppendUint64(nil, uint64(r.left)))
	// Hiding the writer's ReadFrom makes Copy use its larger buffer.
	_, err = io.Copy(struct{ io.Writer }{l.w}, r)
	return errors.Join(err, r.Close())
}

// readFiles receives a file for each digest, and syncs the files that it could store.
// result is the first error in storing a file. err is a failure of the connection.
func (s *Store) readFiles(l *link, digests []Digest) (result, err error) {
	stored := make([]Digest, 0, len(digests))
	for _, digest := range digests {
		failure, err := s.readFile(l, digest)
		if err != nil {
			return nil, err
		}
		if failure == nil {
			stored = append(stored, digest)
		} else if result == nil {
			result = failure
		}
	}
	if len(stored) > 0 {
		if failure := s.Sync(stored...); failure != nil {
			result = failure
		}
	}
	return result, nil
}

// readFile receives and stores one file for readFiles. It doesn't sync the file to disk.
func (s *Store) readFile(l *link, digest Digest) (result, err error) {
	header, err := l.read(8)
	if err != nil {
		return nil, err
	}
	size := binary.BigEndian.Uint64(header)
	if size == absent {
		return fmt.Errorf("the sender lacks %s: %w", digest, ErrMissing), nil
	}
	if size > uint64(s.opts.MaxSize) {
		return nil, s.tooLarge()
	}
	body := &bodyReader{r: l.r, left: int64(size)}
	result = s.Put(digest, body)
	// Skip the bytes that Put didn't read, so that the sender can go on to read the result.
	_, err = io.Copy(io.Discard, body)
	return result, err
}

// bodyReader reads a given number of bytes, and keeps its first error.
type bodyReader struct {
	r    io.Reader
	left int64
	err  error
}

func (b *bodyReader) Read(p []byte) (n int, err error) {
	if b.left == 0 {
		return 0, io.EOF
	}
	if b.err == nil {
		n, b.err = b.r.Read(p[:min(int64(len(p)), b.left)])
		b.left -= int64(n)
		if errors.Is(b.err, io.EOF) {
			b.err = io.ErrUnexpectedEOF
		}
	}
	return n, b.err
}
