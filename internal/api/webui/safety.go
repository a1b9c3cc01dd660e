package webui

import (
	"strings"

	"testudo/internal/api/functions/posture"
)

// safety holds all that decides the overview's headline. The headline is green only if nothing is open,
// and every blind spot is accepted. Failing checks don't count, because nobody can close or accept them.
type safety struct {
	open    *openAlerts
	hosts   postureAnswer
	cluster *clusterLine // nil if the user may see no node
	setup   checklist    // empty if the user may not read it
}

// maxRemarks bounds the further concerns below the headline. The cards have them all.
const maxRemarks = 3

// concern is one reason for a headline that isn't green.
type concern struct {
	tone     tone
	headline string // without a full stop
	remark   string // says the same in a sentence, below the headline of a more urgent concern
}

func (s safety) verdict() verdict {
	concerns := s.concerns()
	if len(concerns) == 0 {
		return s.allClear()
	}
	first := concerns[0]
	v := verdict{Tone: first.tone, Title: first.headline + ".", Short: first.headline}
	var remarks []string
	if s.open.highRows > 0 {
		v.Lead = s.open.describeHigh()
		v.Time = s.open.highSince
	} else if s.open.isComplete() && s.isWatching() {
		remarks = append(remarks, s.open.noneOpen("high alert"))
	}
	for _, c := range concerns[1:min(len(concerns), 1+maxRemarks)] {
		remarks = append(remarks, c.remark)
	}
	v.Text = strings.Join(remarks, " ")
	return v
}

func (s safety) isWatching() bool { return s.hosts.Summary == nil || s.hosts.Watched > 0 }

// concerns returns the reasons for attention, the most urgent first.
func (s safety) concerns() (all []concern) {
	add := func(holds bool, t tone, headline, remark string) {
		if holds {
			all = append(all, concern{t, headline, remark})
		}
	}
	o := s.open
	clusterTone := good
	if s.cluster != nil {
		clusterTone = s.cluster.Tone
	}
	add(o.highRows > 0, bad, subject(o.highHosts, len(o.highHosts), "needs", "need")+" you now", "")
	add(clusterTone == bad, bad, s.cluster.brokenHeadline(), "The cluster works only in part.")
	if h := s.hosts.Summary; h != nil {
		e := &h.Exploited
		silent := h.Sight.Disconnected + h.Sight.Silent
		add(e.Value > 0, warn, subject(hostNames(e.First), e.Hosts, "needs", "need")+" patching", countHosts(e.Hosts, "needs", "need")+" patching.")
		add(silent > 0, warn, subject(hostNames(h.Sight.First), silent, "is", "are")+" silent", countHosts(silent, "is", "are")+" silent.")
	}
	waiting := "The inbox has " + count(o.rows-o.highRows, "open row", "open rows")
	if o.highRows > 0 {
		waiting = "The inbox has " + count(o.rows-o.highRows, "further row", "further rows")
	}
	if len(o.otherHosts) > 0 {
		add(true, warn, subject(o.otherHosts, len(o.otherHosts), "has", "have")+" open alerts of medium level", waiting+".")
	} else {
		add(o.rows > o.highRows, warn, waiting, waiting+".")
	}
	isExposed := s.cluster.Exposed() != "" && !s.setup.Item(enrolmentItem).IsDismissed()
	add(isExposed, warn, "Anyone can enrol an agent", "Anyone can enrol an agent.")
	if h := s.hosts.Summary; h != nil {
		all = append(all, blindSpots(h)...)
		add(h.Watched == 0, off, s.nothingWatched(), "No host is watched yet.")
	}
	add(o.isSearching, off, "The alerts are still being searched", "The alerts are still being searched.")
	add(len(o.lacks) > 0, off, "Some alerts can’t be seen", "Some alerts can’t be seen.")
	add(s.hosts.Summary == nil, off, "The state of the hosts is unknown", "The state of the hosts is unknown.")
	add(clusterTone == warn, warn, "The cluster needs attention", "The cluster needs attention.")
	return all
}

// blindSpots returns the concerns about what nobody can see, and nobody has accepted.
func blindSpots(h *posture.Summary) (all []concern) {
	add := func(holds bool, t tone, headline string) {
		if holds {
			all = append(all, concern{t, headline, headline + "."})
		}
	}
	e := &h.Exploited
	unscanned := e.Unscanned + e.PartlyScanned
	add(h.Sight.Blind > 0, warn, countHosts(h.Sight.Blind, "has", "have")+" blind spots")
	add(h.Sight.Unknown > 0, off, "Nothing is known about "+count(h.Sight.Unknown, "host", "hosts"))
	add(unscanned > 0, off, countHosts(unscanned, "isn’t", "aren’t")+" fully scanned for vulnerabilities")
	add(e.IsDenied, off, "You may not see vulnerabilities")
	add(len(h.Sight.Gaps)+len(e.Gaps) > 0, off, "Some figures are incomplete")
	return all
}

func (s safety) nothingWatched() string {
	if s.cluster != nil && s.cluster.Tone == good && !s.cluster.isUnchecked {
		return "The cluster is well, but it watches no host yet"
	}
	return "No host is watched yet"
}

func (s safety) allClear() verdict {
	text := s.open.noneOpen("alert") + " " + countHosts(s.hosts.Watched, "is", "are") + " watched, and any blind spot is accepted."
	if checks := s.hosts.Checks; checks.Value > 0 {
		text += " When you have time, look at the " + count(checks.Value, "failing check", "failing checks") + "."
	}
	if left := s.setup.Left(); left > 0 {
		text += " The setup has " + count(left, "step", "steps") + " left."
	}
	return verdict{Tone: good, Short: "Nothing needs you", Title: "Nothing needs you.", Text: text}
}

// brokenHeadline returns the first sentence of the cluster's verdict. c may be nil.
func (c *clusterLine) brokenHeadline() string {
	if c == nil {
		return ""
	}
	headline, _, _ := strings.Cut(c.Title, ". ")
	return strings.TrimSuffix(headline, ".")
}

// withoutMaster returns the headline for a user whose token can't be checked. line may be nil.
func withoutMaster(line *clusterLine) verdict {
	v := verdict{Tone: bad, Short: "No master", Title: "The master can’t be reached."}
	if line != nil && line.Tone == bad {
		v = line.verdict
	}
	v.Text = "Until it is back, nothing can be said here about your hosts."
	return v
}

// subject begins a sentence about n hosts, with up to three of their names: "web-01 and db-01 need".
func subject(names []string, n int, one, many string) string {
	if n > 3 || len(names) < n {
		return countHosts(n, one, many)
	}
	return nodeList(names[:n]) + " " + plural(n, one, many)
}

// countHosts returns a text such as "12 hosts need".
func countHosts(n int, one, many string) string { return count(n, "host "+one, "hosts "+many) }

func hostNames(hosts []posture.Host) []string {
	names := make([]string, len(hosts))
	for i, h := range hosts {
		names[i] = h.Name
	}
	return names
}
