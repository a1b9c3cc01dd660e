package listener

import (
	"errors"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/monotime"
)

// registration is an agent's entry in client.keys. It is immutable.
type registration struct {
	id, name, address string

	secret  agent.Secret
	key     *envelope.Key
	network netip.Prefix // allowed source addresses; the zero value means any
	origin  string       // how events identify the agent, such as "[007] (web-01) any"
}

var errAddress = errors.New("not \"any\", an address or a network")

// newRegistration parses the address of k and derives its encryption key.
func newRegistration(k agent.Key) (*registration, error) {
	r := &registration{id: k.Text, name: k.Name, address: k.Address, secret: k.Secret}
	if k.Address != anyAddress {
		var ok bool
		if r.network, ok = parseNetwork(k.Address); !ok {
			return nil, errAddress
		}
	}
	r.key = envelope.NewKey(k.Text, k.Name, k.Secret)
	r.origin = Peer{ID: k.Text, Name: k.Name, Address: k.Address}.Origin()
	return r, nil
}

const anyAddress = "any"

// parseNetwork parses "10.0.0.7", "10.0.0.0/8", "10.0.0.0/255.0.0.0", or an IPv6
// address or prefix.
func parseNetwork(text string) (netip.Prefix, bool) {
	address, mask, isNetwork := strings.Cut(text, "/")
	a, err := netip.ParseAddr(address)
	if err != nil || a.Zone() != "" {
		return netip.Prefix{}, false
	}
	if !isNetwork {
		return netip.PrefixFrom(a, a.BitLen()), true
	}
	if m, err := netip.ParseAddr(mask); err == nil && m.Is4() && a.Is4() {
		return maskBits(a, m)
	}
	p, err := netip.ParsePrefix(text)
	return p, err == nil
}

// maskBits returns the network prefix for the address a and a netmask such as
// 255.255.0.0. It returns false if the mask isn't contiguous.
func maskBits(a, mask netip.Addr) (netip.Prefix, bool) {
	for bits := range 33 {
		p := netip.PrefixFrom(netip.AddrFrom4([4]byte{255, 255, 255, 255}), bits).Masked()
		if p.Addr() == mask {
			return netip.PrefixFrom(a, bits), true
		}
	}
	return netip.Prefix{}, false
}

// allowsAddress reports whether the agent may connect from a. It ignores the zone of a
// link-local address.
func (r *registration) allowsAddress(a netip.Addr) bool {
	return r.address == anyAddress || r.network.Contains(a.WithZone(""))
}

// link is the return path to an agent: a TCP connection or a UDP address.
type link struct {
	conn         *conn // nil for UDP
	remote       netip.AddrPort
	registration *registration // the agent's client.keys entry when the link was created
	handshake    handshake

	// The next four fields are described at Link.
	number    uint64
	first     uint64
	began     time.Time
	isResumed bool

	rival *rival // guarded by agentState.linkMu
}

// agentState is the listener's in-memory state of one agent. It survives a change of
// the agent's key.
type agentState struct {
	id           string
	registration atomic.Pointer[registration] // nil once the agent is removed
	link         atomic.Pointer[link]         // nil until the first control message
	heard        monotime.Time                // time of the latest valid message
	firstHeard   atomic.Int64                 // time of the first valid message, in Unix nanoseconds
	cipher       atomic.Uint32                // envelope.Cipher of the latest message
	events       atomic.Uint64
	stayLast     atomic.Uint64         // see Stay
	stayHeard    atomic.Int64          // in Unix milliseconds
	visit        atomic.Pointer[visit] // nil until the first control message

	linkMu        sync.Mutex // serialises changes of link, and guards remoteRival
	remoteRival   *rival     // nil unless a connection was refused because of a link at another node
	controlMu     sync.Mutex // serialises calls of Handler.Control
	counterMu     sync.Mutex // guards counter
	counter       envelope.Counter
	counterLoaded bool // the message counter has been read from its file in queue/rids
}

// lastHeard returns the time of the latest valid message, or the zero time.
func (a *agentState) lastHeard() time.Time { return a.heard.Load() }

// markHeard records the time and cipher of a valid message.
func (a *agentState) markHeard(now time.Time, c envelope.Cipher) {
	a.heard.Store(now)
	if a.firstHeard.Load() == 0 {
		a.firstHeard.Store(now.UnixNano())
	}
	if a.cipher.Load() != uint32(c) {
		a.cipher.Store(uint32(c))
	}
}

// resetCounter sets the agent's message counter to zero when its key is changed or
// removed. An agent with a new key may start counting from the beginning. The reset is
// safe, because messages encrypted with the old key can't be replayed.
func (a *agentState) resetCounter() {
	a.counterMu.Lock()
	defer a.counterMu.Unlock()
	a.counter, a.counterLoaded = envelope.Counter{}, true
}

// peer returns the Peer that describes the agent r, reached over this link.
func (k *link) peer(r *registration) Peer {
	p := Peer{ID: r.id, Name: r.name, Address: r.address, Remote: k.remote, UDP: k.conn == nil}
	if k.conn != nil {
		p.Connection = k.conn.number
	}
	return p
}
