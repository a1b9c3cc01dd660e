package filetree

import (
	"errors"
	"sync"
	"syscall"

	"github.com/fsnotify/fsnotify"
)

// notifier is an fsnotify.Watcher with a goroutine that drains its errors. fsnotify
// sends some errors while holding the lock that Add and Close need, so a caller of
// these methods would deadlock if it also had to receive the errors.
type notifier struct {
	*fsnotify.Watcher
	failure chan error // holds one error; further ones are dropped until it is read
	reader  sync.WaitGroup
}

func newNotifier() (*notifier, error) {
	watcher, err := fsnotify.NewBufferedWatcher(256)
	if err != nil {
		return nil, err
	}
	n := &notifier{Watcher: watcher, failure: make(chan error, 1)}
	n.reader.Go(func() {
		for err := range watcher.Errors {
			if errors.Is(err, syscall.EINVAL) {
				continue // no event is lost: a renamed directory was deleted before fsnotify could remove its watch
			}
			select {
			case n.failure <- err:
			default:
			}
		}
	})
	return n, nil
}

// Close removes all watches and waits for the goroutine that drains errors.
func (n *notifier) Close() error {
	defer n.reader.Wait()
	return n.Watcher.Close()
}
