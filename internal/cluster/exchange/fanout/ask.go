package fanout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/sorted"
)

const (
	// defaultTimeout is the default of Question.Timeout.
	defaultTimeout = 3 * time.Second
	// maxParallel is how many workers one question waits for at a time.
	maxParallel = 64
)

// Question says how to get an answer of type A from each node. Its functions run concurrently.
type Question[A any] struct {
	Feature string        // a worker without it isn't asked
	Timeout time.Duration // for each worker; 0 means 3 s
	// Only selects the nodes to ask. If it is nil, all are asked.
	Only func(node string) bool
	// Own returns the master's answer. It may be nil if Only excludes the master.
	Own func(context.Context) (A, error)
	// Worker returns a worker's answer, usually from Call. It must return when its context ends. For
	// an answer that can't be true, its error wraps ErrMalformed.
	Worker func(context.Context, *session.Session) (A, error)
}

// Named returns a Question.Only that selects one node, or all nodes for "".
func Named(name string) func(node string) bool {
	return func(node string) bool { return name == "" || node == name }
}

// Ask puts a question to every expected node, the master included. Each of these nodes has either
// an answer or a gap. The gaps have the order of Cluster.Names. Pass them on to whoever reads the
// answers; the architecture test refuses a call that discards them.
func Ask[A any](ctx context.Context, c *Cluster, q Question[A]) (answers map[string]A, gaps []Gap) {
	names := c.Names()
	if q.Only != nil {
		names = slices.DeleteFunc(names, func(name string) bool { return !q.Only(name) })
	}
	values := make([]A, len(names))
	errs := make([]error, len(names))
	inParallel(len(names), func(i int) {
		values[i], errs[i] = askNode(ctx, c, q, names[i])
	})

	answers = make(map[string]A, len(names))
	for i, name := range names {
		if errs[i] != nil {
			gaps = append(gaps, NewGap(name, errs[i]))
			continue
		}
		answers[name] = values[i]
	}
	return answers, gaps
}

func askNode[A any](ctx context.Context, c *Cluster, q Question[A], name string) (answer A, err error) {
	if name == c.Self {
		return askSelf(ctx, c, q)
	}
	s, err := c.sessionWith(ctx, name, q.Feature)
	if err != nil {
		return answer, err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(q.Timeout, defaultTimeout))
	defer cancel()
	return q.Worker(ctx, s)
}

// askSelf returns the master's own answer. It has no timeout, unless the master's disk doesn't answer.
func askSelf[A any](ctx context.Context, c *Cluster, q Question[A]) (none A, err error) {
	var answer A
	var failure error
	ask := func() { answer, failure = q.Own(ctx) }
	if !c.guardOf(q.Feature).Do(c.Disks, cmp.Or(q.Timeout, defaultTimeout), ask) {
		return none, errDiskStalls
	}
	return answer, failure
}

// inParallel calls do for 0 to n-1, at most maxParallel at a time, and waits for all calls.
func inParallel(n int, do func(i int)) {
	if n == 1 { // a single node asks itself several times a second, and each goroutine has to grow its stack
		do(0)
		return
	}
	slots := make(chan struct{}, maxParallel)
	var running sync.WaitGroup
	for i := range n {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			do(i)
		})
	}
	running.Wait()
}

// InOrder returns the answers in the order of Cluster.Names.
func InOrder[A any](c *Cluster, answers map[string]A) []A {
	list := make([]A, 0, len(answers))
	if own, ok := answers[c.Self]; ok {
		list = append(list, own)
	}
	for _, name := range sorted.Keys(answers) {
		if name != c.Self {
			list = append(list, answers[name])
		}
	}
	return list
}

// Call sends a request to a peer, and decodes an answer of up to maxBytes.
func Call[R, A any](ctx context.Context, s *session.Session, c operator.Command[R, A], request R, maxBytes int) (A, error) {
	hasReplied := false
	send := func(ctx context.Context, payload []byte) ([]byte, error) {
		reply, err := Send(ctx, s, c.Name, payload, maxBytes)
		hasReplied = err == nil
		return reply, err
	}
	answer, err := operator.Call(ctx, send, c, request)
	if err != nil && hasReplied {
		err = fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return answer, err
}

// Send is like Call, for an encoded request and answer.
func Send(ctx context.Context, s *session.Session, command string, payload []byte, maxBytes int) ([]byte, error) {
	reply, err := s.Request(ctx, command, payload)
	if len(reply) > maxBytes {
		return nil, ErrTooLong
	}
	return reply, err
}
