package alertsearch

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/alerts/archivegaps"
	"testudo/internal/analysis/dayfile"
)

// This file names the periods in which a node has kept no archives
// (docs/reference/search.md#periods-without-archives).

const (
	// maxNamedGaps bounds the periods in one sentence. The earlier ones are summed up.
	maxNamedGaps = 5

	// archiveLag is how much later than the first alert the archives may begin. Workers write out of order.
	archiveLag = time.Minute

	// lacksArchiveGapsNote follows the name of a node whose reply lacks the flag KnowsArchiveGaps.
	lacksArchiveGapsNote = " runs an earlier release, so it doesn’t say when its archives were off. Upgrade it."
)

// archiveProblems returns sentences about the parts of a valid request's period for which the node
// has kept no archives.
func (s *Store) archiveProblems(r *request) (sentences []string) {
	query, _ := alertquery.Parse(r.Text) // the request is valid
	if !r.Archives || r.Bucket != nil || !mayMatchOn(query, s.cfg.Node) {
		return nil
	}
	gaps, err := archivegaps.Load(s.cfg.Home)
	if err != nil {
		sentences = append(sentences, "It can’t tell when its archives were off: "+reason(err)+".")
	}
	gaps = archivegaps.Join(append(gaps, s.inferArchiveGaps(gaps)...))
	since, until := r.bounds()
	gaps = slices.DeleteFunc(gaps, func(g archivegaps.Gap) bool {
		wasNeverOn := g == archivegaps.Gap{} && s.isOff(true) // checkOutput reports that
		return wasNeverOn || !g.Overlaps(since, until)
	})
	if len(gaps) > 0 {
		sentences = append(sentences, "It has kept no archives "+describeArchiveGaps(gaps)+".")
	}
	return sentences
}

// inferArchiveGaps finds the times that have alerts but no archives, which hold every alert too.
// They reveal the gaps that nobody has recorded, as under Wazuh or Testudo 0.4, or before a restore.
func (s *Store) inferArchiveGaps(recorded []archivegaps.Gap) (gaps []archivegaps.Gap) {
	alerts, _ := s.dir(false).List() // an unreadable month reveals nothing
	archives, _ := s.dir(true).List()
	start, isPruned := s.start(s.dir(true), archives, time.Time{})
	knowsBeginning := len(recorded) > 0 && recorded[0].From.IsZero()
	if len(alerts.Files) > 0 && !isPruned && !knowsBeginning {
		firstAlert, ok := s.oldestIn(s.dir(false), alerts.Files[0])
		if ok && firstAlert.Add(archiveLag).Before(start) {
			gaps = append(gaps, archivegaps.Gap{Until: start})
		}
	}
	deletedUntil := s.dir(true).Pruned().Until
	if isPruned && deletedUntil.Before(start) {
		deletedUntil = start
	}
	return append(gaps, daysWithoutArchives(alerts, archives, deletedUntil)...)
}

// daysWithoutArchives returns the runs of days that have only alerts. It skips deleted days, which
// checkDays reports.
func daysWithoutArchives(alerts, archives *alertindex.Listing, deletedUntil time.Time) (gaps []archivegaps.Gap) {
	archived := make([]int, 0, len(archives.Files))
	for _, f := range archives.Files {
		archived = append(archived, f.Day)
	}
	for _, date := range archives.Deleted(time.Time{}, time.Time{}) {
		archived = append(archived, dayfile.DayOf(date))
	}
	slices.Sort(archived)
	run := -1 // the number of archived days before the last gap
	for _, f := range alerts.Files {
		earlier, isArchived := slices.BinarySearch(archived, f.Day)
		midnight := midnightOf(f.Day)
		if isArchived || midnight.Before(deletedUntil) {
			continue
		}
		if earlier != run {
			gaps = append(gaps, archivegaps.Gap{From: midnight})
			run = earlier
		}
		gaps[len(gaps)-1].Until = midnight.AddDate(0, 0, 1)
	}
	return gaps
}

// describeArchiveGaps returns words such as "before …, from … to …, since …".
func describeArchiveGaps(gaps []archivegaps.Gap) string {
	var periods []string
	if surplus := len(gaps) - maxNamedGaps; surplus > 1 {
		periods = append(periods, fmt.Sprintf("in %d periods %s", surplus, Loss{From: gaps[0].From, Until: gaps[surplus-1].Until}.Period()))
		gaps = gaps[surplus:]
	}
	for _, g := range gaps {
		switch {
		case g == archivegaps.Gap{}:
			periods = append(periods, "so far")
		case g.Until.IsZero():
			periods = append(periods, "since "+minute(g.From))
		default:
			periods = append(periods, Loss{From: g.From, Until: g.Until.Add(-time.Millisecond)}.Period())
		}
	}
	return strings.Join(periods, ", and ")
}

// addArchiveNotes says what a node's archives may lack, although the answer counts as complete.
func (r *Result) addArchiveNotes(p *part) {
	if p.lacksArchiveGaps {
		r.Notes = append(r.Notes, p.node.Name+lacksArchiveGapsNote)
	}
	if p.Pruned && r.Since.IsZero() {
		r.Notes = append(r.Notes, "The archives of "+p.node.Name+" before "+minute(p.Oldest)+" were deleted.")
	}
}
