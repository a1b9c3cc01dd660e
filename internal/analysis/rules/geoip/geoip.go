// Package geoip finds the country, city and autonomous system of an address in .mmdb files
// (docs/reference/rules.md#geoip-databases).
//
// Parse checks the structure of the whole file. The format has no checksum, so a changed letter in a
// name goes unnoticed.
package geoip

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	"github.com/oschwald/maxminddb-golang/v2"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/unpack"
)

// Content is a set of the kinds of values that a database has.
type Content uint8

// The kinds of values.
const (
	Systems Content = 1 << iota
	Countries
	Cities
)

// String names a single kind.
func (c Content) String() string {
	return map[Content]string{Systems: "autonomous systems", Countries: "countries", Cities: "cities"}[c]
}

// Database is one parsed file. It is immutable. It lies on the heap, because a mapped file that
// someone truncates would crash the process.
type Database struct {
	lookUp  func(netip.Addr) (event.Place, error)
	content Content
	size    int64
}

// Size returns the bytes that the database keeps in memory.
func (d *Database) Size() int64 { return d.size }

// Unpack returns the database in a publisher's .gz, .tar.gz or .zip file, if it has at most maxBytes.
// It returns other data as it is.
func Unpack(data []byte, maxBytes int64) ([]byte, error) {
	isDatabase := func(entry string) bool {
		isHidden := strings.HasPrefix(path.Base(entry), ".") // macOS adds a file "._NAME" for each
		return strings.EqualFold(path.Ext(entry), ".mmdb") && !isHidden
	}
	return unpack.Wanted{Kind: ".mmdb file", Is: isDatabase, MaxBytes: maxBytes}.From(data)
}

// Parse checks each record of a database, and keeps data.
func Parse(data []byte) (*Database, error) {
	reader, err := maxminddb.OpenBytes(data)
	if err != nil {
		return nil, errors.New("the file is cut off, or no .mmdb database, plain or packed as .gz, .tar.gz or .zip")
	}
	d := &Database{size: int64(len(data))}
	if err := survey(d, reader, len(data)); err != nil {
		return nil, fmt.Errorf("the database is damaged, or has an unknown layout: %w", err)
	}
	if d.content == 0 {
		return nil, errors.New("the database has no country.iso_code, country_code, autonomous_system_number or asn")
	}
	return d, nil
}

// survey decodes each record once, and sets d.lookUp and d.content. Reader.Verify is no substitute,
// because it refuses files that the format allows.
func survey(d *Database, reader *maxminddb.Reader, fileBytes int) error {
	decode := decodeNested
	d.lookUp = func(ip netip.Addr) (event.Place, error) { return decode(reader.Lookup(ip)) }

	seen := make([]uint64, fileBytes/64+1) // a bit for each offset
	// A tree has about as many networks as nodes. With shared subtrees it can have 2^128.
	budget := 4 * (reader.Metadata.NodeCount + 1)
	for result := range reader.Networks(maxminddb.IncludeNetworksWithoutData()) {
		budget--
		if err := result.Err(); err != nil || budget == 0 {
			return err
		}
		offset := min(result.Offset(), uintptr(fileBytes))
		if !result.Found() || seen[offset/64]&(1<<(offset%64)) != 0 {
			continue
		}
		seen[offset/64] |= 1 << (offset % 64)
		if d.content&Countries == 0 && isFlat(result) {
			decode = decodeFlat
		}
		p, err := decode(result)
		if err != nil {
			return err
		}
		d.content |= contentOf(&p)
	}
	return nil
}

func contentOf(p *event.Place) (c Content) {
	if p.Country != "" {
		c |= Countries
	}
	if p.City != "" || p.Region != "" {
		c |= Cities
	}
	if p.ASN != "" {
		c |= Systems
	}
	return c
}

// Set is the databases of a node. It implements event.Locator.
type Set []*Database

// NewSet returns a set that asks databases of cities first, and otherwise keeps their order.
func NewSet(databases ...*Database) Set {
	return slices.SortedStableFunc(slices.Values(databases), func(a, b *Database) int {
		return cmp.Compare(b.content&Cities, a.content&Cities)
	})
}

// Has reports whether a database has a kind of values.
func (s Set) Has(c Content) bool {
	return slices.ContainsFunc(s, func(d *Database) bool { return d.content&c != 0 })
}

// Locate implements event.Locator. The address may have a port. Country, region and city always
// come from the same database.
func (s Set) Locate(address string) *event.Place {
	ip := parseAddress(address)
	if !ip.IsValid() {
		return nil
	}
	var place, system event.Place
	for _, d := range s {
		needsCountry := place.Country == "" && d.content&Countries != 0
		needsSystem := system.ASN == "" && d.content&Systems != 0
		if !needsCountry && !needsSystem {
			continue
		}
		found, err := d.lookUp(ip)
		if err != nil {
			continue // an IPv6 address in a database for IPv4
		}
		if needsCountry {
			place = found
		}
		if needsSystem {
			system = found
		}
	}
	if place.Country == "" && system.ASN == "" {
		return nil
	}
	place.Address = ip.String()
	place.ASN = system.ASN
	place.Organisation = system.Organisation
	return new(place)
}

// parseAddress returns the zero Addr if text is no address.
func parseAddress(text string) netip.Addr {
	if text == "" {
		return netip.Addr{}
	}
	ip, err := netip.ParseAddr(text)
	if err != nil {
		withPort, _ := netip.ParseAddrPort(text)
		ip = withPort.Addr()
	}
	return ip.Unmap().WithZone("")
}
