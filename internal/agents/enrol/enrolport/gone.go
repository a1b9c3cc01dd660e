package enrolport

// recordData is the first byte of a TLS application-data record. Every answer to an agent
// therefore starts with it.
const recordData = 0x17

// peerGone reports whether the peer has certainly disconnected. Call it only before the
// answer is written.
//
// A closed connection looks the same as a half-closed one whose peer is still waiting. To
// tell them apart, peerGone sends the first byte of the answer early: only a fully closed
// peer responds with a reset. This call or a later one sees that reset.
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
