package indexer

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/opensearch"
)

// request is one bulk request and its result.
type request struct {
	entries []*entry
	size    int
	items   []opensearch.Item
	err     error
}

// Flush implements forward.Bulk. It sends fallbacks and smaller requests at once, and
// returns when nothing waits or the indexer asks for patience.
func (s *sender) Flush(ctx context.Context) (outcome forward.Outcome, err error) {
	err = s.setup.ensure(ctx, s.waiting)
	for len(s.waiting) > 0 && err == nil {
		requests := s.split()
		s.send(ctx, requests)
		s.waiting, s.waitingBytes = nil, 0
		for _, r := range requests {
			err = cmp.Or(err, s.settle(r, &outcome))
		}
	}
	if err != nil {
		s.setup.forget()
		return outcome, forward.WithRemedy(err, opensearch.Remedy(err))
	}
	if len(s.documents) < cap(s.documents)/4 { // a backlog has ended
		s.documents = nil
	}
	s.documents = s.documents[:0]
	s.requestBytes = min(s.requestBytes+s.requestBytes/8, requestBytes)
	return outcome, nil
}

// send stores each request's result in it. After a failure it starts no further request,
// because each one could wait for the timeout.
func (s *sender) send(ctx context.Context, requests []*request) {
	running, failed := errgroup.WithContext(ctx)
	running.SetLimit(maxRequests)
	for _, r := range requests {
		running.Go(func() error {
			if r.err = context.Cause(failed); r.err == nil {
				body := bodies.Get().(*[]byte)
				defer bodies.Put(body)
				*body = s.appendBody((*body)[:0], r)
				r.items, r.err = s.client.Bulk(ctx, *body, len(r.entries))
			}
			if opensearch.StatusOf(r.err) == http.StatusRequestEntityTooLarge {
				return nil
			}
			return r.err
		})
	}
	_ = running.Wait()
}

// split divides the waiting entries into requests.
func (s *sender) split() (requests []*request) {
	r := &request{size: s.requestBytes}
	for _, e := range s.waiting {
		if r.size >= s.requestBytes {
			r = &request{}
			requests = append(requests, r)
		}
		r.entries, r.size = append(r.entries, e), r.size+actionBytes+len(e.document)
	}
	return requests
}

// bodies holds the buffers of requests.
var bodies = sync.Pool{New: func() any { return new([]byte) }}

func (s *sender) appendBody(body []byte, r *request) []byte {
	body = slices.Grow(body, r.size+r.size/16)
	for _, e := range r.entries {
		body = append(append(body, `{"create":{"_index":"`...), e.index...)
		body = append(append(body, `","_id":"`...), e.id[:]...)
		if e.address >= 0 && e.form <= withoutField && s.setup.hasGeoIP {
			body = append(append(append(body, `","pipeline":"`...), pipelinePrefix...), addressFields[e.address]...)
		}
		document := e.document
		if e.form != whole {
			document = reduce(document, e.form, e.refusal)
		}
		body = append(append(append(body, "\"}}\n"...), document...), '\n')
	}
	return body
}

// settle counts the finished entries of a request, and lets the others wait again. It
// returns an error if one of them can't be sent again at once.
func (s *sender) settle(r *request, outcome *forward.Outcome) (err error) {
	if r.err != nil {
		s.waiting = append(s.waiting, r.entries...)
		if opensearch.StatusOf(r.err) == http.StatusRequestEntityTooLarge && len(r.entries) > 1 {
			s.requestBytes = min(s.requestBytes, (r.size-len(r.entries[len(r.entries)-1].document))/2) // only a request's last entry exceeds the limit
			return nil
		}
		// A timeout, a reset connection or a circuit breaker can be due to the size too.
		s.requestBytes = min(s.requestBytes, max(r.size/2, smallRequestBytes))
		return r.err
	}
	for i, e := range r.entries {
		isFinished, refusal := e.settle(r.items[i], outcome)
		if !isFinished {
			s.waiting = append(s.waiting, e)
		}
		if refusal != nil && err == nil {
			err = fmt.Errorf("%s: %w", e.index, refusal)
		}
	}
	last := len(r.entries) - 1
	s.answer = fmt.Sprintf("%d %s in %s", r.items[last].Status, http.StatusText(r.items[last].Status), r.entries[last].index)
	return err
}

// settle acts on the answer to an entry. It returns the indexer's error if the entry has to
// wait for the indexer.
func (e *entry) settle(item opensearch.Item, outcome *forward.Outcome) (isFinished bool, wait *opensearch.Error) {
	switch refusal := item.Err; {
	case item.Status/100 == 2 && refusal == nil:
		outcome.Delivered++
		if e.form != whole {
			faults := outcome.FaultsOf(e.document)
			faults.Fallbacks = append(faults.Fallbacks, fieldAtFault(e.refusal))
		}
		return true, nil
	case refusal == nil:
		return false, &opensearch.Error{Status: item.Status}
	case item.Status == http.StatusConflict && refusal.Type == "version_conflict_engine_exception":
		outcome.Delivered++
		outcome.Known++
		return true, nil
	case isAboutIndexer(refusal):
		return false, refusal
	case !refusal.IsAboutDocument() && e.unknownErrors < maxUnknownErrors:
		e.unknownErrors++
		return false, refusal
	case e.form < essentials:
		e.refusal = cmp.Or(e.refusal, refusal)
		e.form = e.form.next(e.refusal)
		return false, nil
	case isAboutIndex(refusal):
		e.form, e.refusal, e.unknownErrors = whole, nil, 0
		return false, refusal
	default:
		faults := outcome.FaultsOf(e.document)
		faults.Refused = append(faults.Refused, fmt.Sprintf("%s at byte %d: %v", e.file, e.offset, refusal))
		return true, nil
	}
}
