package alertcoverage

import (
	"cmp"
	"slices"
	"time"

	"testudo/internal/api/functions/alertsearch"
)

// This file bounds the records of the nodes that have left.

const (
	// The master keeps the newest keptUploaded of the fully uploaded losses. It drops an older loss after
	// overviewTime. By then the bucket's overview leads searches to its alerts, even on a standby that was
	// down overnight.
	keptUploaded = 64
	overviewTime = 48 * time.Hour

	// Beyond maxFormer nodes that have left, or maxFormerPeriods of their lost periods, the oldest are
	// joined under the name otherNodes.
	maxFormer        = 1000
	maxFormerPeriods = 2000
	otherNodes       = alertsearch.OtherNodes
)

// span is a period, inclusive. The zero value is empty.
type span struct {
	From  int64 `json:"from"`
	Until int64 `json:"until"`
}

func (s span) with(l loss) span {
	if s == (span{}) {
		return span{l.From, l.Until}
	}
	return span{min(s.From, l.From), max(s.Until, l.Until)}
}

func isUploaded(l loss) bool { return l.IsUploaded }

// addUploaded extends Uploaded by a loss that the bucket at url has whole. If the URL has changed, the
// old span becomes a permanent loss, which stays accepted if it was.
func (r *record) addUploaded(l loss, url string) {
	if r.UploadedTo != url && r.Uploaded != (span{}) {
		wasAccepted := slices.ContainsFunc(r.Losses, func(l loss) bool { return l.IsUploaded && l.Accepted })
		r.Losses = slices.DeleteFunc(r.Losses, isUploaded)
		r.Losses = append(r.Losses, loss{From: r.Uploaded.From, Until: r.Uploaded.Until, Cause: alertsearch.Left, Accepted: wasAccepted})
		r.Uploaded = span{}
	}
	r.Uploaded = r.Uploaded.with(l)
	r.UploadedTo = url
}

// changeOthers lets change modify a copy of the record of otherNodes. The caller holds m.mu.
func (m *Master) changeOthers(change func(*record)) {
	others := cmp.Or(m.records[otherNodes], &record{HasLeft: true}).clone()
	change(others)
	others.tidy()
	m.records[otherNodes] = others
}

// uploadedLoss is a former node's loss whose alerts are all in the bucket.
type uploadedLoss struct {
	loss
	node  string
	since time.Time // see verdict.wholeSince
}

// uploadedLosses returns each uploadedLoss, the oldest first. The caller holds m.mu.
func (m *Master) uploadedLosses() (found []uploadedLoss) {
	m.verdicts.mu.Lock()
	defer m.verdicts.mu.Unlock()
	for node, r := range m.records {
		for _, l := range r.Losses {
			in, _ := m.inBucket(node, l) // a loss that no bucket can have has no verdict
			since := m.verdicts.byLoss[in].wholeSince
			if l.Cause == alertsearch.Left && !since.IsZero() {
				found = append(found, uploadedLoss{l, node, since})
			}
		}
	}
	slices.SortFunc(found, func(a, b uploadedLoss) int { return cmp.Compare(a.Until, b.Until) })
	return found
}

// dropUploaded replaces the older of the fully uploaded losses with one span. That span counts as a loss
// while the cluster lacks that bucket. The caller holds m.mu.
func (m *Master) dropUploaded() {
	found := m.uploadedLosses()
	for _, old := range found[:max(len(found)-keptUploaded, 0)] {
		if time.Since(old.since) >= overviewTime {
			m.records[old.node] = m.records[old.node].without(func(l loss) bool { return l == old.loss })
			m.changeOthers(func(r *record) { r.addUploaded(old.loss, m.cfg.Bucket.URL()) })
		}
	}

	others := m.records[otherNodes]
	if others == nil || others.Uploaded == (span{}) {
		return
	}
	if m.cfg.Bucket.URL() == others.UploadedTo {
		m.records[otherNodes] = others.without(isUploaded)
		return
	}
	horizon := m.cfg.Catalogue.horizon(m.cfg.Catalogue.keepDays())
	if !slices.ContainsFunc(others.Losses, isUploaded) && !isExpired(others.Uploaded.Until, horizon) {
		m.changeOthers(func(r *record) {
			r.Losses = append(r.Losses, loss{From: r.Uploaded.From, Until: r.Uploaded.Until, Cause: alertsearch.Left, IsUploaded: true})
		})
	}
}

// archivesCaveat says that the dropped losses may include archives, which a bucket needn't have.
func (all records) archivesCaveat() alertsearch.Caveat {
	others := all[otherNodes]
	if others == nil || others.Uploaded == (span{}) {
		return alertsearch.Caveat{}
	}
	period := alertsearch.Loss{From: timeOf(others.Uploaded.From), Until: timeOf(others.Uploaded.Until)}
	text := "Nodes that have left had events " + period.Period() + ". The archives of these are searched only if they were uploaded."
	return alertsearch.Caveat{Text: text, Until: period.Until}
}

// limitFormer deletes the records of former nodes without losses. If too many remain, it joins the oldest
// under the name otherNodes. The caller holds m.mu.
func (m *Master) limitFormer(expected map[string]bool) {
	all := m.records
	var former []string
	for node, r := range all {
		switch {
		case expected[node]:
		case len(r.Losses)+len(r.Spells) == 0 && r.Uploaded == span{}:
			delete(all, node)
		case node != otherNodes:
			former = append(former, node)
		}
	}
	slices.SortFunc(former, func(a, b string) int { return cmp.Or(cmp.Compare(all[b].Seen, all[a].Seen), cmp.Compare(a, b)) })
	periods := 0
	for i, node := range former {
		periods += len(all[node].periods(node))
		if i >= maxFormer || periods > maxFormerPeriods {
			m.joinWithOthers(node)
		}
	}
}

// joinWithOthers moves the losses of a former node to otherNodes. It does nothing until each loss has a verdict,
// because the master never looks for the losses of otherNodes in the bucket. The caller holds m.mu.
func (m *Master) joinWithOthers(node string) {
	whole := m.records[node]
	rest, isChecked := m.unsavedOf(node, whole)
	if !isChecked {
		return
	}
	m.changeOthers(func(r *record) {
		r.Losses = append(r.Losses, rest.Losses...)
		for _, l := range whole.Losses {
			if m.savedOf(node, l) > 0 {
				r.addUploaded(l, m.cfg.Bucket.URL())
			}
		}
	})
	delete(m.records, node)
}
