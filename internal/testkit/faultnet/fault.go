// Package faultnet injects faults into the connections of a test. At a chosen byte
// offset a connection can be cut, reset, delayed, corrupted or left half-open. It wraps
// any net.Conn, and works inside a testing/synctest bubble if the wrapped connection
// does.
//
//	faults := faultnet.New()
//	defer faults.Close()
//	faults.Script(func(n int) []faultnet.Fault {
//		return []faultnet.Fault{faultnet.Cut(faultnet.Write, 1000)}
//	})
//	listener = faults.Listener(listener)
package faultnet

import "time"

// Direction is the direction of data, as seen from the wrapped end.
type Direction int

const (
	// Read is the data that the wrapped end receives.
	Read Direction = iota
	// Write is the data that the wrapped end sends.
	Write
)

// Fault is a failure that occurs after a number of bytes in one direction, counted from
// when the fault is injected.
type Fault struct {
	direction Direction
	at        int64
	kind      kind
	mask      byte
	delay     time.Duration
}

type kind int

const (
	cut kind = iota
	reset
	halfOpen
	slow
	corrupt
)

// Cut closes the connection after the given number of bytes. The peer reads those bytes
// and then EOF; the wrapped end gets ECONNRESET.
func Cut(d Direction, after int64) Fault { return Fault{direction: d, at: after, kind: cut} }

// Reset resets the connection for both ends after the given number of bytes. Data in
// flight is lost.
func Reset(d Direction, after int64) Fault { return Fault{direction: d, at: after, kind: reset} }

// HalfOpen silently drops all traffic after the given number of bytes: the wrapped
// end's writes are discarded and its reads block. The peer doesn't notice, even when
// the wrapped end closes.
func HalfOpen(d Direction, after int64) Fault { return Fault{direction: d, at: after, kind: halfOpen} }

// Delay slows down each read or write after the given number of bytes; a delay of 0
// cancels an earlier one. Close interrupts the delay, but a deadline doesn't.
func Delay(d Direction, after int64, by time.Duration) Fault {
	return Fault{direction: d, at: after, kind: slow, delay: by}
}

// Corrupt XORs the byte at the given offset with mask. A mask of 0 flips all bits.
func Corrupt(d Direction, number int64, mask byte) Fault {
	if mask == 0 {
		mask = 0xff
	}
	return Fault{direction: d, at: number, kind: corrupt, mask: mask}
}
