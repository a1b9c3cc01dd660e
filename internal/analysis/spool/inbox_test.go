package spool

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/testkit/check"
)

// A datagram that has left its socket is analysed once, wherever a crash interrupts its way.
func TestInbox(t *testing.T) {
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_DGRAM, 0)
	check.Must(t, err)
	defer syscall.Close(ends[0])
	defer syscall.Close(ends[1])
	r, reports := newRig(t, 4<<20), []error{}
	store := func() {
		check.Must(t, r.StoreReceived(t.Context(), t.Context(), func(_ []byte, err error) { reports = append(reports, err) }))
	}
	receive := func(messages ...string) {
		for _, m := range messages {
			_, err := syscall.Write(ends[1], []byte(m))
			check.Must(t, err)
		}
		check.Must(t, r.Receive(uintptr(ends[0])))
	}
	store()
	receive("a 1", "a 2", "a 3")
	r.inbox().storing[0] = r.next // stored, but its slot isn't free yet
	r.add("a 1")
	r.inbox().storing[1] = r.next // not stored yet
	r.restart(nil)
	r.add("b 1") // takes that sequence number
	r.restart(nil)
	store()
	r.restart(nil)
	store()
	r.expect(100, "a 1", "b 1", "a 2", "a 3")

	receive("a before a restart of the machine")
	r.inbox().magic[len(inboxMagic)]++
	r.restart(nil)
	store()
	receive("a damaged")
	check.Must(t, os.Truncate(r.path(inboxFile), 0))
	store()
	r.log.Want(t, "damaged", inboxFile)
	long := "a " + strings.Repeat("x", MaxDatagram)
	receive(long)
	store()
	r.expect(100, long[:MaxDatagram])
	if !slices.Equal(reports, []error{ErrCut}) {
		t.Errorf("got the reports %v", reports)
	}
}
