package mocks3

import (
	"bytes"
	"cmp"
	"crypto/md5" //nolint:gosec // S3's checksum
	"crypto/rand"
	"encoding/base64"
	"encoding/xml"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

type answer struct {
	status    int
	header    http.Header
	body      []byte
	isDropped bool
}

func (a answer) write(w http.ResponseWriter) {
	maps.Copy(w.Header(), a.header)
	w.Header().Set("Content-Length", strconv.Itoa(len(a.body)))
	w.WriteHeader(a.status)
	_, _ = w.Write(a.body) // the client may have left
}

func document[T any](status int, root string, content T) answer {
	var text bytes.Buffer
	_ = xml.NewEncoder(&text).EncodeElement(content, xml.StartElement{Name: xml.Name{Local: root}}) // all our types encode
	return answer{status: status, body: text.Bytes()}
}

func refusal(status int, code string) answer {
	return document(status, "Error", struct{ Code string }{code})
}

// answer carries out a request. The caller holds the lock.
func (s *Server) answer(r *http.Request, body []byte) answer {
	bucket, key, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	query := r.URL.Query()
	if refused, ok := s.authorise(r, cmp.Or(key, query.Get("prefix"))); !ok {
		return refused
	}
	isConditional := r.Header.Get("If-None-Match") == "*"
	switch {
	case s.faults.Throttle:
		return refusal(http.StatusServiceUnavailable, "SlowDown")
	case bucket != Bucket:
		return refusal(http.StatusNotFound, "NoSuchBucket")
	case r.Method == http.MethodGet && query.Get("list-type") == "2":
		s.counts.Lists++
		return s.list(query)
	case key == "", isConditional && s.faults.NoConditions:
		return refusal(http.StatusNotImplemented, "NotImplemented")
	case r.Method == http.MethodGet:
		s.counts.Reads++
		return s.read(key, r.Header.Get("Range"))
	case r.Method == http.MethodPut && r.Header.Get("Content-MD5") != checksum(body): // as with object lock, it can't be left out
		return refusal(http.StatusBadRequest, "InvalidDigest")
	}
	s.counts.Writes++
	a := s.write(r.Method, key, query, body, isConditional)
	a.header = http.Header{"Etag": {strconv.Quote(r.Header.Get("Content-MD5"))}}
	a.isDropped = s.faults.DropAnswers > 0 && s.counts.Writes%int64(s.faults.DropAnswers) == 0
	return a
}

func checksum(data []byte) string {
	sum := md5.Sum(data) //nolint:gosec // see the import
	return base64.StdEncoding.EncodeToString(sum[:])
}

func (s *Server) write(method, key string, query url.Values, body []byte, isConditional bool) answer {
	id := query.Get("uploadId")
	switch {
	case method == http.MethodPut && id == "":
		return s.add(key, body, isConditional)
	case method == http.MethodPost && query.Has("uploads"):
		id = rand.Text()
		s.uploads[id] = map[int][]byte{}
		return document(http.StatusOK, "InitiateMultipartUploadResult", struct {
			ID string `xml:"UploadId"`
		}{id})
	case s.uploads[id] == nil:
		return refusal(http.StatusNotFound, "NoSuchUpload")
	case method == http.MethodPut:
		number, _ := strconv.Atoi(query.Get("partNumber")) // complete refuses a wrong one
		s.uploads[id][number] = body
		return answer{status: http.StatusOK}
	case method == http.MethodDelete:
		delete(s.uploads, id)
		return answer{status: http.StatusNoContent}
	}
	return s.complete(key, id, body, isConditional)
}

func (s *Server) complete(key, id string, body []byte, isConditional bool) answer {
	var list struct {
		Part []struct {
			PartNumber int
			ETag       string
		}
	}
	if xml.Unmarshal(body, &list) != nil {
		return refusal(http.StatusBadRequest, "MalformedXML")
	}
	var whole []byte
	for _, part := range list.Part {
		data := s.uploads[id][part.PartNumber]
		if part.ETag != strconv.Quote(checksum(data)) {
			return refusal(http.StatusBadRequest, "InvalidPart")
		}
		whole = append(whole, data...)
	}
	if a := s.add(key, whole, isConditional); a.status != http.StatusOK {
		return a
	}
	delete(s.uploads, id)
	return document(http.StatusOK, "CompleteMultipartUploadResult", struct{ Key string }{key})
}

func (s *Server) add(key string, data []byte, isConditional bool) answer {
	old, exists := s.objects[key]
	if exists && (!isConditional || !bytes.Equal(old.data, data)) {
		s.rewritten = append(s.rewritten, key)
	}
	if exists && isConditional {
		return refusal(http.StatusPreconditionFailed, "PreconditionFailed")
	}
	s.store(key, data)
	return answer{status: http.StatusOK}
}

func (s *Server) store(key string, data []byte) {
	if i, found := slices.BinarySearch(s.keys, key); !found {
		s.keys = slices.Insert(s.keys, i, key)
	}
	s.objects[key] = object{data: data, modified: s.now()}
}

func (s *Server) read(key, span string) answer {
	o, exists := s.objects[key]
	switch {
	case !exists:
		return refusal(http.StatusNotFound, "NoSuchKey")
	case o.isArchived:
		return refusal(http.StatusForbidden, "InvalidObjectState")
	case span == "":
		return answer{status: http.StatusOK, body: o.data}
	}
	size := len(o.data)
	first := 0
	last := size
	_, _ = fmt.Sscanf(span, "bytes=%d-%d", &first, &last) // the second number is optional
	if first < 0 {
		first = max(size+first, 0)
	}
	last = min(last, size-1)
	if first > last {
		return refusal(http.StatusRequestedRangeNotSatisfiable, "InvalidRange")
	}
	header := http.Header{"Content-Range": {fmt.Sprintf("bytes %d-%d/%d", first, last, size)}}
	return answer{status: http.StatusPartialContent, header: header, body: o.data[first : last+1]}
}

func (s *Server) list(query url.Values) answer {
	type content struct {
		Key          string
		Size         int
		LastModified time.Time
	}
	var page struct {
		IsTruncated           bool
		NextContinuationToken string `xml:",omitempty"`
		Contents              []content
		CommonPrefixes        []struct{ Prefix string }
	}
	prefix := query.Get("prefix")
	after := query.Get("start-after")
	first := max(prefix, after+"\x00", query.Get("continuation-token"))
	i, _ := slices.BinarySearch(s.keys, first)

	const maxKeys = 1000
	wanted, _ := strconv.Atoi(query.Get("max-keys")) // it is optional
	pageSize := min(cmp.Or(wanted, maxKeys), maxKeys)
	for room := pageSize; i < len(s.keys) && strings.HasPrefix(s.keys[i], prefix); room-- {
		key := s.keys[i]
		if room == 0 {
			page.IsTruncated = true
			page.NextContinuationToken = key
			break
		}
		name, _, isDeeper := strings.Cut(key[len(prefix):], "/")
		if !isDeeper || !query.Has("delimiter") {
			o := s.objects[key]
			page.Contents = append(page.Contents, content{Key: key, Size: len(o.data), LastModified: o.modified})
			i++
			continue
		}
		folder := prefix + name + "/"
		if folder > after {
			page.CommonPrefixes = append(page.CommonPrefixes, struct{ Prefix string }{folder})
		}
		i, _ = slices.BinarySearch(s.keys, folder+"\xff")
	}
	return document(http.StatusOK, "ListBucketResult", page)
}
