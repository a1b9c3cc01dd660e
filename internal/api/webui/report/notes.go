package report

import (
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/lazyregexp"
)

// remark matches the notes that only name the alerts' source, give advice, or state a limit that
// every installation has. The gaps of the inbox come with its history instead.
var remark = lazyregexp.New(`come from the (bucket|indexer|indexer, because it has no files)\.$|` +
	`^(The inbox may lack|Incidents may lack|If alerts in the bucket have|There is no fix yet for|Snaps and language packages|The feeds for RPM systems) |` +
	`^Only Windows itself is scanned|^On Amazon Linux 2023, install `)

// splitNotes divides the notes of an answer. The API gives them as plain sentences, so one that is
// unknown here counts as a gap.
func (s *Scope) splitNotes(notes []string) (gaps, remarks []string) {
	for _, note := range notes {
		switch {
		case note == alertsearch.GroupHint(s.Group): // the reader hasn't written the query
		case remark.MatchString(note):
			remarks = append(remarks, note)
		default:
			gaps = append(gaps, note)
		}
	}
	return gaps, remarks
}
