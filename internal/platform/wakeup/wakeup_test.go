package wakeup

import "testing"

func isReady(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

func TestNotify_MergesWakeUps(t *testing.T) {
	c := make(chan struct{}, 1)
	Notify(c)
	Notify(c)
	if first, second := isReady(c), isReady(c); !first || second {
		t.Errorf("first receive %t, second %t; want exactly one wake-up", first, second)
	}
}

func TestBroadcast(t *testing.T) {
	var b Broadcast
	b.Notify() // without waiters, this must have no effect
	first, second := b.Next(), b.Next()
	if isReady(first) {
		t.Error("an earlier Notify woke a later waiter")
	}
	b.Notify()
	if !isReady(first) || !isReady(second) {
		t.Error("Notify didn't wake all waiters")
	}
	if isReady(b.Next()) {
		t.Error("Next returned a closed channel")
	}
}
