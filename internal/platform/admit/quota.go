package admit

import "sync"

// Usage is a number of requests and their total size.
type Usage struct {
	Requests int
	Bytes    int64
}

func (u Usage) plus(requests int, bytes int64) Usage {
	return Usage{u.Requests + requests, u.Bytes + bytes}
}

// Quota counts outstanding requests and their bytes, per client and in total. K
// identifies a client. The zero value is ready for concurrent use.
type Quota[K comparable] struct {
	mu      sync.Mutex
	total   Usage
	clients map[K]Usage // clients without outstanding requests have no entry
}

// Take counts one request of the given size until release is called. Calling release
// again does nothing.
//
// Take first calls check with the usage of the client and of all clients, not
// including the new request. If check returns an error, Take counts nothing and
// returns that error. check runs under the quota's lock and must not use the quota.
func (q *Quota[K]) Take(client K, bytes int64, check func(own, total Usage) error) (release func(), err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if err := check(q.clients[client], q.total); err != nil {
		return nil, err
	}
	q.add(client, 1, bytes)
	released := false
	return func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if !released {
			released = true
			q.add(client, -1, -bytes)
		}
	}, nil
}

// Total returns the usage of all clients together.
func (q *Quota[K]) Total() Usage {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.total
}

func (q *Quota[K]) add(client K, requests int, bytes int64) {
	q.total = q.total.plus(requests, bytes)
	own := q.clients[client].plus(requests, bytes)
	if own.Requests == 0 {
		delete(q.clients, client)
		return
	}
	if q.clients == nil {
		q.clients = make(map[K]Usage)
	}
	q.clients[client] = own
}
