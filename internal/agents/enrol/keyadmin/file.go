package keyadmin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// fileKeys edits client.keys directly. It is used when no enrolment service is running.
// The node later updates its database from the file.
type fileKeys struct {
	lock  *home.DirLock // nil if the lock is held by a node that doesn't enrol agents
	root  confine.Dir
	store *keystore.Store
	host  string
	purge bool

	end   context.CancelFunc
	tasks sync.WaitGroup
	err   error // result of store.Run; valid after tasks.Wait
}

// openFile opens the key store and locks the installation directory, so that no node
// starts meanwhile. If a node that doesn't enrol agents holds the lock, openFile
// proceeds without it, because such a node only reads client.keys.
func openFile(ctx context.Context, dir string, cfg *config.Config) (k *fileKeys, err error) {
	k = &fileKeys{purge: cfg.Auth.Purge, end: func() {}}
	defer func() {
		if err != nil {
			err = errors.Join(err, k.close())
		}
	}()
	k.lock, err = home.Reserve(dir)
	if errors.Is(err, home.ErrInUse) && home.WasReserved(dir) && cfg.Enrols() {
		return k, fmt.Errorf("%w, which may change its keys; try again when it has finished", err)
	}
	if inUse, ok := errors.AsType[*home.InUseError](err); ok && inUse.As != "" {
		cfg, _ = home.ReadConfig(dir, inUse.As)
	}
	if errors.Is(err, home.ErrInUse) && !cfg.Enrols() {
		k.lock, err = nil, nil
	}
	if errors.Is(err, home.ErrInUse) {
		return k, fmt.Errorf("%w, and does not answer at %s yet: %w", err, layout.EnrolSocket, ErrNoService)
	}
	if err != nil {
		return k, err
	}
	if _, err := atomicfile.Recover(dir); err != nil {
		return k, err
	}
	if k.root, err = home.Open(dir); err != nil {
		return k, fmt.Errorf("open the home: %w", err)
	}
	o := keystore.Options{Purge: k.purge, ShortLived: true, CheckInterval: -1}
	store, err := keystore.Open(k.root, o)
	if err != nil {
		return k, err
	}
	k.store = store
	if k.host, err = os.Hostname(); err != nil {
		return k, fmt.Errorf("find the name of this host: %w", err)
	}
	running, end := context.WithCancel(context.WithoutCancel(ctx))
	k.end = end
	k.tasks.Go(func() { k.err = store.Run(running) })
	return k, nil
}

func (k *fileKeys) close() error {
	var errs []error
	if k.store != nil {
		errs = append(errs, k.store.Close())
	}
	k.end()
	k.tasks.Wait()
	errs = append(errs, k.err)
	if k.root != nil {
		errs = append(errs, k.root.Close())
	}
	if k.lock != nil {
		errs = append(errs, k.lock.Release())
	}
	return errors.Join(errs...)
}

// add registers an agent as a node does
// (docs/internals/enrolment-messages.md#order-of-checks), except that it ignores the
// configured replacement rules. Conflicting agents are always replaced if a.Replace is
// set, and never otherwise.
func (k *fileKeys) add(ctx context.Context, a Addition) (agent.Key, error) {
	if len(a.Groups) > 0 {
		return agent.Key{}, ErrGroups
	}
	if a.Name == k.host {
		return agent.Key{}, fmt.Errorf("%q is the name of this host: %w", a.Name, keystore.ErrDuplicateName)
	}
	address, err := enrolment.ParseAddress(a.Address)
	if err != nil {
		return agent.Key{}, err
	}
	if a.Key.Reveal() == "" {
		if a.Key, err = enrolment.NewKey(); err != nil {
			return agent.Key{}, err
		}
	}
	addition := keystore.Addition{
		Entry: keystore.Entry{ID: a.ID, Name: a.Name, Address: address.Stored, Secret: a.Key}, Requested: address.Requested,
	}
	for {
		entry, err := k.store.Add(ctx, addition)
		conflict, ok := errors.AsType[*keystore.ConflictError](err)
		if ok && a.Replace && len(addition.Replace) < maxReplaced {
			addition.Replace = append(addition.Replace, conflict.Present)
			continue
		}
		if err != nil {
			return agent.Key{}, err
		}
		id, err := agent.ParseID(entry.ID)
		return agent.Key{ID: id, Text: entry.ID, Name: entry.Name, Address: entry.Address, Secret: entry.Secret}, err
	}
}

// maxReplaced is the number of agents that a new one can conflict with: one each by id,
// name and address.
const maxReplaced = 3

func (k *fileKeys) remove(ctx context.Context, id string, purge bool) error {
	_, err := k.store.Remove(ctx, id, purge)
	if errors.Is(err, keystore.ErrUnknown) {
		return ErrUnknown
	}
	return err
}
