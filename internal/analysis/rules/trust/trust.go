// Package trust reads and writes the cluster's list of trusted addresses, which no response blocks and
// whose scans raise no alert (docs/active-response.md).
//
// The list is a CDB list in etc/lists, so it is replicated, backed up and kept in the history like any
// other, and nodes that don't know it leave it alone.
package trust

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	// MaxEntries is the number of entries that a list can have. Further lines are mistakes.
	MaxEntries = 1000
	// MaxBytes is the size of the largest file that is read.
	MaxBytes = 1 << 20

	// header is the first line. It also keeps a list without entries from looking like an emptied file.
	header = "version:1"
)

// The widest public networks that can be trusted, as the lengths of their prefixes.
const (
	minBits4 = 16
	minBits6 = 32
)

// privateNetworks can be trusted as a whole, although they are wider than the limits above.
var privateNetworks = []netip.Prefix{
	netip.MustParsePrefix("10.0.0.0/8"),
	netip.MustParsePrefix("100.64.0.0/10"),
	netip.MustParsePrefix("172.16.0.0/12"),
	netip.MustParsePrefix("fc00::/7"),
}

// Entry is a trusted address or network. A line that was written by hand may have only Network.
type Entry struct {
	Network netip.Prefix
	Reason  string
	Author  string
	Created time.Time
}

// Address returns the entry's network, without the length if it is a single address.
func (e Entry) Address() string {
	if e.Network.IsSingleIP() {
		return e.Network.Addr().String()
	}
	return e.Network.String()
}

// Mistake is a line that trusts nothing.
type Mistake struct {
	Line int
	Err  error

	text string
}

// List is a parsed list. It never changes. A nil List is empty.
type List struct {
	Entries  []Entry // in the order of the file
	Mistakes []Mistake
	// Kept has the networks at the end of Entries that the file has lost by accident; see File.List.
	Kept []netip.Prefix

	byNetwork map[netip.Prefix]int // indexes of Entries
	lengths   []int                // the lengths of the prefixes in use, the longest first
}

// ParseNetwork parses an address, or a network in CIDR notation, that may be trusted. IPv4-mapped
// forms become IPv4. The error is a sentence for users.
func ParseNetwork(text string) (netip.Prefix, error) {
	network, _ := netip.ParsePrefix(text)
	if address, err := netip.ParseAddr(text); err == nil && address.Zone() == "" {
		network = netip.PrefixFrom(address, address.BitLen())
	}
	if address := network.Addr(); address.Is4In6() {
		network = netip.PrefixFrom(address.Unmap(), network.Bits()-96)
	}
	first := network.Addr()
	switch {
	case !network.IsValid():
		return network, fmt.Errorf("%.64q is no address or network; write it like 192.0.2.50 or 192.0.2.0/24", text)
	case isTooWide(network):
		return network, fmt.Errorf("%s is too wide to trust; a public network must be /%d or narrower, or /%d for IPv6", network, minBits4, minBits6)
	case network != network.Masked():
		return network, fmt.Errorf("%s is ambiguous; write %s for the address, or %s for the network", network, first, network.Masked())
	case first.IsLoopback():
		return network, fmt.Errorf("%s is never blocked anyway, and trusting it would hide all attacks that come through a local proxy", first)
	case first.IsUnspecified(), first.IsMulticast():
		return network, fmt.Errorf("%s is no machine's address", first)
	}
	return network, nil
}

func isTooWide(network netip.Prefix) bool {
	isPrivate := slices.ContainsFunc(privateNetworks, func(private netip.Prefix) bool {
		return private.Bits() <= network.Bits() && private.Contains(network.Addr())
	})
	if network.Addr().Is4() {
		return !isPrivate && network.Bits() < minBits4
	}
	return !isPrivate && network.Bits() < minBits6
}

// Parse parses the text of a list. A bad line costs only itself.
func Parse(text string) *List {
	l := &List{byNetwork: map[netip.Prefix]int{}}
	number := 0
	for line := range strings.Lines(text) {
		number++
		e, isEntry, err := parseLine(line)
		switch {
		case !isEntry:
		case err != nil:
			l.addMistake(number, line, err)
		case l.has(e.Network):
		case len(l.Entries) == MaxEntries:
			l.addMistake(number, line, fmt.Errorf("the list has more than %d entries", MaxEntries))
		default:
			l.add(e)
		}
	}
	return l
}

func (l *List) add(e Entry) {
	l.byNetwork[e.Network] = len(l.Entries)
	l.Entries = append(l.Entries, e)
	at, isKnown := slices.BinarySearchFunc(l.lengths, e.Network.Bits(), func(a, b int) int { return b - a })
	if !isKnown {
		l.lengths = slices.Insert(l.lengths, at, e.Network.Bits())
	}
}

func (l *List) has(network netip.Prefix) bool {
	_, ok := l.byNetwork[network]
	return ok
}

func (l *List) addMistake(number int, line string, err error) {
	if len(l.Mistakes) < MaxEntries {
		l.Mistakes = append(l.Mistakes, Mistake{number, err, strings.TrimSpace(line)})
	}
}

// parseLine reads "ADDRESS":"TIME|AUTHOR|REASON", and the forms that people write: ADDRESS, and
// ADDRESS:REASON. isEntry is false for the header, comments and blank lines.
func parseLine(line string) (e Entry, isEntry bool, err error) {
	line = strings.TrimSpace(strings.TrimPrefix(line, "\ufeff"))
	if line == "" || line[0] == '#' || line == header {
		return e, false, nil
	}
	if strings.HasPrefix(line, "version:") {
		return e, true, errors.New("a later release has written the list, and this one may miss entries")
	}
	key, value := splitLine(line)
	e.Network, err = ParseNetwork(key)
	e.Reason = unescape(value)
	if parts := strings.SplitN(value, "|", 3); len(parts) == 3 {
		if created, err := time.Parse(time.RFC3339, parts[0]); err == nil {
			e.Created, e.Author, e.Reason = created, unescape(parts[1]), unescape(parts[2])
		}
	}
	return e, true, err
}

// splitLine returns a line's key and value, without their quotes.
func splitLine(line string) (key, value string) {
	if quoted, isQuoted := strings.CutPrefix(line, `"`); isQuoted {
		key, value, _ = strings.Cut(quoted, `"`)
		return key, strings.Trim(strings.TrimPrefix(value, ":"), `"`)
	}
	key, value, _ = strings.Cut(line, ":")
	if strings.Contains(key, ".") {
		return key, strings.Trim(value, `"`)
	}
	if !strings.HasSuffix(line, "::") { // IPv6 without quotes can't have a value
		line = strings.TrimSuffix(line, ":")
	}
	return line, ""
}

// escaper hides the characters that would end a value or a line of a CDB list.
var escaper = strings.NewReplacer("%", "%25", `"`, "%22", "|", "%7C", "\n", "%0A", "\r", "%0D", "\x00", "%00")

func unescape(text string) string {
	if plain, err := url.PathUnescape(text); err == nil {
		text = plain
	}
	return strings.ToValidUTF8(text, "\ufffd")
}

// Find returns the narrowest entry that contains an address. It doesn't allocate.
func (l *List) Find(address netip.Addr) (e Entry, isTrusted bool) {
	if l == nil {
		return e, false
	}
	address = address.Unmap()
	for _, bits := range l.lengths {
		if bits > address.BitLen() {
			continue
		}
		network, _ := address.Prefix(bits) // the length fits
		if i, ok := l.byNetwork[network]; ok {
			return l.Entries[i], true
		}
	}
	return e, false
}

// With returns the text of a list with e at its end, in place of any line for the same network.
func With(text string, e Entry) string {
	created := e.Created.UTC().Format(time.RFC3339)
	value := created + "|" + escaper.Replace(e.Author) + "|" + escaper.Replace(e.Reason)
	return Without(text, e.Network) + `"` + e.Address() + `":"` + value + "\"\n"
}

// Without returns the text of a list without the lines for a network. All other lines stay.
func Without(text string, network netip.Prefix) string {
	var kept strings.Builder
	if !strings.Contains("\n"+text, "\nversion:") {
		kept.WriteString(header + "\n")
	}
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		if e, _, _ := parseLine(line); e.Network != network {
			kept.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	return kept.String()
}
