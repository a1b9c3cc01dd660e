package objectstore

import (
	"bytes"
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
)

const (
	maxPutBytes = 64 << 20
	partBytes   = 32 << 20 // some servers demand parts of one size
	maxParts    = 10_000   // S3's limit
)

// Documents of a multipart upload.
type (
	uploadStarted struct {
		XMLName struct{} `xml:"InitiateMultipartUploadResult"`
		ID      string   `xml:"UploadId"`
	}
	uploadedParts struct {
		XMLName struct{}       `xml:"http://s3.amazonaws.com/doc/2006-03-01/ CompleteMultipartUpload"`
		Parts   []uploadedPart `xml:"Part"`
	}
	uploadedPart struct {
		PartNumber int
		ETag       string
	}
	uploadCompleted struct {
		XMLName struct{} `xml:"CompleteMultipartUploadResult"`
	}
)

// put stores an object with one request.
func (b *bucket) put(ctx context.Context, key string, body *io.SectionReader) error {
	_, err := b.upload(ctx, request{method: http.MethodPut, key: key, body: body, creates: true})
	return err
}

// upload sends an object or a part, and returns its ETag.
func (b *bucket) upload(ctx context.Context, r request) (string, error) {
	response, err := b.send(ctx, r)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	// A web server at a wrong endpoint, such as the store's console, may answer everything with 200.
	tag := response.Header.Get("ETag")
	if tag == "" || isWebPage(response) {
		return "", failure(Failed, "%s", notS3)
	}
	return tag, nil
}

// stream stores an object in parts, unless it is smaller than one.
func (b *bucket) stream(ctx context.Context, key string, body io.Reader) error {
	first, err := io.ReadAll(io.LimitReader(body, b.partBytes))
	if err != nil {
		return err
	}
	if int64(len(first)) < b.partBytes {
		return b.put(ctx, key, sectionOf(first))
	}

	start := request{method: http.MethodPost, key: key, query: url.Values{"uploads": {""}}}
	started, err := ask[uploadStarted](ctx, b.client, start)
	if err != nil {
		return err
	}
	if err := b.sendParts(ctx, key, started.ID, first, body); err != nil {
		b.abort(ctx, key, started.ID)
		return err
	}
	return nil
}

// sendParts uploads part and then rest, and completes the upload. It reuses part's memory.
func (b *bucket) sendParts(ctx context.Context, key, id string, part []byte, rest io.Reader) error {
	var done uploadedParts
	for number := 1; len(part) > 0; number++ {
		if number > maxParts {
			return fmt.Errorf("an object can't have more than %d GiB", maxParts*b.partBytes>>30)
		}
		query := url.Values{"uploadId": {id}, "partNumber": {strconv.Itoa(number)}}
		tag, err := b.upload(ctx, request{method: http.MethodPut, key: key, query: query, body: sectionOf(part)})
		if err != nil {
			return err
		}
		done.Parts = append(done.Parts, uploadedPart{number, tag})
		if part, err = fill(part, rest); err != nil {
			return err
		}
	}

	document, _ := xml.Marshal(done) // numbers and texts always encode
	_, err := ask[uploadCompleted](ctx, b.client, request{
		method:  http.MethodPost,
		key:     key,
		query:   url.Values{"uploadId": {id}},
		body:    sectionOf(document),
		creates: true,
	})
	return err
}

// abort discards an upload's parts. If that fails, they are left to the bucket's lifecycle rules.
func (b *bucket) abort(ctx context.Context, key, id string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTime)
	defer cancel()
	discard := request{method: http.MethodDelete, key: key, query: url.Values{"uploadId": {id}}}
	if response, err := b.send(ctx, discard); err == nil {
		response.Body.Close()
	}
}

func sectionOf(data []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
}

// fill reads until buffer is full or r ends. Unlike io.ReadFull, it doesn't confuse the end with
// an io.ErrUnexpectedEOF of r itself.
func fill(buffer []byte, r io.Reader) ([]byte, error) {
	filled := 0
	for filled < len(buffer) {
		n, err := r.Read(buffer[filled:])
		filled += n
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
	}
	return buffer[:filled], nil
}

// exactReader fails if a body is shorter than announced.
type exactReader struct {
	body io.Reader
	left int64
}

func (r *exactReader) Read(p []byte) (int, error) {
	n, err := r.body.Read(p)
	r.left -= int64(n)
	if err == io.EOF && r.left > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}
