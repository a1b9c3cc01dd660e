package geoip

import (
	"math"
	"strconv"

	"github.com/oschwald/maxminddb-golang/v2"

	"testudo/internal/analysis/event"
)

// nestedRecord is MaxMind's layout.
type nestedRecord struct {
	Country  area   `maxminddb:"country"`
	Regions  []area `maxminddb:"subdivisions"` // the largest first
	City     area   `maxminddb:"city"`
	Location struct {
		Latitude  float64 `maxminddb:"latitude"`
		Longitude float64 `maxminddb:"longitude"`
	} `maxminddb:"location"`
	ASN          uint32 `maxminddb:"autonomous_system_number"`
	Organisation string `maxminddb:"autonomous_system_organization"` //nolint:misspell // the format's key
}

type area struct {
	Code  string `maxminddb:"iso_code"`
	Names struct {
		English string `maxminddb:"en"`
	} `maxminddb:"names"`
}

// flatRecord is the layout of the project ip-location-db.
type flatRecord struct {
	Country      string  `maxminddb:"country_code"`
	Region       string  `maxminddb:"state1"`
	City         string  `maxminddb:"city"`
	Latitude     float64 `maxminddb:"latitude"`
	Longitude    float64 `maxminddb:"longitude"`
	ASN          uint32  `maxminddb:"autonomous_system_number"`
	Organisation string  `maxminddb:"autonomous_system_organization"` //nolint:misspell // the format's key
}

// decoderOf returns the decoder for the layout of a record.
func decoderOf(result maxminddb.Result) func(maxminddb.Result) (event.Place, error) {
	var code *string
	if result.DecodePath(&code, "country_code") == nil && code != nil {
		return decodeFlat
	}
	return decodeNested
}

func decodeFlat(result maxminddb.Result) (event.Place, error) {
	var r flatRecord
	err := result.Decode(&r)
	return r.place(), err
}

func decodeNested(result maxminddb.Result) (event.Place, error) {
	var r nestedRecord
	err := result.Decode(&r)
	flat := flatRecord{
		Country:      r.Country.Code,
		City:         r.City.Names.English,
		Latitude:     r.Location.Latitude,
		Longitude:    r.Location.Longitude,
		ASN:          r.ASN,
		Organisation: r.Organisation,
	}
	if len(r.Regions) > 0 {
		flat.Region = r.Regions[0].Names.English
	}
	p := flat.place()
	p.CountryName = r.Country.Names.English
	return p, err
}

func (r *flatRecord) place() event.Place {
	p := event.Place{Country: r.Country, Region: r.Region, City: r.City}
	if math.Abs(r.Latitude) <= 90 && math.Abs(r.Longitude) <= 180 { // also excludes NaN, which JSON lacks
		p.Latitude, p.Longitude = r.Latitude, r.Longitude
	}
	if r.ASN != 0 {
		p.ASN = strconv.FormatUint(uint64(r.ASN), 10)
		p.Organisation = r.Organisation
	}
	return p
}
