package localcmd

import (
	"context"
	"log/slog"
	"path/filepath"
	"time"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/unixsock"
)

// KeySocket is the socket on which an external enrolment daemon accepts key lookups.
const KeySocket = "queue/sockets/krequest"

// KeyRequests asks an external enrolment daemon to look up the keys of unknown agents.
type KeyRequests struct {
	socket  unixsock.OneWayClient
	log     *slog.Logger
	queries chan string
	failing logging.Recurring
}

// maxQueries limits the queued queries. Further ones are dropped, since agents retry.
const maxQueries = 1024

// NewKeyRequests returns a KeyRequests for the installation directory home.
func NewKeyRequests(home string, log *slog.Logger) *KeyRequests {
	log = logging.OrDiscard(log)
	return &KeyRequests{
		socket: unixsock.OneWayClient{Path: filepath.Join(home, KeySocket)},
		log:    log.With(logging.Task("Key requests")), queries: make(chan string, maxQueries),
	}
}

// Ask queues a query such as "id:007" or "ip:192.0.2.1". It doesn't block.
func (k *KeyRequests) Ask(query string) {
	select {
	case k.queries <- query:
	default:
	}
}

const sendTime = time.Second

// Run sends queries until ctx ends. While the socket is unavailable, it retries the
// current query with backoff and discards the queued ones.
func (k *KeyRequests) Run(ctx context.Context) error {
	defer k.socket.Close()
	for {
		var query string
		select {
		case <-ctx.Done():
			return nil
		case query = <-k.queries:
		}
		backoff := retry.Policy{First: time.Second, Max: 30 * time.Second}.Start()
		for {
			err := k.socket.Send(context.WithoutCancel(ctx), []byte(query), sendTime)
			if err == nil {
				k.failing.Recovered(k.log, "Key requests can be sent again")
				break
			}
			_ = k.socket.Close() // reconnect on the next attempt, in case the daemon has restarted
			k.failing.Fail(k.log, slog.LevelWarn, "Could not communicate with key request queue. Is the module running?", slog.Any("err", err))
			if !backoff.Wait(ctx) {
				return nil
			}
			k.drop()
		}
	}
}

// drop discards all queued queries. Their agents will trigger them again.
func (k *KeyRequests) drop() {
	for {
		select {
		case <-k.queries:
		default:
			return
		}
	}
}
