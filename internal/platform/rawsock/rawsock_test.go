package rawsock

import (
	"errors"
	"syscall"
	"testing"
)

func TestPeekWrite(t *testing.T) {
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(ends[0])
	defer syscall.Close(ends[1])
	from, to, b := uintptr(ends[0]), uintptr(ends[1]), make([]byte, 3)
	if n, err := Peek(from, b); n != 0 || !errors.Is(err, syscall.EAGAIN) {
		t.Errorf("read %d bytes of an empty socket: %v", n, err)
	}
	if n, err := Write(to, []byte("event")); n != 5 || err != nil {
		t.Errorf("wrote %d bytes: %v", n, err)
	}
	for range 2 {
		if n, err := Peek(from, b); string(b[:n]) != "eve" || err != nil {
			t.Errorf("got %q, %v", b[:n], err)
		}
	}
}
