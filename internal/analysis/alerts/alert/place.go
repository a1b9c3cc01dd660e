package alert

import (
	"strconv"

	"testudo/internal/analysis/event"
)

// placeTitle begins the line of alerts.log that Wazuh writes if it was built with GeoIP.
const placeTitle = "Src Location: "

// appendPlace appends the member GeoLocation, unless p is nil. Values that Wazuh's indexer also adds
// have the same names as there.
func appendPlace(dst []byte, p *event.Place) []byte {
	if p == nil {
		return dst
	}
	dst = appendMember(dst, `,"GeoLocation":{"ip":`, p.Address)
	for _, member := range [...]struct{ name, value string }{
		{`,"country_code":`, p.Country},
		{`,"country_name":`, p.CountryName},
		{`,"region_name":`, p.Region},
		{`,"city_name":`, p.City},
		{`,"asn":`, p.ASN},
		{`,"as_org":`, p.Organisation},
	} {
		if member.value != "" {
			dst = appendMember(dst, member.name, member.value)
		}
	}
	if p.Latitude != 0 || p.Longitude != 0 {
		dst = append(dst, `,"location":{"lat":`...)
		dst = strconv.AppendFloat(dst, p.Latitude, 'f', -1, 32)
		dst = append(dst, `,"lon":`...)
		dst = strconv.AppendFloat(dst, p.Longitude, 'f', -1, 32)
		dst = append(dst, '}')
	}
	return append(dst, '}')
}

// appendPlaceLine appends the line of alerts.log, unless the country is unknown.
func appendPlaceLine(dst []byte, p *event.Place) []byte {
	if p == nil || p.Country == "" {
		return dst
	}
	dst = append(dst, "\n"+placeTitle...)
	return appendOneLine(dst, p.Label())
}
