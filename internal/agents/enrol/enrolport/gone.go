package enrolport

// recordData is the first byte of a TLS record with application data, and so of every
// answer.
const recordData = 0x17

// peerGone reports whether the peer has certainly disconnected. It must not be called
// during or after the writing of the answer.
//
// A peer that has closed the connection looks like a peer that has half-closed it and still
// waits, until it receives data: then only the fully closed peer resets the connection. So
// peerGone sends such a peer the first byte of the answer in advance. This call or a later
// one sees the reset.
func (b *peekedConn) peerGone() bool {
	if !peerEnded(b.TCPConn) {
		return false
	}
	if !b.probed {
		if _, err := b.Write([]byte{recordData}); err == nil {
			b.probed, b.ahead = true, 1
		}
	}
	return peerReset(b.TCPConn)
}
