package osthread

import (
	"runtime"
	"syscall"
)

// Claim locks the calling goroutine to a thread that ends with it. The goroutine must not be locked yet.
//
// Unlike runtime.LockOSThread, it never takes the main thread. That thread can't end, and /proc/PID
// shows its user and namespaces as those of the whole process.
func Claim() {
	release := make(chan struct{})
	defer close(release)
	runtime.LockOSThread()
	for syscall.Gettid() == syscall.Getpid() {
		runtime.UnlockOSThread()
		occupyThread(release)
		runtime.LockOSThread()
	}
}

// occupyThread keeps goroutines off one thread until release is closed. That is normally the
// caller's thread, because the caller blocks.
func occupyThread(release <-chan struct{}) {
	occupied := make(chan struct{})
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		close(occupied)
		<-release
	}()
	<-occupied
}
