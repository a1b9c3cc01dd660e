package session

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/buildinfo"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// addBuiltins registers the commands that every session handles
// (docs/internals/wire.md#in-both-directions).
func (s *Session) addBuiltins(m *Mux) {
	m.HandleControl("echo", func(_ context.Context, _ *Session, payload []byte) (Reply, error) {
		return Reply{replyOK, payload}, nil
	})
	m.Handle("new_str", handleNewString)
	m.Handle(cmdStringUpdate, handleStringUpdate)
	m.Handle("err_str", handleStringError)
	m.Handle("new_file", handleNewFile)
	m.Handle("file_upd", handleFileUpdate)
	m.Handle("file_end", handleFileEnd)
	m.handleSealed(cmdSealedUpdate, handleSealedUpdate)
	m.handleSealed(cmdSealedEnd, handleSealedEnd)
	m.handleSealed(cmdSealedString, handleStringUpdate)
	m.HandleControl("cancel_task", handleCancel)
	m.HandleControl(introduce, handleIntroduce)
}

// introduce is the command with which a Testudo worker asks whether its master is also
// a Testudo node. A 4.7.5 node answers "unknown command".
const introduce = "testudo"

// Capabilities lists a Testudo peer's extensions of the 4.7.5 protocol
// (docs/internals/extensions.md).
type Capabilities struct {
	Features []string `json:"features"`
	Seed     string   `json:"seed,omitempty"`    // this node's random seed for deriving the AES-GCM keys, in hex
	Version  string   `json:"version,omitempty"` // the Wazuh version that a master presents
	Release  string   `json:"release,omitempty"` // the node's Testudo release, from 0.5 on
}

// ErrOutdatedPeer means that the peer's Testudo release is too old to be in a cluster with this
// one. The session has then ended.
var ErrOutdatedPeer = errors.New("the peer runs " + buildinfo.Outdated)

// isOutdated reports whether the peer is older than buildinfo.PreviousRelease. Testudo 0.5 is the
// first that names its release.
func (c *Capabilities) isOutdated() bool { return c.Release == "" }

func (c *Capabilities) has(feature string) bool { return slices.Contains(c.Features, feature) }

// Features that every Testudo node offers.
const (
	FeaturePush   = "push"   // the master tells workers at once that files have changed (t_changed)
	FeatureDigest = "digest" // a worker of Testudo 0.4 sends fingerprints only to a master that also offers this
	FeatureLarge  = "large"  // a file that exceeds the package size limit is sent in a package of its own
	FeatureAgents = "agents" // a worker may send more agent data before its previous batch is stored
	FeatureSealed = "sealed" // file contents travel in sealed (AES-GCM) frames
)

// PeerHas reports whether the peer is a Testudo node that offers the feature.
func (s *Session) PeerHas(feature string) bool {
	c := s.peer.Load()
	return c != nil && c.has(feature)
}

// WaitPeerHas is like PeerHas, but first waits for the peer's introduction. A master's tasks start
// before it. A Wazuh worker sends none, so the call then returns false when ctx ends.
func (s *Session) WaitPeerHas(ctx context.Context, feature string) bool {
	return wakeup.Wait(ctx, s.introduced) && s.PeerHas(feature)
}

// PeerRelease returns the release that a Testudo master announced in the introduction. ok
// is false if the peer has named none.
func (s *Session) PeerRelease() (r wazuhversion.Release, ok bool) {
	c := s.peer.Load()
	if c == nil {
		return r, false
	}
	r, err := wazuhversion.Parse(c.Version)
	return r, err == nil
}

// PeerIsTestudo reports whether the peer has introduced itself as a Testudo node.
func (s *Session) PeerIsTestudo() bool { return s.peer.Load() != nil }

// Introduce exchanges capabilities with the peer. A peer that rejects the command,
// times out or sends an invalid answer is treated as a 4.7.5 node; that is not an
// error. Introduce returns ErrOutdatedPeer, or ErrClosed if the session has ended otherwise.
func (s *Session) Introduce(ctx context.Context) error {
	payload, err := json.Marshal(s.capabilities())
	if err != nil {
		return err
	}
	answer, err := s.Request(ctx, introduce, payload)
	var remote *RemoteError
	if errors.As(err, &remote) || isTimeout(err) {
		return nil
	}
	if err != nil {
		return err
	}
	err = s.setPeer(answer, true)
	if errors.Is(err, ErrOutdatedPeer) {
		return err
	}
	if err != nil {
		s.log.Debug("Can't parse the master's capabilities; treating it as a 4.7.5 node", "error", logging.Cut(err.Error()))
	}
	return nil
}

// setPeer parses and stores the peer's capabilities. weAsked is true if payload is the
// reply to our own introduction.
func (s *Session) setPeer(payload []byte, weAsked bool) error {
	const maxBytes = 4096
	if len(payload) > maxBytes {
		return fmt.Errorf("capabilities of %d bytes: %w", len(payload), ErrTooMuch)
	}
	var c Capabilities
	if err := json.Unmarshal(payload, &c); err != nil {
		return fmt.Errorf("capabilities: %w", err)
	}
	if c.isOutdated() {
		s.Close(ErrOutdatedPeer) // a worker that got an error instead would go on as with a Wazuh master
		return ErrOutdatedPeer
	}
	if err := s.agree(c, weAsked); err != nil {
		return fmt.Errorf("capabilities: %w", err)
	}
	if s.peer.Swap(&c) == nil {
		close(s.introduced)
	}
	return nil
}

func handleIntroduce(_ context.Context, s *Session, payload []byte) (Reply, error) {
	if s.peer.Load() == nil { // ignore a second introduction
		err := s.setPeer(payload, false)
		if errors.Is(err, ErrOutdatedPeer) {
			return OK(""), nil // never sent; the owner of the session logs why it has ended
		}
		if err != nil {
			return Reply{}, err
		}
	}
	answer, err := json.Marshal(s.capabilities())
	return Reply{replyOK, answer}, err
}

// handleCancel cancels one of our outgoing transfers. The payload is a task id or
// "None", a space, and the error as JSON.
func handleCancel(_ context.Context, s *Session, payload []byte) (Reply, error) {
	task, text, ok := bytes.Cut(payload, []byte{' '})
	if !ok || !json.Valid(text) {
		return Reply{}, errors.New("task and error JSON expected")
	}
	remote := &RemoteError{Command: "cancel_task", Numbered: errcode.Parse(text)}
	line := "The task was requested to be canceled but no task_id was received: "
	if s.transfers.cancel(string(task), remote) {
		line = "The task was canceled due to the following error on the remote node: "
	}
	s.refusals.Log(s.log, slog.LevelError, line+logging.Quote(remote.Error()))
	return OK("Request received correctly"), nil
}

// expire periodically drops abandoned transfers of long strings and files, and
// unanswered requests, until ctx ends.
func (s *Session) expire(ctx context.Context) {
	every := min(s.cfg.Limits.StringAge, s.cfg.Limits.UploadAge, s.cfg.Limits.FrameTimeout) / 4
	tick := time.NewTicker(max(every, time.Millisecond))
	defer tick.Stop()
	for {
		select {
		case now := <-tick.C:
			s.strings.Expire(now)
			s.uploads.expire(now)
			s.window.expire(now.Add(-s.cfg.RequestTimeout - s.cfg.Limits.FrameTimeout))
		case <-ctx.Done():
			return
		}
	}
}

// logRefusal logs why a request was refused. All unknown commands share one log
// message, because a peer can invent any number of them.
func (s *Session) logRefusal(command string, r route, err error) {
	if r.unknown {
		s.refusals.Log(s.log, slog.LevelDebug, "Unknown command", slog.String("command", logging.Cut(command)))
		return
	}
	s.refusals.Log(s.log, slog.LevelError,
		fmt.Sprintf("Unhandled error processing request 'b'%s'': %s", quoteCommand(command), logging.Quote(err.Error())))
}

// quoteCommand escapes a peer's command name for a log line.
func quoteCommand(name string) string { return logging.Quote(name) }
