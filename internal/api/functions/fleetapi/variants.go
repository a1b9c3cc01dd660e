package fleetapi

import (
	"cmp"

	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/agents/vulnerability/finding"
)

// variants has the digests of a package that acceptances may touch. Agents whose acceptances have the
// same effect on it share one, so thousands of acceptances for single agents don't multiply the work.
type variants struct {
	probes   []*finding.Finding // their statuses decide those of all findings
	byScope  map[*accepted.Scope]*digest
	byEffect map[string]*digest // by one byte for each probe
}

// subjectsOf returns the accepted CVEs, and the packages that are accepted with all their CVEs.
func subjectsOf(list *accepted.List) map[string]bool {
	subjects := map[string]bool{}
	for _, a := range list.All() {
		subjects[cmp.Or(a.CVE, a.Package)] = true
	}
	return subjects
}

// variantsOf returns empty variants for a package, or nil if no acceptance names it or one of its CVEs.
func (s *scan) variantsOf(p *finding.Affected) *variants {
	var probes []*finding.Finding
	if s.subjects[p.Package.Name] || s.subjects[p.Update] {
		probes = append(probes, &finding.Finding{CVE: &feed.CVE{}}) // stands for the CVEs that no acceptance names
	}
	for i := range p.Findings {
		if s.subjects[p.Findings[i].CVE.ID] {
			probes = append(probes, &p.Findings[i])
		}
	}
	if probes == nil {
		return nil
	}
	return &variants{probes, map[*accepted.Scope]*digest{}, map[string]*digest{}}
}

// digestFor returns the digest of a package under an agent's acceptances, or nil; see newDigest.
func (s *scan) digestFor(p *finding.Affected, scope *accepted.Scope, report *finding.Report) *digest {
	plain, isKnown := s.plain[p]
	if !isKnown {
		plain = s.newDigest(p, nil, report)
		s.plain[p] = plain
		if plain != nil {
			plain.variants = s.variantsOf(p)
		}
	}
	if scope == nil || plain == nil || plain.variants == nil {
		return plain
	}
	v := plain.variants
	if d := v.byScope[scope]; d != nil {
		return d
	}
	effect := make([]byte, len(v.probes))
	for i, f := range v.probes {
		effect[i] = byte(oneIf(scope.Of(p, f) != nil))
	}
	d := v.byEffect[string(effect)]
	if d == nil {
		d = s.newDigest(p, scope, report)
		v.byEffect[string(effect)] = d
	}
	v.byScope[scope] = d
	return d
}
