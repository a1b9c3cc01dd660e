package webui

import (
	"slices"
	"strings"
	"time"

	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/health"
)

// verdict is the headline of a view, rendered by {{template "verdict" .}}. This file has
// the verdict on the cluster, and safety.go the one on the hosts.
type verdict struct {
	Tone  tone
	Title string // one sentence
	Short string // short form, for the window's title and the badge on other pages

	// The explanation consists of Lead, Time and Text, shown in that order. Lead and Time
	// are optional.
	Lead string
	Time time.Time
	Text string
}

// verdict returns the overall health summary for the cluster and its open tasks.
func (c *cluster) verdict(tasks []task) verdict {
	if c.NoMaster != nil {
		return c.noMasterVerdict()
	}
	if down := c.names(health.Gone); len(down) > 0 {
		return c.downVerdict(down)
	}
	subject := "The cluster"
	if c.Partial {
		subject = "The part of the cluster that you may see"
	}
	if len(tasks) == 0 && len(c.health.Unchecked) > 0 {
		text := c.allNodes("is", "are") + " connected. " + strings.Join(c.health.Notes, " ")
		return verdict{Tone: good, Short: "No problem is known", Title: "No problem is known.", Text: text}
	}
	if len(tasks) == 0 {
		return verdict{Tone: good, Short: "The cluster is well", Title: subject + " is well.", Text: c.wellText()}
	}
	things := capitalise(spelled(len(tasks))) + plural(len(tasks), " thing needs", " things need") + " attention."
	v := verdict{Tone: warn, Short: "Cluster: " + count(len(tasks), "thing", "things") + " to do", Title: subject + " works. " + things}
	v.Text = c.allNodes("is", "are") + " connected."
	if len(c.Nodes) == 1 {
		v.Text = c.Nodes[0].Name + " is running."
	}
	if tasks[0].Tone == bad {
		v.Tone, v.Title, v.Text = bad, subject+" works only in part. "+things, "The most urgent comes first."
	}
	if c.health.Unchecked != nil {
		v.Text += " " + health.UncheckedNote(c.health.Unchecked)
	}
	return v
}

// allNodes starts a sentence about the connected nodes, such as "Both nodes are". one and
// many are the verb phrase in the singular and the plural.
func (c *cluster) allNodes(one, many string) string {
	switch names := c.names(health.Well); len(names) {
	case 1:
		return names[0] + " " + one
	case 2:
		return "Both nodes " + many
	default:
		return "All " + spelled(len(names)) + " nodes " + many
	}
}

func (c *cluster) wellText() string {
	text := c.allNodes("works", "work")
	switch {
	case slices.ContainsFunc(c.Nodes, func(n clusterview.Node) bool { return !n.Master && !n.InStep }):
		return text + ". Files are being compared or transferred."
	case len(c.Nodes) > 1:
		return text + " and have the same files."
	}
	return text + "."
}

func (c *cluster) noMasterVerdict() verdict {
	v := verdict{
		Tone: bad, Short: "No master", Title: c.Here + " can’t reach the master.",
		Text: "The master may be down, or " + c.Here + " may be cut off. This page shows only what " + c.Here + " knows.",
	}
	if !c.NoMaster.Since.IsZero() {
		v.Lead, v.Time = "This began", c.NoMaster.Since
	}
	if e := c.Election(); e != nil && !e.ChangesPossible && !e.Since.IsZero() {
		v.Lead, v.Time = "This began", e.Since
	}
	return v
}

func (c *cluster) downVerdict(down []string) verdict {
	v := verdict{Tone: bad, Short: capitalise(spelled(len(down))) + " nodes are down"}
	if len(down) == 1 {
		v.Short = down[0] + " is down"
		v.lostSince(c.Find(down[0]).Since)
	}
	v.Title = v.Short + "."
	if others := c.names(health.Well); len(others) == 1 {
		v.Text = others[0] + " is still running. "
	} else if len(others) > 1 {
		v.Text = "The other " + spelled(len(others)) + " nodes are connected. "
	}
	v.Text += "Agents move to another node only if they know its address or use a load balancer."
	return v
}

// lostSince says when the master lost a node. The time is zero for a node that an elected master has never met.
func (v *verdict) lostSince(since time.Time) {
	if !since.IsZero() {
		v.Lead = "The master lost contact with it"
		v.Time = since
	}
}

// badge returns the state that other pages show in their header, or nil if all is well or
// the user may not see the state.
func (h *Handler) badge(r *request) *state {
	if r.who.User == "" {
		return nil
	}
	c, err := h.visibleCluster(r)
	if err != nil {
		return nil
	}
	if v := c.verdict(c.tasks()); v.Tone != good {
		return &state{v.Tone, v.Short}
	}
	return nil
}

// plural returns one if n is 1, and many otherwise.
func plural(n int, one, many string) string {
	if n == 1 {
		return one
	}
	return many
}

// spelled returns a small number as a word.
func spelled(n int) string {
	if words := strings.Fields("no one two three four five six seven eight nine"); n < len(words) {
		return words[n]
	}
	return number(n)
}

// nodeList joins the names of nodes for a sentence: "a, b and c". For more than three
// nodes, it returns their number instead.
func nodeList(names []string) string {
	switch n := len(names); {
	case n > 3:
		return number(n) + " nodes"
	case n > 1:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return strings.Join(names, "")
}

// capitalise begins text with a capital letter, unless its first word is a path or a
// name with digits.
func capitalise(text string) string {
	first, _, _ := strings.Cut(text, " ")
	if first == "" || first[0] < 'a' || first[0] > 'z' || strings.ContainsAny(strings.TrimSuffix(first, "."), "/._-0123456789") {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}

// sentence capitalises text and ends it with a full stop.
func sentence(text string) string { return strings.TrimSuffix(capitalise(text), ".") + "." }
