package fleetapi

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/agents/vulnerability/finding"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/terminal"
)

// fewAdvisories is far below the size of a whole feed, which has thousands for each release.
const fewAdvisories = 100

// scan applies an inquiry to findings. It reads the findings of a package once for all agents that
// have the package and the same acceptances.
type scan struct {
	in       *inquiry
	matcher  *finding.Matcher
	accepted *accepted.List
	subjects map[string]bool // see subjectsOf

	plain    map[*finding.Affected]*digest // without acceptances
	builds   map[build]*tally
	cves     map[string]int // numbers the CVEs for sets
	selected []*digest      // all digests that have findings
	spare    []*digest      // the memory of host.digests
	union    union

	wantsFindings bool // false for the lists of uncovered packages
	uncovered     *census
	matches       *census // the uncovered packages that the query names

	counts           Counts
	feeds            map[feed.Name]*feed.Info
	unfixedExploited map[string]bool // by CVE
	hasOtherPackages bool            // Query.Package names an update that has findings in packages of other names
}

// build identifies a package without its architecture.
type build struct {
	system, name, version, update, origin string
	isLeftover                            bool
}

// digest sums up the findings that the query selects of one package, under one set of acceptances.
type digest struct {
	*finding.Affected
	variants *variants
	holders  *tally             // holders of the build, in any architecture
	counts   Counts             // counts of findings of any status
	findings []*finding.Finding // findings with the query's status
	agents   set                // by host.number; see scan.gather

	system       string
	feed         *feed.Info
	severity     feed.Severity // the highest
	needsUpgrade bool          // a reboot doesn't fix all findings

	cves, exploited, critical, highOrCritical set

	unfixedExploited []string // the known exploited CVEs of the status Unfixed
}

// stillStarting is the reason for errcode.NoScanner until the node knows whether it scans.
const stillStarting = "The node is still starting"

// IsScanningOff reports whether a question has failed because neither Testudo nor Wazuh is set up to scan.
// It goes by the error's text, which is the same through the local socket and the HTTP API.
func IsScanningOff(err error) bool {
	text := err.Error()
	mayHaveFindings := strings.Contains(text, stillStarting) || strings.Contains(text, finding.WazuhScans)
	return strings.Contains(text, errcode.NoScanner.Text()) && !mayHaveFindings
}

func newScan(in *inquiry) (*scan, error) {
	state := in.cfg.Scanning.State()
	if state.Matcher == nil {
		return nil, errcode.New(errcode.NoScanner, cmp.Or(strings.TrimSuffix(state.WhyOff, "."), stillStarting))
	}
	list, err := in.cfg.Accepted.List()
	if err != nil { // the error may quote an acceptance that the user may not see
		in.coverage.note("The file of acceptances is broken, so its latest changes don't apply. " +
			"Correct " + accepted.Path + " on the master.")
	}
	return &scan{
		in:               in,
		matcher:          state.Matcher,
		accepted:         list,
		subjects:         subjectsOf(list),
		feeds:            map[feed.Name]*feed.Info{},
		plain:            map[*finding.Affected]*digest{},
		builds:           map[build]*tally{},
		cves:             map[string]int{},
		unfixedExploited: map[string]bool{},
		wantsFindings:    in.subject.takes("status"),
		uncovered:        newCensus(func(*finding.Uncovered) bool { return true }),
		matches:          newCensus(in.asksAbout),
	}, nil
}

// add scans a host, and counts its uncovered packages and its findings.
func (s *scan) add(h *host) {
	report := s.matcher.Scan(h.Host)
	if report.Feed != nil {
		s.feeds[report.Feed.Name] = report.Feed
	}
	for _, info := range report.OtherFeeds {
		s.feeds[info.Name] = info
	}
	h.whyLacking = report.NotScanned
	h.notes = append(h.notes, report.Notes...)
	s.in.noteHeldPackages(h)
	for _, limit := range report.Limits {
		s.in.coverage.note(limit)
	}
	h.uncovered = report.Uncovered
	h.uncoveredCount = s.uncovered.add(h)
	if s.wantsFindings {
		s.matches.add(h)
		s.addDigests(h, &report)
	}
}

// addDigests sets a host's digests: one for each build with findings of any status.
func (s *scan) addDigests(h *host, report *finding.Report) {
	h.scope = s.accepted.For(h.record.ID, h.Name, h.record.Groups, s.in.now)
	h.digests = s.spare[:0]
	for _, p := range report.Affected {
		switch d := s.digestFor(p, h.scope, report); {
		case d == nil:
		case d.holders.add(h):
			h.digests = append(h.digests, d)
			s.counts.add(d.counts)
			for _, cve := range d.unfixedExploited {
				s.unfixedExploited[cve] = true
			}
		default:
			h.twins = append(h.twins, d)
		}
	}
	s.spare = h.digests
}

// newDigest sums up a package's findings. It returns nil if the query selects none of them,
// whatever their status.
func (s *scan) newDigest(p *finding.Affected, scope *accepted.Scope, report *finding.Report) *digest {
	in := s.in
	if strings.EqualFold(in.Package, p.Update) && !strings.EqualFold(in.Package, p.Package.Name) {
		s.hasOtherPackages = true
	}
	if !in.acceptsPackage(&p.Package) || !accepts(in.Update, p.Update) || !in.acceptsOrigin(p.Origin) {
		return nil
	}
	d := &digest{Affected: p, system: report.System, feed: report.Feed}
	isMentioned := in.mentions(p.Package.Name, p.Update)
	for i := range p.Findings {
		f := &p.Findings[i]
		isUrgent := f.Severity >= in.severity && (f.IsExploited || !in.IsExploited)
		isNamed := accepts(in.CVE, f.CVE.ID) && (isMentioned || in.mentions(f.CVE.ID))
		if !isUrgent || !isNamed {
			continue
		}
		status := statusOf(f, scope.Of(p, f))
		d.counts.count(status)
		if status == Unfixed && f.IsExploited {
			d.unfixedExploited = append(d.unfixedExploited, f.CVE.ID)
		}
		if status == in.Status || in.Status == AnyStatus {
			d.include(f, s.numberOf(f.CVE.ID))
		}
	}
	if d.counts == (Counts{}) {
		return nil
	}
	d.holders = valueOf(s.builds, build{d.system, p.Package.Name, p.Package.Version, p.Update, p.Origin, p.IsLeftover})
	return d
}

func (s *scan) numberOf(cve string) int {
	n, isKnown := s.cves[cve]
	if !isKnown {
		n = len(s.cves)
		s.cves[cve] = n
	}
	return n
}

func statusOf(f *finding.Finding, acceptance *accepted.Acceptance) Status {
	switch {
	case acceptance != nil:
		return Accepted
	case f.IsUnimportant:
		return Unimportant
	case f.Fixed == "":
		return Unfixed
	}
	return Fixable
}

func (d *digest) include(f *finding.Finding, cve int) {
	d.findings = append(d.findings, f)
	d.severity = max(d.severity, f.Severity)
	d.needsUpgrade = d.needsUpgrade || !f.NeedsReboot
	d.cves.add(cve)
	if f.IsExploited {
		d.exploited.add(cve)
	}
	if f.Severity >= feed.High {
		d.highOrCritical.add(cve)
	}
	if f.Severity == feed.Critical {
		d.critical.add(cve)
	}
}

func (c *Counts) count(s Status) {
	c.Fixable += oneIf(s == Fixable)
	c.Unfixed += oneIf(s == Unfixed)
	c.Unimportant += oneIf(s == Unimportant)
	c.Accepted += oneIf(s == Accepted)
}

func (c *Counts) add(other Counts) {
	c.Fixable += other.Fixable
	c.Unfixed += other.Unfixed
	c.Unimportant += other.Unimportant
	c.Accepted += other.Accepted
}

// gather adds a host to the agents of its digests that have findings, and lists these in s.selected.
func (s *scan) gather(h *host) {
	for _, d := range h.digests {
		if len(d.findings) == 0 {
			continue
		}
		if d.agents.isEmpty() {
			s.selected = append(s.selected, d)
		}
		d.agents.add(h.number)
	}
}

func (s *scan) agentsOf(digests []*digest) int {
	return s.union.size(digests, func(d *digest) *set { return &d.agents })
}

func (s *scan) riskOf(digests []*digest) Risk {
	r := Risk{
		CVEs:      s.union.size(digests, func(d *digest) *set { return &d.cves }),
		Exploited: s.union.size(digests, func(d *digest) *set { return &d.exploited }),
		Critical:  s.union.size(digests, func(d *digest) *set { return &d.critical }),
	}
	r.High = s.union.size(digests, func(d *digest) *set { return &d.highOrCritical }) - r.Critical
	highest := feed.Unrated
	for _, d := range digests {
		highest = max(highest, d.severity)
	}
	if r.CVEs > 0 {
		r.Severity = highest.String()
	}
	return r
}

// describe adds the counts, the uncovered packages, and the feeds of the scanned agents with their limits.
func (s *scan) describe(c *Coverage) {
	c.Uncovered = s.uncovered.summary()
	s.describeFeeds(c)
	if !s.wantsFindings {
		return
	}
	c.Counts = &s.counts
	if len(s.matches.byName) > 0 {
		c.UncoveredMatches = s.matches.summary()
	}
	if s.in.cursor == nil { // a later page may have seen only some agents
		s.noteOmissions(c)
	}
}

// The notes of an answer that can't tell which CVEs are exploited.
const (
	exploitedDamaged = "The list of known exploited CVEs is damaged, so no finding is marked as exploited. Download or import it again."
	exploitedMissing = "The list of known exploited CVEs is missing, so no finding is marked as exploited. Download or import it."
)

func (s *scan) describeFeeds(c *Coverage) {
	exploited, err := s.matcher.Feeds().Release(feed.Name(feed.Exploited))
	switch {
	case err != nil:
		c.note(exploitedDamaged)
	case exploited == nil:
		c.note(exploitedMissing)
	default:
		s.feeds[exploited.Info.Name] = &exploited.Info
	}
	for _, name := range slices.Sorted(maps.Keys(s.feeds)) {
		info := s.feeds[name]
		c.Feeds = append(c.Feeds, FeedAt(s.in.now, info, s.in.cfg.IsOld(info)))
		for _, lack := range info.Notes(s.in.now) {
			c.note(string(name) + ": " + lack)
		}
		if info.Kind != feed.Exploited && info.Advisories < fewAdvisories {
			c.note(string(name) + ": The feed is so small that it may be a fragment, and most findings may be missing.")
		}
	}
}

// noteOmissions warns where a short or empty list would look like good news.
func (s *scan) noteOmissions(c *Coverage) {
	c.Notes = append(c.uncoveredNotes(), c.Notes...)
	if n := len(s.unfixedExploited); n > 0 && s.in.Status == Fixable {
		c.note("There is no fix yet for " + terminal.Plural(n, "known exploited CVE") + " on these agents. " +
			"See the findings with the status unfixed.")
	}
	if s.hasOtherPackages {
		c.note("The update " + s.in.Package + " has findings in packages with other names. " +
			"To see them, select the update instead of the package.")
	}
	if s.in.CVE != "" && s.counts == (Counts{}) && c.Covered > 0 {
		c.note("No finding of any status matches " + s.in.CVE + ". The feeds may not know this CVE yet.")
	}
}
