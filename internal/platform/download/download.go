// Package download fetches a file over HTTP, with conditional requests and limits of size and time.
// Its errors name only the server, because any other part of a URL may be a secret.
package download

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"testudo/internal/platform/download/weburl"
	"testudo/internal/platform/retry"
)

const maxRedirects = 10

// Client downloads files. It is safe for concurrent use.
type Client struct {
	// Transport may be nil. The default uses the system's certificate authorities, obeys HTTPS_PROXY,
	// HTTP_PROXY and NO_PROXY, and accepts gzip.
	Transport http.RoundTripper
	MaxBytes  int64         // after decompression
	Timeout   time.Duration // for the whole download
	Accept    string        // the media type to ask for; may be empty
}

// StatusError is returned for an answer without the file.
type StatusError struct {
	Code       int
	RetryAfter time.Duration // the pause that the server asks for; 0 if it names none
}

func (e *StatusError) Error() string {
	return fmt.Sprintf("the server answers %d %s", e.Code, http.StatusText(e.Code))
}

// Version holds a server's validators of a file. The zero value makes a request unconditional.
type Version struct{ ETag, LastModified string }

// Result describes a successful download.
type Result struct {
	Version     Version
	IsUnchanged bool // the server still has the known version, and nothing was written
	// IsUnframed is set if only the end of the connection marked the end of the file. A truncated
	// file then looks complete.
	IsUnframed bool
}

// Get writes the file at a URL to w, unless it still has the known version. After an error, w may
// have received a part of the file.
func (c Client) Get(ctx context.Context, address string, known Version, w io.Writer) (Result, error) {
	server := weburl.Server(address)
	if server == "" {
		return Result{}, weburl.ErrInvalid
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	result, err := c.get(ctx, address, known, w)
	if err == nil { // after a cancellation, a truncated response can end without an error
		err = ctx.Err()
	}

	switch {
	case err == nil:
		return result, nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		err = fmt.Errorf("it took longer than %v", c.Timeout)
	case errors.Is(err, io.ErrUnexpectedEOF):
		err = errors.New("the answer is cut off")
	}
	return Result{}, fmt.Errorf("download from %s: %w", server, err)
}

func (c Client) get(ctx context.Context, address string, known Version, w io.Writer) (Result, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return Result{}, weburl.ErrInvalid
	}
	request.Header.Set("User-Agent", "testudo")
	if c.Accept != "" {
		request.Header.Set("Accept", c.Accept)
	}
	if known.ETag != "" {
		request.Header.Set("If-None-Match", known.ETag)
	}
	if known.LastModified != "" {
		request.Header.Set("If-Modified-Since", known.LastModified)
	}

	client := http.Client{Transport: c.Transport, CheckRedirect: checkRedirect}
	answer, err := client.Do(request)
	if err != nil {
		return Result{}, withoutURL(err)
	}
	defer answer.Body.Close()

	switch code := answer.StatusCode; {
	case code == http.StatusNotModified && known != Version{}:
		return Result{Version: known, IsUnchanged: true}, nil
	case code != http.StatusOK:
		return Result{}, &StatusError{code, retry.After(answer.Header)}
	}

	size, err := io.Copy(w, io.LimitReader(answer.Body, c.MaxBytes+1))
	if size > c.MaxBytes {
		return Result{}, fmt.Errorf("the file has more than %d bytes", c.MaxBytes)
	}
	hasFraming := answer.ProtoMajor != 1 || answer.ContentLength >= 0 || answer.TransferEncoding != nil
	return Result{
		Version:    Version{ETag: answer.Header.Get("ETag"), LastModified: answer.Header.Get("Last-Modified")},
		IsUnframed: !hasFraming && !answer.Uncompressed,
	}, err
}

func checkRedirect(next *http.Request, earlier []*http.Request) error {
	next.Header.Del("Referer") // it would give the first URL to another server
	switch {
	case len(earlier) > maxRedirects:
		return errors.New("the server redirects too often")
	case earlier[0].URL.Scheme == "https" && next.URL.Scheme != "https":
		return errors.New("the server redirects to an unencrypted URL")
	}
	return nil
}

// withoutURL removes the URL from an error of http.Client. It also removes quoted text, such as a
// malformed Location header, in which the server may have repeated the URL.
func withoutURL(err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err
	}
	if before, _, hasQuote := strings.Cut(err.Error(), ` "`); hasQuote {
		return errors.New(before)
	}
	return err
}
