package alertsearch

import (
	"fmt"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/terminal"
	"testudo/internal/platform/timeorder"
)

// Cause says why alerts are gone.
type Cause string

// The causes of a Loss.
const (
	Left       Cause = "left"       // the node was forgotten or renamed
	Vanished   Cause = "vanished"   // the node lacks a file that it had, or the end of one
	Restored   Cause = "restored"   // the node may have raised alerts after its backup
	Unanalysed Cause = "unanalysed" // the node lost events before their alerts were on disk
)

// Loss is a period whose alerts a node had, and no node has now. It says nothing about agents.
type Loss struct {
	Node     string    `json:"node"`
	From     time.Time `json:"from,omitzero"`   // zero if unknown
	Until    time.Time `json:"until"`           // inclusive
	Newest   time.Time `json:"newest,omitzero"` // the last of the alerts that the master has seen
	Cause    Cause     `json:"cause"`
	Accepted bool      `json:"accepted"` // by an operator; searches then only mention the loss
}

// Coverage is the master's knowledge of lost alerts, and of outages.
type Coverage struct {
	Losses  []Loss   `json:"losses,omitempty"`
	Outages []Outage `json:"outages,omitempty"` // the oldest first
	Spells  []Spell  `json:"spells,omitempty"`
	Caveat  Caveat   `json:"caveat,omitzero"`

	ArchivesCaveat Caveat `json:"archives_caveat,omitzero"` // applies only to searches of the archives
}

// isOpen reports whether an operator may yet accept a loss or an outage.
func (c Coverage) isOpen() bool {
	return slices.ContainsFunc(c.Losses, Loss.isOpen) || slices.ContainsFunc(c.Outages, Outage.IsOpen)
}

// Caveat says why a list of losses may be incomplete. It is zero if the list is complete.
type Caveat struct {
	Text  string    `json:"text"`
	Until time.Time `json:"until,omitzero"` // if set, later losses are all listed
}

// And returns a caveat that has the texts of both.
func (c Caveat) And(other Caveat) Caveat {
	switch {
	case other.Text == "":
		return c
	case c.Text == "":
		return other
	}
	both := Caveat{Text: c.Text + " " + other.Text}
	if !c.Until.IsZero() && !other.Until.IsZero() {
		both.Until = timeorder.Later(c.Until, other.Until)
	}
	return both
}

// notes returns the text for an answer that begins at since, unless the caveat ends before that.
func (c Caveat) notes(since time.Time) []string {
	isOver := !c.Until.IsZero() && c.Until.Before(since)
	if c.Text == "" || isOver {
		return nil
	}
	return []string{c.Text}
}

// Period returns words such as "from … to …", widened to whole minutes.
func (l Loss) Period() string {
	end := minute(l.Until.Add(time.Minute))
	if l.From.IsZero() {
		return "before " + end
	}
	return "from " + minute(l.From) + " to " + end
}

func (l Loss) reason() string {
	switch l.Cause {
	case Left:
		return "It has left the cluster with its alerts " + l.Period() + "."
	case Restored:
		return "It was restored from a backup, which lacks any alerts " + l.Period() + "."
	case Unanalysed:
		return "It lost events " + l.Period() + ", so alerts may be missing; its log has the cause."
	default:
		return "Its alerts " + l.Period() + " are no longer in its files."
	}
}

// overlaps reports whether l reaches into the times from since to just before until. Zero is no limit.
func (l Loss) overlaps(since, until time.Time) bool {
	return !l.Until.Before(since) && isBefore(l.From, until)
}

func (l Loss) isOpen() bool { return !l.Accepted }

// lossesIn returns the losses that can have had matches of a valid query.
func lossesIn(all []Loss, text string, since, until time.Time) []Loss {
	query, _ := alertquery.Parse(text)
	return slices.DeleteFunc(slices.Clone(all), func(l Loss) bool {
		return !l.overlaps(since, until) || !mayMatchOn(query, l.Node)
	})
}

func howToAccept(node string) string {
	return fmt.Sprintf(" An operator can accept this with 'testudo alerts gaps accept %s'.", terminal.EscapeArg(node))
}

// describeLosses returns a gap with the advice for each open loss, and a note for each accepted one.
func describeLosses(losses []Loss, advice func(node string) string) (gaps []Gap, notes []string) {
	for _, l := range losses {
		switch {
		case l.Accepted && l.Cause == Unanalysed:
			notes = append(notes, l.Node+" may lack alerts "+l.Period()+". An operator has accepted this gap.")
		case l.Accepted:
			notes = append(notes, "The alerts of "+l.Node+" "+l.Period()+" are gone. An operator has accepted this gap.")
		default:
			gaps = append(gaps, Gap{Node: l.Node, Partial: true, Reason: l.reason() + advice(l.Node)})
		}
	}
	return gaps, notes
}

// merge combines the answers of the nodes, as the function merge does, and adds the losses and outages.
func (r *round) merge() (*Result, wanted) {
	found, more := merge(r.request, r.withBucket(), r.unknown)
	r.fromBucket.describe(found, alertbucket.Folder{Archives: r.Archives}.Kind())
	losses := r.unfilled
	if !r.isFilled {
		losses = r.unsaved()
	}
	advice := howToAccept
	if r.fromBucket != nil && r.fromBucket.err != nil { // describe has added a gap for each node with a loss
		losses = r.unsavedAtLastCheck(losses)
		advice = func(string) string { return "" }
	}
	gaps, notes := describeLosses(losses, advice)
	since, until := r.bounds()
	outageGaps, outageNotes := describeOutages(r.outages, since, until)
	found.Gaps = slices.Concat(found.Gaps, gaps, outageGaps, r.misdatedGaps())
	found.Notes = slices.Concat(found.Notes, notes, outageNotes, r.caveats)
	found.hasOpenLoss = len(gaps)+len(outageGaps) > 0
	return found, more
}

// isLost reports whether one of the losses is of a node's stored alerts between since and until.
func isLost(losses []Loss, node string, since, until time.Time) bool {
	return slices.ContainsFunc(losses, func(l Loss) bool {
		return l.Node == node && l.Cause != Unanalysed && l.overlaps(since, until)
	})
}
