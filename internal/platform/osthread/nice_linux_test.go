package osthread

import (
	"syscall"
	"testing"
)

func TestNice_LowersOnlyItsOwnThread(t *testing.T) {
	niceOf := func(thread int) int {
		priority, err := syscall.Getpriority(syscall.PRIO_PROCESS, thread)
		if err != nil {
			t.Error(err)
		}
		return 20 - priority // the system call avoids negative results
	}
	before := niceOf(syscall.Getpid())
	var inside int
	Nice(func() { inside = niceOf(syscall.Gettid()) })
	if after := niceOf(syscall.Getpid()); inside < niceness || after != before {
		t.Errorf("the nice value is %d before, %d inside and %d after", before, inside, after)
	}
}
