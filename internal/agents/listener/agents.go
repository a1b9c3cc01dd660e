package listener

import (
	"errors"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/steady"
)

// registration is a line of client.keys. It doesn't change.
type registration struct {
	id, name, address string

	secret  agent.Secret
	key     *envelope.Key
	network netip.Prefix // where the agent may be; the zero value means anywhere
	origin  string       // how events name the agent, escaped
}

var errAddress = errors.New("not \"any\", an address or a network")

// register reads the address of a key and derives what messages need.
func register(k agent.Key) (*registration, error) {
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

// parseNetwork reads "10.0.0.7", "10.0.0.0/8", "10.0.0.0/255.0.0.0" and the like of IPv6.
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

// maskBits turns a mask like 255.255.0.0 into the length of a prefix.
func maskBits(a, mask netip.Addr) (netip.Prefix, bool) {
	for bits := range 33 {
		p := netip.PrefixFrom(netip.AddrFrom4([4]byte{255, 255, 255, 255}), bits).Masked()
		if p.Addr() == mask {
			return netip.PrefixFrom(a, bits), true
		}
	}
	return netip.Prefix{}, false
}

// isAt tells whether the agent may speak from an address. The zone of a link-local
// address doesn't count.
func (r *registration) isAt(a netip.Addr) bool {
	return r.address == anyAddress || r.network.Contains(a.WithZone(""))
}

// hasSingleAddress tells whether the agent can be known by its address alone.
func (r *registration) hasSingleAddress() bool {
	return r.address != anyAddress && !strings.Contains(r.address, "/")
}

// link is where messages to an agent go: a TCP connection or an address.
type link struct {
	conn         *conn // nil for UDP
	remote       netip.AddrPort
	registration *registration // when it was made
}

// agentState is what the listener knows of an agent while it runs. It stays when the
// key changes.
type agentState struct {
	id           string
	registration atomic.Pointer[registration] // nil once the agent is removed
	link         atomic.Pointer[link]         // nil until a control message came
	heard        steady.Time                  // of the latest valid message
	first        atomic.Int64                 // of the first one
	cipher       atomic.Uint32                // envelope.Cipher of the latest message
	events       atomic.Uint64

	linking  sync.Mutex // held while link is decided on
	handling sync.Mutex // held while the Handler takes a control message
	counting sync.Mutex // guards counter
	counter  envelope.Counter
	counted  bool // counter was read from queue/rids
}

// lastHeard is when the latest valid message came; zero if none.
func (a *agentState) lastHeard() time.Time { return a.heard.Load() }

// hear notes a valid message.
func (a *agentState) hear(now time.Time, c envelope.Cipher) {
	a.heard.Store(now)
	if a.first.Load() == 0 {
		a.first.Store(now.UnixNano())
	}
	if a.cipher.Load() != uint32(c) {
		a.cipher.Store(uint32(c))
	}
}

// restartCounter forgets the number of the latest message. With a new key an agent may
// count from the start, and nobody can repeat old messages.
func (a *agentState) restartCounter() {
	a.counting.Lock()
	defer a.counting.Unlock()
	a.counter, a.counted = envelope.Counter{}, true
}

// peer describes the agent at the end of a link.
func (k *link) peer(r *registration) Peer {
	p := Peer{ID: r.id, Name: r.name, Address: r.address, Remote: k.remote, UDP: k.conn == nil}
	if k.conn != nil {
		p.Connection = k.conn.number
	}
	return p
}
