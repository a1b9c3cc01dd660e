package operation

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"

	"testudo/internal/installation/errcode"
)

// Content types of answers.
const (
	typeJSON    = "application/json; charset=utf-8"
	typeProblem = "application/problem+json; charset=utf-8"
)

// Answer is the answer to one request. It isn't safe for concurrent use.
type Answer struct {
	Status      int
	ContentType string
	Header      http.Header // further headers; may be nil
	Code        int         // the error number of an error answer, or 0

	body    []byte
	large   func(*printer) // prints a body that is too large to keep a copy of; otherwise nil
	pretty  bool
	size    int // the length of a large body, once it is known
	release func()

	err      *errcode.Error // set if the answer is an error; Do returns it
	itemCode errcode.Code   // the error of the failed items, for the audit log
}

// Verbatim returns an answer whose header and body the caller has made.
func Verbatim(status int, header http.Header, body []byte) *Answer {
	return &Answer{Status: status, Header: header, body: body}
}

// Len returns the length of the body in bytes.
func (a *Answer) Len() int {
	if a.large == nil {
		return len(a.body)
	}
	if a.size == 0 {
		n, _ := a.WriteTo(io.Discard) // io.Discard never fails
		a.size = int(n)
	}
	return a.size
}

// WriteTo writes the body to w. It formats a large body piece by piece.
func (a *Answer) WriteTo(w io.Writer) (int64, error) {
	if a.large == nil {
		n, err := w.Write(a.body)
		return int64(n), err
	}
	p := printer{pretty: a.pretty, w: w, buf: make([]byte, 0, pieceSize+pieceSize/8)}
	a.large(&p)
	p.drain(p.buf)
	return p.written, p.err
}

// Bytes returns the body, which stays valid after Done. Prefer WriteTo, which doesn't
// copy a large body.
func (a *Answer) Bytes() []byte {
	if a.large == nil {
		return a.body
	}
	b := bytes.NewBuffer(make([]byte, 0, a.Len()))
	_, _ = a.WriteTo(b) // a bytes.Buffer never fails
	return b.Bytes()
}

// Done releases the answer's share of the node's memory limit. Call it for every answer
// that Run returns, after the body has been written. Further calls do nothing.
func (a *Answer) Done() {
	if a.release != nil {
		a.release()
		a.release = nil
	}
}

// maxKept is the size in bytes of the largest result whose formatted body is kept in
// memory. A larger result is formatted twice instead: once to measure its length, and once
// to write it.
const maxKept = 1 << 20

// jsonAnswer returns a successful JSON answer. The body callback prints its content, and
// size is the estimated length in bytes.
func jsonAnswer(pretty bool, size int, body func(*printer)) *Answer {
	a := &Answer{Status: http.StatusOK, ContentType: typeJSON, pretty: pretty}
	if size > maxKept || pretty && size > pieceSize { // indentation can multiply the size
		a.large = body
		return a
	}
	p := printer{pretty: pretty, buf: make([]byte, 0, size+size/8+256)}
	body(&p)
	a.body = p.buf
	return a
}

// textAnswer returns a successful answer that isn't JSON.
func textAnswer(mediaType, text string) *Answer {
	return &Answer{Status: http.StatusOK, ContentType: mediaType + "; charset=utf-8", body: []byte(text)}
}

// decode stores the body in v, as [Runner.Do] describes.
func (a *Answer) decode(v any) error {
	switch v := v.(type) {
	case nil:
		return nil
	case *string:
		*v = string(a.Bytes())
		return nil
	case *[]byte:
		*v = a.Bytes()
		return nil
	}
	return json.Unmarshal(a.Bytes(), v)
}
