package fleetapi

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/terminal"
)

// The limits of an answer's lacks. Agents choose a part of some reasons.
const (
	maxReasons    = 200
	alwaysNamed   = 20     // the agents of each Lack
	maxExtraNames = 50_000 // further agents of all lacks together, with Query.NamesAll
)

// namedFeeds is the most feeds that Coverage.Sentences lists: enough for an answer about one system.
const namedFeeds = 2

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
		list = append(list, Lack{Reason: c.reason, IsPartial: c.isPartial, Count: lack.Count, Agents: lack.Agents})
	}
	slices.SortFunc(list, func(a, b Lack) int {
		return cmp.Or(oneIf(a.IsPartial)-oneIf(b.IsPartial), b.Count-a.Count, strings.Compare(a.Reason, b.Reason))
	})
	return list
}

// IsOfScan reports whether the answer rests on a scan for vulnerabilities.
func (c *Coverage) IsOfScan() bool { return c.Counts != nil || c.Uncovered != nil }

// merge adds the coverage of a later page.
func (c *Coverage) merge(later *Coverage) {
	c.IsPending = c.IsPending || later.IsPending
	c.IsImpaired = c.IsImpaired || later.IsImpaired
	for _, note := range later.Notes {
		c.note(note)
	}
	for _, f := range later.Feeds {
		i := slices.IndexFunc(c.Feeds, func(known Feed) bool { return known.Name == f.Name })
		switch {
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
	isCut := at >= 0 && c.Lacks[at].Count > len(c.Lacks[at].Agents)
	switch {
	case len(added) == 0, isCut: // a cut list may count them already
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
	return append(sentences, c.remarks(namedFeeds)...)
}

// remarks returns the sentences that aren't about certain agents. Of more than maxFeeds feeds, it
// names only the oldest.
func (c *Coverage) remarks(maxFeeds int) []string {
	sentences := slices.Clone(c.Notes)
	if c.IsPending {
		sentences = append(sentences, "Nodes are still reading their agents' facts; ask again in a moment.")
	}
	if len(c.Feeds) > maxFeeds {
		return append(sentences, summariseFeeds(c.Feeds))
	}
	for _, f := range c.Feeds {
		sentence := "Feed: " + describeFeed(f)
		if f.IsOld {
			sentence += ", outdated"
		}
		sentences = append(sentences, sentence+".")
	}
	return sentences
}

func describeFeed(f Feed) string {
	return fmt.Sprintf("%s of %s (%s old)", f.Name, f.Published.UTC().Format(time.DateOnly), terminal.Plural(f.AgeDays, "day"))
}

func summariseFeeds(feeds []Feed) string {
	outdated := 0
	for _, f := range feeds {
		outdated += oneIf(f.IsOld)
	}
	count := terminal.Plural(len(feeds), "feed")
	if outdated > 0 {
		count += fmt.Sprintf(", %d outdated", outdated)
	}
	oldest := slices.MinFunc(feeds, func(a, b Feed) int { return a.Published.Compare(b.Published) })
	return count + "; the oldest is " + describeFeed(oldest) + "."
}

// pluralOpenings has the plural of each opening of a reason whose subject is the agent.
var pluralOpenings = map[string]string{
	"it has ":     "they have ",
	"it hasn't ":  "they haven't ",
	"it isn't ":   "they aren't ",
	"it doesn't ": "they don't ",
	"its ":        "their ",
}

// Why returns the reason, in the plural if it is about several agents.
func (l Lack) Why() string {
	if l.Count == 1 {
		return l.Reason
	}
	for singular, plural := range pluralOpenings {
		if rest, found := strings.CutPrefix(l.Reason, singular); found {
			return plural + strings.ReplaceAll(rest, " its ", " their ")
		}
	}
	return l.Reason
}

func (c *Coverage) explain(l Lack, maxNames int) string {
	names := make([]string, min(maxNames, len(l.Agents)))
	for i := range names {
		names[i] = strings.TrimSpace(l.Agents[i].ID + " " + l.Agents[i].Name)
	}
	list := terminal.ListSome(names, l.Count)
	verdict := "not covered"
	switch {
	case l.IsPartial:
		verdict = "covered in part"
	case c.IsOfScan():
		verdict = "not scanned"
	}
	return fmt.Sprintf("%s %s (%s): %s.", terminal.Plural(l.Count, "agent"), verdict, list, strings.TrimSuffix(l.Why(), "."))
}
