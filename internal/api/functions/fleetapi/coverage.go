package fleetapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/screen"
)

// The limits of an answer's lacks. Agents choose a part of some reasons.
const (
	maxReasons    = 200
	alwaysNamed   = 20     // the agents of each Lack
	maxExtraNames = 50_000 // further agents of all lacks together, with Query.NamesAll
)

const day = 24 * time.Hour

// cause identifies a Lack.
type cause struct {
	reason    string
	isPartial bool
}

// lacks collects the lacks of an answer. The zero value is empty.
type lacks struct {
	byCause    map[cause]*Lack
	extraNames int
}

func (l *lacks) add(c cause, a Agent, namesAll bool) {
	if l.byCause == nil {
		l.byCause = map[cause]*Lack{}
	}
	if l.byCause[c] == nil && len(l.byCause) >= maxReasons {
		c.reason = "further reasons; ask about fewer agents to see them"
	}
	lack := valueOf(l.byCause, c)
	if n := len(lack.Agents); n > 0 && lack.Agents[n-1] == a {
		return
	}
	lack.Count++
	switch {
	case len(lack.Agents) < alwaysNamed:
		lack.Agents = append(lack.Agents, a)
	case namesAll && l.extraNames < maxExtraNames:
		lack.Agents = append(lack.Agents, a)
		l.extraNames++
	}
}

// sorted puts missing agents before incomplete ones, and then the largest lacks first.
func (l *lacks) sorted() []Lack {
	list := make([]Lack, 0, len(l.byCause))
	for c, lack := range l.byCause {
		list = append(list, Lack{c.reason, c.isPartial, lack.Count, lack.Agents})
	}
	slices.SortFunc(list, func(a, b Lack) int {
		return cmp.Or(oneIf(a.IsPartial)-oneIf(b.IsPartial), b.Count-a.Count, strings.Compare(a.Reason, b.Reason))
	})
	return list
}

// merge adds the coverage of a later page.
func (c *Coverage) merge(later *Coverage) {
	c.IsPending = c.IsPending || later.IsPending
	c.IsImpaired = c.IsImpaired || later.IsImpaired
	for _, note := range later.Notes {
		c.note(note)
	}
	for _, f := range later.Feeds {
		switch i := slices.IndexFunc(c.Feeds, func(known Feed) bool { return known.Name == f.Name }); {
		case i < 0:
			c.Feeds = append(c.Feeds, f)
		case !c.Feeds[i].Published.Equal(f.Published):
			c.note("The feed " + string(f.Name) + " was replaced while the rows were read.")
		}
	}
	for _, l := range later.Lacks {
		c.mergeLack(l)
	}
}

func (c *Coverage) mergeLack(later Lack) {
	isNamed := map[string]bool{}
	at := -1
	for i, l := range c.Lacks {
		isSame := l.Reason == later.Reason && l.IsPartial == later.IsPartial
		if isSame {
			at = i
		}
		if isSame || !l.IsPartial {
			for _, a := range l.Agents {
				isNamed[a.ID] = true
			}
		}
	}
	added := slices.DeleteFunc(later.Agents, func(a Agent) bool { return isNamed[a.ID] })
	switch {
	case len(added) == 0, at >= 0 && c.Lacks[at].Count > len(c.Lacks[at].Agents): // a cut list may count them already
		return
	case at < 0:
		c.Lacks = append(c.Lacks, Lack{later.Reason, later.IsPartial, len(added), added})
	default:
		c.Lacks[at].Agents = append(c.Lacks[at].Agents, added...)
		c.Lacks[at].Count += len(added)
	}
	if !later.IsPartial {
		c.Covered = max(0, c.Covered-len(added))
	}
}

// Sentences describes the lacks, the notes and the feeds' ages. It names up to 20 agents of each
// Lack. The sentences hold agents' texts, which the caller must escape.
func (c *Coverage) Sentences() []string {
	sentences := make([]string, 0, len(c.Lacks))
	for _, l := range c.Lacks {
		sentences = append(sentences, c.explain(l, alwaysNamed))
	}
	return append(sentences, c.remarks()...)
}

// remarks returns the sentences that aren't about certain agents.
func (c *Coverage) remarks() []string {
	sentences := slices.Clone(c.Notes)
	if c.IsPending {
		sentences = append(sentences, "Nodes are still reading their agents' facts; ask again in a moment.")
	}
	ages := make([]string, len(c.Feeds))
	for i, f := range c.Feeds {
		age := screen.Plural(f.AgeDays, "day") + " old"
		if f.IsOld {
			age += ", outdated"
		}
		ages[i] = fmt.Sprintf("%s of %s (%s)", f.Name, f.Published.UTC().Format(time.DateOnly), age)
	}
	if len(ages) > 0 {
		sentences = append(sentences, "Feeds: "+strings.Join(ages, ", ")+".")
	}
	return sentences
}

func (c *Coverage) explain(l Lack, maxNames int) string {
	names := make([]string, min(maxNames, len(l.Agents)))
	for i := range names {
		names[i] = strings.TrimSpace(l.Agents[i].ID + " " + l.Agents[i].Name)
	}
	list := strings.Join(names, ", ")
	if l.Count > len(names) {
		list += fmt.Sprintf(" and %d more", l.Count-len(names))
	}
	verdict := "not covered"
	switch {
	case l.IsPartial:
		verdict = "covered in part"
	case c.Counts != nil:
		verdict = "not scanned"
	}
	return fmt.Sprintf("%s %s (%s): %s.", screen.Plural(l.Count, "agent"), verdict, list, strings.TrimSuffix(l.Reason, "."))
}
