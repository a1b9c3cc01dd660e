// Package mocks3 is an S3 server in memory, for tests and benchmarks. It checks signatures, policies
// and checksums, counts its traffic, and fails on demand.
package mocks3

import (
	"context"
	"crypto/rand"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"
)

// Bucket is the name of a server's only bucket.
const Bucket = "testudo"

// Policy says what keys may do. The zero value allows everything.
type Policy struct {
	Prefix  string // prefix of the objects that the keys may touch
	AddOnly bool   // only s3:PutObject
	Token   string // the session token that requests must have
}

// Keys sign requests.
type Keys struct{ ID, Secret string }

// File returns the text of a credentials file.
func (k Keys) File() string {
	return "AWS_ACCESS_KEY_ID=" + k.ID + "\nAWS_SECRET_ACCESS_KEY=" + k.Secret + "\n"
}

// Faults make a server misbehave, or behave like another vendor's. The zero value has none.
type Faults struct {
	Latency      time.Duration // delays every request
	Down         bool          // close connections without an answer
	Hang         bool          // don't answer until the next Set
	Throttle     bool          // answer with SlowDown
	DropAnswers  int           // carry out every n-th write, but close its connection
	ClockSkew    time.Duration // added to the server's time
	Region       string        // the bucket's, instead of us-east-1
	NoConditions bool          // answer If-None-Match with NotImplemented
}

// Counts is a server's traffic since its start. Bytes are those of bodies.
type Counts struct {
	Requests, Writes, Reads, Lists int64
	BytesOut                       int64
	Connections                    int64
}

// Server is a running mock. It is safe for concurrent use.
type Server struct {
	endpoint string
	http     *http.Server
	serving  sync.WaitGroup

	mu        sync.Mutex
	faults    Faults
	changed   chan struct{} // Set closes it
	grants    map[string]grant
	objects   map[string]object
	keys      []string // keys of objects, sorted
	uploads   map[string]map[int][]byte
	rewritten []string
	counts    Counts
}

type grant struct {
	Policy
	secret string
}

type object struct {
	data       []byte
	modified   time.Time
	isArchived bool
}

// Start starts a server on a free port of the loopback address.
func Start() (*Server, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s := &Server{
		endpoint: "http://" + listener.Addr().String(), changed: make(chan struct{}),
		grants: map[string]grant{}, objects: map[string]object{}, uploads: map[string]map[int][]byte{},
	}
	s.http = &http.Server{Handler: s, ReadHeaderTimeout: time.Minute, ConnState: s.countConnection}
	s.serving.Go(func() { _ = s.http.Serve(listener) }) // it ends only with Close
	return s, nil
}

func (s *Server) countConnection(_ net.Conn, state http.ConnState) {
	if state == http.StateNew {
		s.locked(func() { s.counts.Connections++ })
	}
}

// Close stops the server.
func (s *Server) Close() {
	s.http.Close()
	s.serving.Wait()
}

// Endpoint returns the server's URL.
func (s *Server) Endpoint() string { return s.endpoint }

func (s *Server) locked(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

// Grant returns new keys.
func (s *Server) Grant(p Policy) Keys {
	k := Keys{rand.Text(), rand.Text()}
	s.locked(func() { s.grants[k.ID] = grant{p, k.Secret} })
	return k
}

// Set replaces the faults.
func (s *Server) Set(f Faults) {
	s.locked(func() {
		close(s.changed)
		s.faults = f
		s.changed = make(chan struct{})
	})
}

// Counts returns the traffic so far.
func (s *Server) Counts() (c Counts) {
	s.locked(func() { c = s.counts })
	return c
}

// Objects returns the contents of all objects, which must not be modified.
func (s *Server) Objects() map[string][]byte {
	contents := map[string][]byte{}
	s.locked(func() {
		for key, o := range s.objects {
			contents[key] = o.data
		}
	})
	return contents
}

// Rewritten returns the keys that a client has overwritten, or has tried to add again with other bytes.
func (s *Server) Rewritten() (keys []string) {
	s.locked(func() { keys = slices.Clone(s.rewritten) })
	return keys
}

// Unfinished returns the IDs of the multipart uploads that are neither completed nor aborted.
func (s *Server) Unfinished() (ids []string) {
	s.locked(func() { ids = slices.Collect(maps.Keys(s.uploads)) })
	return ids
}

// Put adds or replaces an object without a request.
func (s *Server) Put(key string, data []byte) {
	s.locked(func() { s.store(key, data) })
}

// Delete removes an object, as a lifecycle rule does.
func (s *Server) Delete(key string) {
	s.locked(func() {
		if i, found := slices.BinarySearch(s.keys, key); found {
			s.keys = slices.Delete(s.keys, i, i+1)
			delete(s.objects, key)
		}
	})
}

// Archive moves an object to a storage class that can be listed, but not read.
func (s *Server) Archive(key string) {
	s.locked(func() {
		if o, ok := s.objects[key]; ok {
			o.isArchived = true
			s.objects[key] = o
		}
	})
}

// ServeHTTP answers a request, so that a test can put its own server before the mock.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil || !s.admit(r.Context()) {
		panic(http.ErrAbortHandler)
	}
	var a answer
	s.locked(func() {
		a = s.answer(r, body)
		s.counts.BytesOut += int64(len(a.body))
		w.Header().Set("Date", s.now().Format(http.TimeFormat))
	})
	if a.isDropped {
		panic(http.ErrAbortHandler)
	}
	a.write(w)
}

// admit delays a request as the faults demand, and reports whether it is to be answered.
func (s *Server) admit(ctx context.Context) bool {
	s.mu.Lock()
	s.counts.Requests++
	faults := s.faults
	changed := s.changed
	s.mu.Unlock()

	delay := time.After(faults.Latency)
	if faults.Hang {
		delay = nil
	}
	select {
	case <-ctx.Done():
		return false
	case <-changed:
	case <-delay:
	}
	return !faults.Down
}

func (s *Server) now() time.Time { return time.Now().Add(s.faults.ClockSkew).UTC() }
