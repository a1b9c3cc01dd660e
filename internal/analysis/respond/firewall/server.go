package firewall

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/unixsock"
	"testudo/internal/platform/wakeup"
)

const (
	// maxBlocks is the number of addresses that can be blocked at once.
	maxBlocks = 65536
	// checkInterval is the time between two checks of the blocks in force.
	checkInterval = 5 * time.Second
	// GuardLifetime is how long a Guard is used.
	GuardLifetime = 2 * time.Second
)

// Guard says whether a [Plain] address may be blocked.
type Guard func(netip.Addr) Protection

// Protection says why an address must not be blocked. It is zero if nothing speaks against a block.
type Protection struct {
	Reason string // a clause such as "it is a node of the cluster"
	// IsDoubt is set if the protected addresses can't be read. A doubt prevents a new block, but never lifts one.
	IsDoubt bool
}

// IsCertain reports whether the address is known to be protected.
func (p Protection) IsCertain() bool { return p.Reason != "" && !p.IsDoubt }

// Or returns the stronger of two protections, and p if they are equally strong.
func (p Protection) Or(other Protection) Protection {
	if p.Reason == "" || p.IsDoubt && other.IsCertain() {
		return other
	}
	return p
}

// Plain returns an address without its zone, and an IPv4-mapped address as IPv4.
func Plain(address netip.Addr) netip.Addr { return address.WithZone("").Unmap() }

// Config configures Serve.
type Config struct {
	Home string
	// Guard returns the current Guard. Calls don't overlap.
	Guard func(context.Context) Guard
	// Ready is called once the table exists.
	Ready func()
	Log   *slog.Logger
}

type server struct {
	c        Config
	refusals logging.Refusals
	failures logging.Recurring
	changed  chan struct{} // asks for a save

	isUnloaded bool // see load; only the goroutine that checks and saves uses it

	mu      sync.Mutex
	blocks  map[netip.Addr]time.Time // when each block ends
	guard   Guard
	guardAt time.Time
}

// Serve creates the table with the blocks of the previous process, and answers requests until ctx
// ends. It then deletes the table. If the process dies instead, the kernel ends each block at its time.
func Serve(ctx context.Context, listener *unixsock.Listener, c Config) error {
	defer listener.Close()
	s := &server{c: c, changed: make(chan struct{}, 1), blocks: map[netip.Addr]time.Time{}}
	s.load(ctx)
	if err := s.createTable(ctx); err != nil {
		return fmt.Errorf("%w; install nftables, and run this command as root or with CAP_NET_ADMIN", err)
	}
	c.Ready()
	ctx, stop := context.WithCancel(ctx)
	var checks sync.WaitGroup
	checks.Go(func() {
		for tick := time.Tick(checkInterval); ; {
			select {
			case <-tick:
				s.check(ctx)
				s.keepSocket(listener)
			case <-s.changed:
				s.save()
			case <-ctx.Done():
				return
			}
		}
	})
	err := unixsock.NewServer(unixsock.LengthPrefix(), limits, c.Log).Serve(ctx, listener, s.answer)
	stop()
	checks.Wait()
	s.save()
	c.Log.Info("Stopping, and unblocking all addresses until the next start.", slog.Int("addresses", len(s.blocks)))
	_, deleted := nft(ctx, deleteTable)
	return errors.Join(err, deleted)
}

func (s *server) answer(ctx context.Context, _ *unixsock.Conn, text []byte) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	var reply Reply
	request, err := parseRequest(text)
	switch {
	case err != nil:
	case request.Address.IsValid():
		reply, err = s.change(ctx, request)
	default:
		for _, address := range slices.SortedFunc(maps.Keys(s.blocks), netip.Addr.Compare) {
			if until := s.blocks[address]; time.Now().Before(until) {
				reply.Blocks = append(reply.Blocks, Block{address, until.Truncate(time.Second)})
			}
		}
	}
	if err != nil {
		reply.Failure = err.Error()
		s.failures.Fail(s.c.Log, slog.LevelError, "Can't change the blocked addresses.", slog.Any("err", err))
	}
	text, _ = json.Marshal(reply) // can't fail
	return text
}

// parseRequest returns a request whose address is safe in a script. It drops an IPv6 zone,
// which can be any text.
func parseRequest(text []byte) (request Request, err error) {
	err = json.Unmarshal(text, &request)
	request.Address = Plain(request.Address)
	return request, err
}

// change blocks or unblocks an address.
func (s *server) change(ctx context.Context, r Request) (reply Reply, err error) {
	before, known := s.blocks[r.Address]
	reply.WasBlocked = time.Now().Before(before)
	script, address := deleteElement(r.Address), slog.Any("address", r.Address)
	if r.Duration <= 0 {
		delete(s.blocks, r.Address)
	} else {
		if reply.Refusal = s.protection(ctx, r.Address).Reason; reply.Refusal != "" {
			s.refusals.Log(s.c.Log, slog.LevelWarn, fmt.Sprintf("Refused to block %s: %s.", r.Address, reply.Refusal))
			return reply, nil
		} else if !known && len(s.blocks) >= maxBlocks {
			return reply, fmt.Errorf("%d addresses are blocked already; shorten the response's <timeout>", maxBlocks)
		}
		reply.Remaining = max(r.Duration, time.Until(before))
		s.blocks[r.Address] = time.Now().Add(reply.Remaining)
		script += addElement(r.Address, s.blocks[r.Address])
	}
	wakeup.Notify(s.changed)
	if _, err = nft(ctx, script); err != nil {
		err = s.restore(ctx) // the usual cause is that the table has been deleted
	}
	switch {
	case err != nil && known:
		s.blocks[r.Address] = before
	case err != nil:
		delete(s.blocks, r.Address)
	case r.Duration > 0 && !reply.WasBlocked:
		s.c.Log.Info("Blocked an address.", address, slog.Duration("for", r.Duration.Round(time.Second)))
	case r.Duration <= 0 && known:
		s.c.Log.Info("Unblocked an address.", address)
	}
	return reply, err
}

func (s *server) protection(ctx context.Context, address netip.Addr) Protection {
	if !address.IsGlobalUnicast() {
		return Protection{Reason: "it is a loopback, link-local, multicast or unspecified address"}
	}
	if time.Since(s.guardAt) >= GuardLifetime {
		s.guard = s.c.Guard(ctx)
		s.guardAt = time.Now()
	}
	return s.guard(address)
}

// check forgets blocks that have ended, lifts those of addresses that have become protected,
// and restores the table if another program has deleted or emptied it.
func (s *server) check(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.isUnloaded {
		s.load(ctx)
		wakeup.Notify(s.changed)
	}
	for address, until := range s.blocks {
		if !time.Now().Before(until) {
			delete(s.blocks, address)
			s.c.Log.Info("Unblocked an address.", slog.Any("address", address))
		} else if p := s.protection(ctx, address); p.IsCertain() {
			s.c.Log.Warn(fmt.Sprintf("Unblocking %s early: %s.", address, p.Reason))
			if _, err := s.change(ctx, Request{Address: address}); err != nil {
				s.failures.Fail(s.c.Log, slog.LevelError, "Can't unblock an address; retrying.", slog.Any("err", err))
			}
		}
	}
	if len(s.blocks) > 0 && !isInForce(ctx, s.blocks) {
		if err := s.restore(ctx); err != nil {
			s.failures.Fail(s.c.Log, slog.LevelError, "Can't restore the table, so nothing is blocked; retrying.", slog.Any("err", err))
		}
	}
}

// keepSocket creates the socket again if it has been deleted.
func (s *server) keepSocket(listener *unixsock.Listener) {
	if _, err := os.Lstat(listener.Path()); errors.Is(err, fs.ErrNotExist) {
		if err := home.AsOwner(s.c.Home, listener.Renew); err != nil {
			s.failures.Fail(s.c.Log, slog.LevelError, "Can't create the deleted socket again, so the node can't block addresses; retrying.", slog.Any("err", err))
		}
	}
}

// createTable replaces the table with one that has all blocks.
func (s *server) createTable(ctx context.Context) error {
	var script strings.Builder
	script.WriteString(emptyTable)
	for address, until := range s.blocks {
		script.WriteString(addElement(address, until))
	}
	_, err := nft(ctx, script.String())
	return err
}

// restore creates the table again after another program has changed it.
func (s *server) restore(ctx context.Context) error {
	err := s.createTable(ctx)
	if err == nil {
		s.c.Log.Warn("Another program has deleted or changed the table inet testudo; restored it.", slog.Int("addresses", len(s.blocks)))
	}
	return err
}
