package keystore

import (
	"context"
	"errors"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/confine"
)

// Guard holds the lock on client.keys for a program that writes the file directly
// instead of using a Store. Any Store that is open rereads the file afterwards.
type Guard struct {
	root    confine.Dir
	o       Options
	release func()

	// Open reports whether another Testudo process, such as a running master, had a
	// Store open when the lock was acquired.
	Open bool
}

// Lock acquires the lock on client.keys in the installation directory root. Other
// programs hold it only briefly; Lock returns ErrLocked after waiting ten seconds.
func Lock(ctx context.Context, root confine.Dir) (*Guard, error) {
	o := Options{}.withDefaults()
	release, err := lockKeys(ctx, root)
	if err != nil {
		return nil, err
	}
	p, alone, err := openPresence(root)
	if err != nil {
		release()
		return nil, err
	}
	if err := errors.Join(o.keepCrash(root, alone), p.f.Close()); err != nil {
		release()
		return nil, err
	}
	return &Guard{root: root, o: o, release: release, Open: !alone}, nil
}

// Highest returns the highest agent id recorded in the state file (layout.KeysMark). That
// agent may have been purged from client.keys since, and client.keys may contain higher
// ids.
func (g *Guard) Highest() (agent.ID, error) {
	m, err := readMark(g.root)
	return agent.ID(m.Highest), err
}

// RecordHighest records that all ids up to highest have been used. Call it before changing
// client.keys.
func (g *Guard) RecordHighest(highest agent.ID) error {
	m, err := readMark(g.root)
	if err != nil || int(highest) <= m.Highest {
		return err
	}
	m.Highest = int(highest)
	return g.o.writeMark(g.root, m)
}

// Release releases the lock.
func (g *Guard) Release() { g.release() }
