package event

import "slices"

// Place holds the entries of GeoIP databases for one address. Unknown values are empty.
type Place struct {
	Address              string
	Country, CountryName string // "GB" and "United Kingdom"
	Region, City         string
	Latitude, Longitude  float64 // both 0 if unknown
	ASN, Organisation    string  // the number and the owner of the autonomous system
}

// Locator finds the places of addresses.
type Locator interface {
	// Locate returns nil if the text isn't an address, or no database has it.
	Locate(address string) *Place
}

// Label returns the value of srcgeoip in Wazuh's form: "GB / England", or "GB" without a region.
func (p *Place) Label() string {
	if p.Country == "" || p.Region == "" {
		return p.Country
	}
	return p.Country + " / " + p.Region
}

// ClientFields lists the dynamic fields in which Wazuh's ruleset has a client's address.
var ClientFields = []string{
	"win.eventdata.ipAddress", "aws.sourceIPAddress", "aws.client_ip",
	"aws.service.action.networkConnectionAction.remoteIpDetails.ipAddressV4", "aws.httpRequest.clientIp",
	"ms-graph.ipAddress", "ms-graph.actor.ipAddress", "gcp.jsonPayload.sourceIP", "office365.ClientIP",
}

// located caches one look-up for the rules and the alerts of an event.
type located struct {
	isDone bool
	place  *Place
}

// UseLocator sets the databases of SrcPlace and DstPlace, once the event is decoded. l may be nil.
func (e *Event) UseLocator(l Locator) {
	if l != nil || e.locator != nil {
		e.locator = l
		e.src, e.dst = located{}, located{}
	}
}

// SrcPlace returns the place of srcip, or nil. Without srcip, it uses the event's first field that
// is among ClientFields.
func (e *Event) SrcPlace() *Place {
	if e.locator != nil && !e.src.isDone {
		e.src = located{isDone: true, place: e.locator.Locate(e.clientAddress())}
	}
	return e.src.place
}

// DstPlace returns the place of dstip, or nil.
func (e *Event) DstPlace() *Place {
	if e.locator != nil && !e.dst.isDone {
		address, _ := e.Static.Get(DstIP)
		e.dst = located{isDone: true, place: e.locator.Locate(address)}
	}
	return e.dst.place
}

func (e *Event) clientAddress() string {
	if address, ok := e.Static.Get(SrcIP); ok {
		return address
	}
	for _, f := range e.Dynamic {
		if slices.Contains(ClientFields, f.Name) {
			return f.Value
		}
	}
	return ""
}
