package filetree

import (
	"sync"

	"github.com/fsnotify/fsnotify"
)

// notifier is an fsnotify.Watcher whose errors are always taken. fsnotify sends some
// errors while it holds the lock of Add and Close, so the goroutine that calls these
// can't be the one that receives the errors.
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
			select {
			case n.failure <- err:
			default:
			}
		}
	})
	return n, nil
}

// Close removes all watches and waits for the reader of errors.
func (n *notifier) Close() error {
	defer n.reader.Wait()
	return n.Watcher.Close()
}
