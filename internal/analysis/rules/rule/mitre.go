package rule

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rulexml"
)

// mitre parses a <mitre> block, which holds either any number of <id> elements or one
// pair of <tacticID> and <techniqueID>. Any other block is ignored. If a rule has both
// kinds, the pairs win.
func (f *file) mitre(d *draft, e *rulexml.Element) {
	texts := make(map[string][]string)
	complete := true
	for _, child := range e.Children {
		name := strings.ToLower(child.Name)
		what, ok := map[string]string{"id": "Technique", "tacticid": "Tactic", "techniqueid": "Technique"}[name]
		if !ok {
			f.Advise(mitreForm).Fault("Invalid option '%s' for rule '%d'", child.Name, d.id)
			complete = false
			continue
		}
		if child.Text == "" {
			f.Advise(mitreForm).Warn("No Mitre %s ID found for rule '%d'", what, d.id)
			complete = false
		}
		texts[name] = append(texts[name], child.Text)
	}
	if !complete {
		return
	}
	ids, tactics, techniques := texts["id"], texts["tacticid"], texts["techniqueid"]
	hasPairs := slices.ContainsFunc(d.shown.Mitre, func(t event.Technique) bool { return t.Tactic != "" })
	const mixed = "Rule '%d' combined old and new Mitre formats, the old Mitre Technique format will be discarded."
	switch {
	case len(ids) > 0 && len(tactics)+len(techniques) > 0:
		f.Warn("Rule '%d' combined old and new Mitre formats in the same block. The Mitre block will be discarded.", d.id)
	case len(ids) > 0 && hasPairs:
		f.Warn(mixed, d.id)
	case len(ids) > 0:
		for _, id := range ids {
			d.technique(event.Technique{ID: id})
		}
	case len(tactics) == 0:
		f.Warn("Mitre tacticID should be defined in rule '%d'", d.id)
	case len(techniques) == 0:
		f.Warn("Mitre techniqueID should be defined in rule '%d'", d.id)
	case len(tactics) > 1 || len(techniques) > 1:
		f.Warn("In rule '%d' is not allowed to join more than one Mitre techniqueID or tacticID in the same block. The Mitre block will be discarded.", d.id)
	default:
		if !hasPairs && len(d.shown.Mitre) > 0 {
			f.Warn(mixed, d.id)
			d.shown.Mitre = nil
		}
		d.technique(event.Technique{ID: techniques[0], Tactic: tactics[0]})
	}
}

// technique adds a MITRE entry unless the rule already has it.
func (d *draft) technique(t event.Technique) {
	if !slices.Contains(d.shown.Mitre, t) {
		d.shown.Mitre = append(d.shown.Mitre, t)
	}
}
