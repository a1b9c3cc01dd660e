package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// SettleTime is how long a worker may take to get a change, or to check its files after it has
// connected, before that counts as a problem. A Wazuh worker needs two checks, nine seconds apart.
const SettleTime = 30 * time.Second

// Standing is the verdict on one node.
type Standing string

// The values of Standing.
const (
	IsWell      Standing = "well"
	HasProblems Standing = "has problems"
	IsSilent    Standing = "no answer"
	IsDown      Standing = "down"
	IsRefused   Standing = "refused"
	IsUnknown   Standing = "unknown"
)

// IsPresent reports whether the node is connected and answers.
func (s Standing) IsPresent() bool { return s == IsWell || s == HasProblems }

// Problem is one thing that is wrong with a cluster. Node is empty for a peer without a name.
type Problem struct {
	Finding
	Nodes []string // Node, and the other nodes that have the same shared problem

	namesNode bool      // Text says which node is meant
	others    []Finding // of the other nodes in Nodes, whose texts and remedies may differ
}

// isAilment reports whether the problem is a replica.Ailment. The election reports ailments to the
// master, even for a witness or a lost node.
func (p Problem) isAilment() bool { return p.Election && p.Severity == Critical && p.namesNode }

// Line returns the problem's text, with the names of its nodes.
func (p Problem) Line() string {
	if p.namesNode {
		return p.Text
	}
	if detail := p.Detail(); detail != p.Text {
		return detail
	}
	return ListNodes(p.Nodes) + ": " + p.Text
}

// Detail is like Text, but true for all nodes of the problem.
func (p Problem) Detail() string { return p.byNode(func(f Finding) string { return f.Text }) }

// Advice is like Remedy, but complete for all nodes of the problem.
func (p Problem) Advice() string { return p.byNode(func(f Finding) string { return f.Remedy }) }

// byNode returns the text on which all nodes agree, or else each text with the names of its nodes.
func (p Problem) byNode(textOf func(Finding) string) string {
	findings := append([]Finding{p.Finding}, p.others...)
	slices.SortFunc(findings, func(a, b Finding) int { return cmp.Compare(a.Node, b.Node) })
	var texts []string
	nodes := map[string][]string{}
	for _, f := range findings {
		if text := textOf(f); text != "" {
			texts = appendOnce(texts, text)
			nodes[text] = append(nodes[text], f.Node)
		}
	}
	if len(texts) == 1 {
		return texts[0]
	}

	var parts, rest []string
	for _, text := range texts {
		if len(parts) < maxListed {
			parts = append(parts, "On "+ListNodes(nodes[text])+": "+text)
		} else {
			rest = append(rest, nodes[text]...)
		}
	}
	if rest != nil {
		parts = append(parts, "For "+ListNodes(rest)+", see 'testudo doctor NODE'.")
	}
	return strings.Join(parts, " ")
}

// maxListed is the number of nodes, or of their differing texts, that one line shows.
const maxListed = 5

// ListNodes joins the names that come first in the alphabet, and counts the rest.
func ListNodes(names []string) string {
	return terminal.ListFirst(sorted.Strings(slices.Values(names)), maxListed)
}

// Assessment is the verdict on a cluster. The web UI, "status", "doctor" and the cluster's alerts
// all show it, and don't judge for themselves.
type Assessment struct {
	Nodes    map[string]Standing
	Problems []Problem // each once, the most severe first
	// Hidden holds the problems that exist but need no attention of their own: another one
	// explains them, or they have lasted less than SettleTime.
	Hidden []Problem
	// Unchecked lists the present nodes that may have further problems, because they or their master
	// run Wazuh.
	Unchecked []string
	// Abridged lists the nodes that have more problems than their reports can hold.
	Abridged []string
	Notes    []string // what the verdict lacks, and what is under way
	// Uptimes holds each node's Report.Uptime.
	Uptimes map[string]time.Duration
}

// Assess turns one node's answer to Command into the verdict. It does no I/O and reads no clock.
func Assess(reports []Report) Assessment {
	a := Assessment{Nodes: standings(reports), Uptimes: map[string]time.Duration{}}
	var found []Problem
	var settling []string
	for _, r := range reports {
		a.Uptimes[r.Node] = max(a.Uptimes[r.Node], r.Uptime)
		for _, p := range problemsIn(r, reports) {
			if isSettling(p, r.At) {
				a.Hidden = append(a.Hidden, p)
				settling = appendOnce(settling, p.Node)
				continue
			}
			found = append(found, p)
		}
	}

	for _, p := range found {
		if a.isExplained(p, found) {
			a.Hidden = append(a.Hidden, p)
		} else {
			a.add(p)
		}
	}
	slices.SortStableFunc(a.Problems, func(p, q Problem) int { return cmp.Compare(q.Severity, p.Severity) })

	a.markTroubled(reports)
	a.addGaps(reports)
	if master := a.cutOffMaster(); master != "" {
		a.Notes = append(a.Notes, "No worker reaches the master "+master+". If they are running, check that its cluster port is open to them.")
	}
	if settling != nil {
		a.Notes = append(a.Notes, "Files are being compared or transferred for "+ListNodes(settling)+".")
	}
	return a
}

// cutOffMaster returns the name of the only present node if all other nodes went down suddenly, and
// otherwise "".
func (a *Assessment) cutOffMaster() (name string) {
	for node, standing := range a.Nodes {
		isSudden := func(p Problem) bool { return p.Node == node && p.Name == NodeDown.Name && p.Sudden && !p.Planned }
		switch {
		case slices.ContainsFunc(a.Problems, isSudden):
		case name != "" || !standing.IsPresent():
			return ""
		default:
			name = node
		}
	}
	if len(a.Nodes) == 1 {
		return ""
	}
	return name
}

// standings returns how each node is connected. A node's own report has precedence.
func standings(reports []Report) map[string]Standing {
	nodes := map[string]Standing{}
	for _, r := range reports {
		for _, witness := range r.Witnesses {
			nodes[witness] = IsWell
		}
		switch {
		case r.Node == r.ToldBy:
			nodes[r.Node] = IsWell
		case r.Node == "" || nodes[r.Node] != "":
		case r.State == Gone:
			nodes[r.Node] = IsDown
		case r.State == Refused:
			nodes[r.Node] = IsRefused
		case r.State == Unknown:
			nodes[r.Node] = IsUnknown
		case r.Silent:
			nodes[r.Node] = IsSilent
		default:
			nodes[r.Node] = IsWell
		}
	}
	return nodes
}

// problemsIn returns the warnings and critical findings of r, which is one of all.
func problemsIn(r Report, all []Report) (problems []Problem) {
	if r.Node != r.ToldBy && (r.State == Gone || r.State == Refused) {
		return unlistedLoss(r, all)
	}
	if r.Silent {
		problems = append(problems, problemOf(r, Declared(NodeDown, Finding{
			Node:   r.Node,
			Sudden: !r.Busy,
			Text:   r.Node + " is connected, but doesn't answer the master in time.",
			Remedy: "Check its load and its network, and run 'testudo doctor' there.",
		})))
	}
	for _, f := range r.Findings {
		isTotal := f.Node == "" && (f.Kind == AbsentWorker || f.Kind == RefusedPeer) // each of these nodes has a report
		if f.Severity != Note && !isTotal {
			problems = append(problems, problemOf(r, f))
		}
	}
	return problems
}

// unlistedLoss returns the problem of the lost node that r describes, unless it is among the first
// maxLost, which the master's own report lists.
func unlistedLoss(r Report, all []Report) []Problem {
	if slices.ContainsFunc(Lost(all), func(f Finding) bool { return f.Node == r.Node }) {
		return nil
	}

	var f Finding
	if len(r.Findings) > 0 {
		f = r.Findings[0]
	}
	f.Node = r.Node
	f.Severity = Warning
	f.Text = strings.TrimSpace(r.Summary + " " + f.Text)
	f.Kind = AbsentWorker
	if r.State == Refused {
		f.Kind = RefusedPeer
	}
	return []Problem{problemOf(r, f)}
}

// problemOf attributes a finding of r to its node.
func problemOf(r Report, f Finding) Problem {
	p := Problem{Finding: withName(r, f), namesNode: f.Node != "" || f.Kind != ""}
	if !p.namesNode {
		p.Node = cmp.Or(r.Node, r.ToldBy)
		p.Text = strings.TrimPrefix(p.Text, onThisNode)
		p.Text = strings.TrimPrefix(p.Text, onNode(r.Node))
	}
	if p.Node != "" {
		p.Nodes = []string{p.Node}
	}
	return p
}

// withName derives the name of a finding that has none from its kind or its report.
func withName(r Report, f Finding) Finding {
	switch {
	case f.Name != "":
	case f.Kind != "":
		return Declared(f.Kind.declaration(), f)
	case r.State == Unknown:
		return Declared(NoMaster, f)
	}
	return f
}

func isSettling(p Problem, now time.Time) bool {
	isAboutFiles := p.Name == FilesBehind.Name || p.Name == filesLeftOut.Name
	return isAboutFiles && p.Since != nil && !now.IsZero() && now.Sub(*p.Since) < SettleTime
}

// isExplained reports whether p only follows from the loss of its node, or from another problem
// that is at least as severe.
func (a *Assessment) isExplained(p Problem, all []Problem) bool {
	isLost := a.Nodes[p.Node] == IsDown || a.Nodes[p.Node] == IsSilent
	if p.isAilment() {
		isOwnReport := func(q Problem) bool { return q.Name == p.Name && q.Node == p.Node && !q.isAilment() }
		return !isLost && slices.ContainsFunc(all, isOwnReport)
	}
	if isLost && p.Name != NodeDown.Name && p.Name != NodeRefused.Name {
		return true
	}
	return slices.ContainsFunc(all, func(cause Problem) bool {
		if p.Name == MemberUnwell.Name && cause.Node == p.Node && cause.Severity == Critical {
			return true // any critical condition makes a member unready
		}
		if p.Name == NodeDown.Name && cause.Node == p.Node && cause.isAilment() && cause.Name == "disk-hung" {
			return true // CoveredBy can't say this, because Testudo 0.4 would then hide both problems
		}
		isMutual := slices.Contains(cause.CoveredBy, p.Name)            // neither would be shown
		reaches := cause.Node == p.Node || cause.Shared && !p.namesNode // no worker may hide the loss of another node
		return slices.Contains(p.CoveredBy, cause.Name) && reaches && cause.Severity >= p.Severity && !isMutual
	})
}

// add appends p to the problems, or merges it with the one that it repeats.
func (a *Assessment) add(p Problem) {
	i := slices.IndexFunc(a.Problems, p.repeats)
	if i < 0 {
		a.Problems = append(a.Problems, p)
		return
	}
	known := &a.Problems[i]
	if p.Node != "" && !slices.Contains(known.Nodes, p.Node) {
		known.Nodes = append(known.Nodes, p.Node)
		known.others = append(known.others, p.Finding)
	}
	known.Sudden = known.Sudden || p.Sudden
	known.Planned = known.Planned || p.Planned
	if p.Election { // the election also says what a further failure would do
		known.Election = true
		known.Text = p.Text
		known.Remedy = p.Remedy
	}
}

// repeats reports whether p and q describe the same fault.
func (p Problem) repeats(q Problem) bool {
	switch {
	case p.Name != q.Name:
		return false
	case p.Shared && q.Shared:
		return p.Severity == q.Severity
	case p.Name == "" || p.Node == "" || p.Version: // the name alone doesn't identify these
		return p.Node == q.Node && p.Text == q.Text
	}
	return p.Node == q.Node
}

// markTroubled changes the standing of the connected nodes that have problems.
func (a *Assessment) markTroubled(reports []Report) {
	for _, p := range a.Problems {
		for _, node := range p.Nodes {
			hasReport := slices.ContainsFunc(reports, func(r Report) bool { return r.Node == node })
			switch {
			case !hasReport && p.Name == NodeDown.Name: // a witness
				a.Nodes[node] = IsSilent
			case !hasReport || a.Nodes[node] == IsWell:
				a.Nodes[node] = HasProblems
			}
		}
	}
}

// addGaps says which present nodes haven't told everything, and adds each report's remark.
func (a *Assessment) addGaps(reports []Report) {
	for _, r := range reports {
		isChecked := slices.ContainsFunc(reports, func(other Report) bool { return other.Node == r.Node && other.Checked })
		if a.Nodes[r.Node].IsPresent() && !isChecked {
			a.Unchecked = appendOnce(a.Unchecked, r.Node)
		}
		if r.Remark != "" {
			a.Notes = appendOnce(a.Notes, r.Remark)
		}
		if r.Abridged {
			a.Abridged = appendOnce(a.Abridged, r.Node)
		}
	}

	if a.Unchecked != nil {
		a.Notes = append(a.Notes, UncheckedNote(a.Unchecked))
	}
	if a.Abridged != nil {
		a.Notes = append(a.Notes, "There are more problems on "+ListNodes(a.Abridged)+"; run 'testudo doctor' there.")
	}
}

// UncheckedNote returns a sentence that names the checks missing for the given nodes.
func UncheckedNote(nodes []string) string {
	return "Not everything is known about " + ListNodes(nodes) +
		": disks, certificates and files of settings aren't checked if the node or its master runs Wazuh."
}

func appendOnce(names []string, name string) []string {
	if slices.Contains(names, name) {
		return names
	}
	return append(names, name)
}
