package replica

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/platform/lifecycle"
)

const (
	// maxBatch is the maximum total size in bytes of the log entries in one request. A
	// request with a single entry may exceed it.
	maxBatch = 4 << 20
	// heartbeatInterval is the time between two heartbeats to one follower. It halves
	// raft's own rate, because heartbeats are the main cost of an idle cluster.
	heartbeatInterval = 120 * time.Millisecond
	// callTimeout limits a heartbeat, a vote or a question about a node's state.
	callTimeout = 2 * time.Second
	// writeTimeout limits a request that makes the peer write to disk. The time to send its
	// bytes at slowestLink bytes a second is added.
	writeTimeout = 30 * time.Second
	slowestLink  = 64 << 10
)

// raftRequest carries one of raft's requests.
type raftRequest struct {
	// Only the node with this ID and lineage may answer. A different node at the same
	// address would have a different log.
	To      raft.ServerID
	Lineage lineage
	Timeout time.Duration // the election's timeout that the sender asks for; 0 for none
	Fitness Fitness       // the sender's

	Append   *raft.AppendEntriesRequest
	Vote     *raft.RequestVoteRequest
	PreVote  *raft.RequestPreVoteRequest
	Snapshot *raft.InstallSnapshotRequest
	TakeOver *takeOver
}

// sender returns the member that has sent the request. A takeOver names none.
func (r *raftRequest) sender() raft.ServerID {
	switch {
	case r.Append != nil:
		return raft.ServerID(r.Append.ID)
	case r.Vote != nil:
		return raft.ServerID(r.Vote.ID)
	case r.PreVote != nil:
		return raft.ServerID(r.PreVote.ID)
	case r.Snapshot != nil:
		return raft.ServerID(r.Snapshot.ID)
	}
	return ""
}

// takeOver asks a node to call an election at once.
type takeOver struct {
	Term   uint64 // the sender's term; the request is ignored in any other term
	Reason string
}

// raftResponse holds the fields of all of raft's responses.
type raftResponse struct {
	Error   string
	Term    uint64
	Success bool
	LastLog uint64
	NoDelay bool
	Timeout time.Duration // as in raftRequest
	Fitness Fitness
}

func (r *raftResponse) confirms(string) bool { return r.Error == "" }

// transport is a raft.Transport. Unlike the library's own, it checks the identity of the
// responding node, tracks each follower's progress, and avoids the problems described in
// receive.go.
type transport struct {
	in     *instance
	client *client
	rpcs   chan raft.RPC

	mutedUntil atomic.Pointer[time.Time] // see leadership.stepDown

	mu        sync.Mutex
	followers map[raft.ServerID]*follower
}

// follower is a leader's view of another member.
type follower struct {
	term    uint64
	contact time.Time // time of its last answer to a heartbeat
	match   uint64    // the follower's log matches the leader's up to this index
	fitness Fitness   // from that answer

	// ctx ends when a heartbeat fails, so that a long request doesn't wait for a dead peer.
	ctx    context.Context
	cancel context.CancelFunc
}

func newTransport(in *instance) *transport {
	return &transport{
		in: in, client: newClient(in.cfg.Net, ProtocolRaft),
		rpcs: make(chan raft.RPC, 8), followers: map[raft.ServerID]*follower{},
	}
}

// update applies change to the recorded state of a follower for the given term, and returns
// the updated state.
func (t *transport) update(id raft.ServerID, term uint64, change func(*follower)) follower {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.followers[id]
	if f == nil {
		f = new(follower)
		t.followers[id] = f
	}
	if f.ctx == nil || f.ctx.Err() != nil {
		f.ctx, f.cancel = context.WithCancel(t.in.ctx)
	}
	if term > f.term {
		f.term, f.contact, f.match = term, time.Time{}, 0
	}
	if term == f.term && change != nil {
		change(f)
	}
	return *f
}

func (t *transport) follower(id raft.ServerID, term uint64) follower { return t.update(id, term, nil) }

func (t *transport) isReachable(id raft.ServerID, term uint64) bool {
	contact := t.follower(id, term).contact
	return !contact.IsZero() && time.Since(contact) < t.in.r.timeout.get()
}

func (t *transport) call(ctx context.Context, timeout time.Duration, address raft.ServerAddress, request raftRequest, body io.Reader) (raftResponse, error) {
	if until := t.mutedUntil.Load(); until != nil && time.Now().Before(*until) && request.TakeOver == nil {
		return raftResponse{}, errMuted
	}
	if t.in.r.isOutdated(request.To) {
		return raftResponse{}, errOutdated
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request.Lineage, request.Timeout = t.in.id.Lineage, t.in.r.timeout.requested(request.Append != nil)
	request.Fitness = *t.in.r.fitness.Load()
	var response raftResponse
	target := t.in.r.route(request.To, plainAddress(address))
	err := t.client.call(ctx, target, &request, &response, body)
	if err == nil && response.Error != "" {
		err = errors.New(response.Error)
	}
	if err == nil {
		t.in.r.timeout.notePeer(response.Timeout)
	}
	return response, err
}

// callTimed sends a heartbeat or a request for a vote, and records how late the answer is.
func (t *transport) callTimed(address raft.ServerAddress, request raftRequest) (raftResponse, error) {
	sent := time.Now()
	response, err := t.call(t.in.ctx, max(callTimeout, t.in.r.timeout.get()), address, request, nil)
	if err == nil {
		t.in.r.timeout.observe(sent)
	}
	return response, err
}

func transferTime(bytes int64) time.Duration {
	return time.Duration(bytes/slowestLink) * time.Second
}

func isHeartbeat(a *raft.AppendEntriesRequest) bool {
	return a.PrevLogEntry == 0 && len(a.Entries) == 0 && a.LeaderCommitIndex == 0
}

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, address raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	send := t.sendEntries
	if isHeartbeat(args) {
		send = t.sendHeartbeat
	}
	r, err := send(id, address, args)
	*resp = raft.AppendEntriesResponse{Term: r.Term, LastLog: r.LastLog, Success: r.Success, NoRetryBackoff: r.NoDelay}
	return err
}

func (t *transport) sendHeartbeat(id raft.ServerID, address raft.ServerAddress, args *raft.AppendEntriesRequest) (raftResponse, error) {
	if pause := heartbeatInterval - time.Since(t.follower(id, args.Term).contact); pause > 0 && !lifecycle.Sleep(t.in.ctx, pause) {
		return raftResponse{}, ErrClosed
	}
	response, err := t.callTimed(address, raftRequest{To: id, Append: args})
	t.update(id, args.Term, func(f *follower) {
		if err != nil {
			f.cancel()
		} else {
			f.contact, f.fitness = time.Now(), response.Fitness
		}
	})
	return response, err
}

func (t *transport) sendEntries(id raft.ServerID, address raft.ServerAddress, args *raft.AppendEntriesRequest) (raftResponse, error) {
	size := 0
	for i, e := range args.Entries {
		if i > 0 && size+len(e.Data) > maxBatch {
			args.Entries = args.Entries[:i] // raft continues after the last entry in args
			break
		}
		size += len(e.Data)
	}
	// The first attempt has a short timeout, because its connection may have died silently
	// while heartbeats use another. Later attempts wait longer, to allow for a slow disk.
	for timeout := callTimeout; ; timeout = min(2*timeout, writeTimeout) {
		ctx := t.follower(id, args.Term).ctx
		response, err := t.call(ctx, timeout+transferTime(int64(size)), address, raftRequest{To: id, Append: args}, nil)
		if err == nil && response.Success {
			t.update(id, args.Term, func(f *follower) { f.match = args.PrevLogEntry + uint64(len(args.Entries)) })
		}
		if err == nil || !t.awaitContact(id, address, args.Term, time.Now()) {
			return response, err
		}
	}
}

// awaitContact waits until a follower answers a heartbeat after since. It returns false if
// the term or the follower's membership ends first. Requests to a dead follower wait here
// instead of failing, because raft would back off for up to 10 s after failures.
func (t *transport) awaitContact(id raft.ServerID, address raft.ServerAddress, term uint64, since time.Time) bool {
	for !t.follower(id, term).contact.After(since) {
		if !lifecycle.Sleep(t.in.ctx, retryDelay/2) {
			return false
		}
		<-t.in.started
		s, _ := findServer(t.in.servers(), withID(id))
		if s.Address != plainAddress(address) || t.in.leadingTerm() != term {
			return false
		}
	}
	return true
}

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(id raft.ServerID, address raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	if !t.awaitContact(id, address, args.Term, time.Now().Add(-t.in.r.timeout.get())) {
		return raft.ErrLeadershipLost
	}
	r, err := t.call(t.follower(id, args.Term).ctx, writeTimeout+transferTime(args.Size), address, raftRequest{To: id, Snapshot: args}, data)
	*resp = raft.InstallSnapshotResponse{Term: r.Term, Success: r.Success}
	return err
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(id raft.ServerID, address raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	r, err := t.callTimed(address, raftRequest{To: id, Vote: args})
	*resp = raft.RequestVoteResponse{Term: r.Term, Granted: r.Success}
	return err
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(id raft.ServerID, address raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	r, err := t.callTimed(address, raftRequest{To: id, PreVote: args})
	*resp = raft.RequestPreVoteResponse{Term: r.Term, Granted: r.Success}
	return err
}

// TimeoutNow implements raft.Transport. Nothing calls it: raft's transfer of leadership can
// hang for good if the target dies, so leadership.handOver sends a takeOver instead.
func (*transport) TimeoutNow(raft.ServerID, raft.ServerAddress, *raft.TimeoutNowRequest, *raft.TimeoutNowResponse) error {
	return errors.ErrUnsupported
}

// AppendEntriesPipeline implements raft.Transport. It always reports that pipelining isn't
// supported. Entries that arrive during a request are then batched into the next request,
// and share one sync to disk.
func (*transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// SetHeartbeatHandler implements raft.Transport. It ignores the handler, because the
// handler would change the term while raft's main goroutine relies on it. See
// instance.answerHeartbeat.
func (*transport) SetHeartbeatHandler(func(raft.RPC)) {}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.rpcs }

// LocalAddr implements raft.Transport.
func (t *transport) LocalAddr() raft.ServerAddress { return raft.ServerAddress(t.in.cfg.Address) }

// EncodePeer implements raft.Transport.
func (*transport) EncodePeer(_ raft.ServerID, address raft.ServerAddress) []byte {
	return []byte(address)
}

// DecodePeer implements raft.Transport.
func (*transport) DecodePeer(address []byte) raft.ServerAddress { return raft.ServerAddress(address) }
