package alertsearch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/opensearch"
)

const (
	// indexerTimeout bounds the requests that one step of a search sends to the indexer.
	indexerTimeout = 30 * time.Second

	// keepCatalogue is how long the lists of the indexer's nodes and fields are reused.
	keepCatalogue = 15 * time.Second
)

// IndexerConfig configures an Indexer.
type IndexerConfig struct {
	Settings func() *config.Indexer // returns the current settings
	Store    *Store                 // this node's; it knows the agents
	Cluster  string                 // cluster.name of the alerts; other clusters may share the indexer
	Host     string                 // manager.name of this node's alerts, for those without cluster.node

	timeout time.Duration // replaces indexerTimeout in tests
}

// Indexer supplies the alerts that no node's files do, from OpenSearch
// (docs/reference/opensearch.md#searching). It is safe for concurrent use.
type Indexer struct {
	cfg     IndexerConfig
	flights flights

	mu      sync.Mutex
	options config.IndexerClient
	client  *opensearch.Client // nil before the first use
	kinds   map[bool]*indices  // by Query.Archives
}

// NewIndexer returns an Indexer. It doesn't connect before a search needs it.
func NewIndexer(cfg IndexerConfig) *Indexer {
	cfg.timeout = cmp.Or(cfg.timeout, indexerTimeout)
	return &Indexer{cfg: cfg, flights: flights{byKey: map[string]*flight{}}}
}

// Close ends all searches.
func (x *Indexer) Close() error {
	x.flights.close()
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.client != nil {
		x.client.Close()
	}
	return nil
}

// indices returns the indices of alerts or archives, or nil if the node doesn't send those. x may
// be nil.
func (x *Indexer) indices(archives bool) *indices {
	if x == nil {
		return nil
	}
	settings := x.cfg.Settings()
	if archives && !settings.Archives || !archives && !settings.Alerts {
		return nil
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.client == nil || !config.Same(&x.options, &settings.Client) {
		if x.client != nil {
			x.client.Close()
		}
		x.options = settings.Client
		x.client = opensearch.New(opensearch.Options(settings.Client))
		x.kinds = map[bool]*indices{}
	}
	if x.kinds[archives] == nil {
		x.kinds[archives] = &indices{
			IndexerConfig: x.cfg, client: x.client, archives: archives,
			rangeCache: cache[*nodeRanges]{keep: keepCatalogue, limit: 1}, mappings: cache[fieldTypes]{keep: keepCatalogue, limit: 1},
		}
	}
	return x.kinds[archives]
}

// indices reads the cluster's documents of one kind: alerts or archives.
type indices struct {
	IndexerConfig
	client     *opensearch.Client
	archives   bool
	rangeCache cache[*nodeRanges]
	mappings   cache[fieldTypes]

	lacksCancel atomic.Bool // the indexer has refused cancelParameter
}

// path returns the path of an operation on all indices but the dashboard's samples.
func (in *indices) path(operation string) string {
	kind := map[bool]string{false: "alerts", true: "archives"}[in.archives]
	return fmt.Sprintf("/wazuh-%s-4.x-*,-wazuh-%[1]s-4.x-sample-*/%s", kind, operation)
}

// searchAnswer is the indexer's answer to a search.
type searchAnswer struct {
	TimedOut bool `json:"timed_out"`
	Shards   *struct {
		Total, Successful int
		Failures          []struct{ Reason opensearch.Error }
	} `json:"_shards"`
	Hits struct {
		Hits []struct {
			ID     string          `json:"_id"`
			Source json.RawMessage `json:"_source"`
			Sort   []int64
			Fields map[string][]string
		}
	}
	Aggregations tree
}

// search sends body with a query for the cluster's documents that match. It reports an incomplete
// answer to p.
func (in *indices) search(ctx context.Context, p *problems, match, body object) (*searchAnswer, error) {
	ours := anyOf(term("cluster.name", in.Cluster), allOf(not(exists(nodeName)), term("manager.name", in.Host)))
	body["query"] = allOf(ours, match)
	body["track_total_hits"] = false
	var a searchAnswer
	if err := in.post(ctx, body, &a); err != nil {
		return nil, err
	}
	switch s := a.Shards; {
	case s == nil:
		return nil, errors.New("the answer isn't that of OpenSearch")
	case len(s.Failures) > 0:
		cause := &s.Failures[0].Reason
		cause.Status = http.StatusInternalServerError
		p.report("Some of the indexer’s shards fail: %v. %s", cause, opensearch.Remedy(cause))
	case s.Successful < s.Total:
		p.report("Some of the indexer’s shards are unavailable. Look at the indexer’s health.")
	case a.TimedOut:
		p.report("The indexer has stopped early. Choose a shorter period, or raise its search.default_search_timeout.")
	}
	return &a, nil
}

// cancelParameter limits the time of a whole search. Elasticsearch lacks it, and gets a timeout for
// each shard instead.
const cancelParameter = "cancel_after_time_interval"

// post sends a search with a time limit. The indexer also cancels a search whose connection closes,
// but a proxy may hide that.
func (in *indices) post(ctx context.Context, body object, a *searchAnswer) error {
	send := func(parameter string) error {
		path := in.path(fmt.Sprintf("_search?%s=%dms", parameter, in.timeout.Milliseconds()))
		return in.client.Do(ctx, http.MethodPost, path, body, a)
	}
	if !in.lacksCancel.Load() {
		err := send(cancelParameter)
		if opensearch.StatusOf(err) != http.StatusBadRequest || !strings.Contains(err.Error(), cancelParameter) {
			return err
		}
		in.lacksCancel.Store(true)
	}
	return send("timeout")
}

// aggregate is like search, but returns only aggregations.
func (in *indices) aggregate(ctx context.Context, p *problems, match, aggs object) (tree, error) {
	a, err := in.search(ctx, p, match, object{"size": 0, "aggs": aggs})
	if err != nil {
		return nil, err
	}
	return a.Aggregations, nil
}

// explain returns sentences for users about an error of the indexer.
func explain(err error) string {
	if s, ok := errors.AsType[sentence](err); ok {
		return string(s)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Sprintf("The indexer doesn’t answer within %v. Choose a shorter period, or look at the indexer’s health.", indexerTimeout)
	}
	return fmt.Sprintf("The indexer can’t be searched: %v. %s", err, opensearch.Remedy(err))
}

// tree is a part of the aggregations in an answer. An absent part is nil, and counts as empty.
type tree map[string]any

func (t tree) at(name string) tree {
	inner, _ := t[name].(map[string]any)
	return inner
}

func (t tree) list(name string) (all []tree) {
	elements, _ := t[name].([]any)
	for _, element := range elements {
		inner, _ := element.(map[string]any)
		all = append(all, inner)
	}
	return all
}

func (t tree) buckets(name string) []tree { return t.at(name).list("buckets") }

func (t tree) text(name string) string {
	text, _ := t[name].(string)
	return text
}

func (t tree) number(name string) int64 {
	n, _ := t[name].(float64)
	return int64(n)
}

func (t tree) count() int { return int(t.number("doc_count")) }
