// Package wakeup tells goroutines that some state has changed. A wake-up carries no
// data, so the receiver reads the state again. Waking never blocks, and receivers wait
// on a channel, so they can select on a context or a timer as well.
package wakeup

// Notify wakes the one goroutine that receives from c, which must have a capacity of 1.
// If that goroutine is busy, the wake-up stays pending. Several pending wake-ups merge
// into one.
func Notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Clear discards a pending wake-up. Call it before reading the state.
func Clear(c <-chan struct{}) {
	select {
	case <-c:
	default:
	}
}

// Broadcast wakes any number of goroutines, like a [sync.Cond]. The zero value is ready
// to use.
//
// Broadcast has no lock of its own. Call its methods while holding the lock that guards
// the state. That way a waiter can't miss a change between checking the state and
// calling Next.
type Broadcast struct {
	next chan struct{} // nil while no goroutine waits
}

// Next returns a channel that the next call to Notify closes. Release the lock that
// guards the state before receiving from the channel.
func (b *Broadcast) Next() <-chan struct{} {
	if b.next == nil {
		b.next = make(chan struct{})
	}
	return b.next
}

// Notify wakes all waiting goroutines, by closing the channel that Next returned to
// them.
func (b *Broadcast) Notify() {
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}
