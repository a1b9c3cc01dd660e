package bench

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/platform/opensearch"
)

// numberedID begins the "id" of each alert in a backlog. The alert's number follows.
const numberedID = "bench."

// indexerTarget is the receiver of a benchmark's alerts: a real indexer or a stub.
type indexerTarget struct {
	url   string
	count func(ctx context.Context) (int, error) // returns how many numbered alerts have arrived
	close func()
}

func newIndexerTarget(ctx context.Context, o IndexerOptions) (t indexerTarget, err error) {
	if o.URL == "" {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return t, err
		}
		stub := &indexerStub{seen: make([]bool, o.Alerts+o.Backlog)}
		server := &http.Server{Handler: stub, ReadHeaderTimeout: time.Minute}
		go server.Serve(listener) //nolint:errcheck // it ends with t.close
		return indexerTarget{"http://" + listener.Addr().String(), stub.count, func() { server.Close() }}, nil
	}
	options := opensearch.Options{Hosts: []string{o.URL}, Username: os.Getenv("INDEXER_USERNAME"), PasswordVariable: "INDEXER_PASSWORD"}
	if o.CAFile != "" {
		options.TLS.CAFiles = []string{o.CAFile}
	}
	client := opensearch.New(options)
	count := func(ctx context.Context, query string) (int, error) {
		var answer struct{ Count int }
		err := client.Do(ctx, http.MethodPost, "/wazuh-alerts-*/_refresh", nil, nil)
		if err == nil {
			err = client.Do(ctx, http.MethodGet, "/wazuh-alerts-*/_count"+query, nil, &answer)
		}
		return answer.Count, err
	}
	n, err := count(ctx, "")
	if err == nil && n > 0 {
		err = fmt.Errorf("%s has %d alerts, and made-up ones would mix with them; use an indexer without wazuh-alerts-*", o.URL, n)
	}
	if err != nil {
		client.Close()
		return t, err
	}
	numbered := func(ctx context.Context) (int, error) { return count(ctx, "?q=id:"+numberedID+"*") }
	return indexerTarget{o.URL, numbered, client.Close}, nil
}

// indexerStub accepts every request, and notes which numbered alerts have arrived.
type indexerStub struct {
	mu               sync.Mutex
	seen             []bool // by number
	arrived, repeats int
}

func (s *indexerStub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path != "/_bulk" {
		if strings.HasPrefix(r.URL.Path, "/_cat/") {
			fmt.Fprint(w, "[]")
		} else {
			fmt.Fprint(w, "{}")
		}
		return
	}
	body, err := gzip.NewReader(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	lines, in := 0, bufio.NewScanner(body)
	for in.Buffer(make([]byte, 256<<10), 0); in.Scan(); lines++ {
		if _, rest, ok := bytes.Cut(in.Bytes(), []byte(`"`+numberedID)); ok {
			digits, _, _ := bytes.Cut(rest, []byte(`"`))
			s.note(string(digits))
		}
	}
	items := strings.Repeat(`,{"create":{"status":201}}`, lines/2)
	fmt.Fprintf(w, `{"errors":false,"items":[%s]}`, strings.TrimPrefix(items, ","))
}

func (s *indexerStub) note(digits string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if number, err := strconv.Atoi(digits); err != nil || number < 0 || number >= len(s.seen) || s.seen[number] {
		s.repeats++
	} else {
		s.seen[number] = true
		s.arrived++
	}
}

func (s *indexerStub) count(context.Context) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.repeats > 0 {
		return 0, fmt.Errorf("%d alerts arrived twice, or with a wrong id", s.repeats)
	}
	return s.arrived, nil
}
