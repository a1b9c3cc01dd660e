package health

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Kind says why a node is lost. A lost node is one that isn't connected to the master,
// although it was earlier or is trying to connect.
type Kind string

// Kinds of lost nodes.
const (
	AbsentWorker      Kind = "absent"        // was connected earlier
	UndecryptablePeer Kind = "undecryptable" // has a different cluster key or clock, so we can't read its name
	RefusedPeer       Kind = "refused"       // rejected for its node name, cluster name or version
)

// declaration returns the problem of this kind. None is critical, because the master itself still works.
func (k Kind) declaration() status.Declaration {
	switch k {
	case AbsentWorker:
		return NodeDown
	case RefusedPeer:
		return NodeRefused
	}
	return peerUnreadable
}

// maxLost is the maximum number of lost nodes of one kind that are reported
// individually.
const maxLost = 10

// Lost returns the findings that concern lost nodes (see Kind).
func Lost(reports []Report) (lost []Finding) {
	for _, r := range reports {
		for _, f := range r.Findings {
			if f.Kind != "" {
				lost = append(lost, f)
			}
		}
	}
	return lost
}

// LostSnapshot describes the nodes that should be connected to a master but aren't.
type LostSnapshot struct {
	Findings []Finding `json:"lost,omitempty"`

	summary string // counts the lost nodes in words, such as "1 worker is absent"
	counts  map[Kind]int
}

// Measure implements status.Measurer.
func (s LostSnapshot) Measure(m status.Samples) {
	for kind, n := range s.counts {
		m.Gauge("lost_nodes", "Nodes that are not connected to this master, by kind (absent, undecryptable, refused).",
			float64(n), "kind", string(kind))
	}
}

// LostNodes returns the absent workers and the rejected peers that r knows of.
func LostNodes(r Registry) LostSnapshot {
	var findings []Finding
	var clauses []string
	counts := make(map[Kind]int)
	add := func(kind Kind, n int, singular, plural string, finding func(int) Finding) {
		counts[kind] = n
		for i := range min(n, maxLost) {
			f := finding(i)
			f.Kind = kind
			findings = append(findings, Declared(kind.declaration(), f))
		}
		if n > maxLost {
			findings = append(findings, Finding{
				Kind: kind, Severity: Warning, Text: fmt.Sprintf("In all, %d %s.", n, plural),
				Remedy: "'testudo status' lists all nodes whose name is known.",
			})
		}
		if n == 1 {
			clauses = append(clauses, "1 "+singular)
		} else if n > 1 {
			clauses = append(clauses, fmt.Sprint(n, " ", plural))
		}
	}
	absent, peers, refusals := r.Absent(), r.Undecryptable(), r.Refusals()
	add(AbsentWorker, len(absent), "worker is absent", "workers are absent",
		func(i int) Finding { return absentWorker(absent[i]) })
	add(UndecryptablePeer, len(peers), "peer can't be decrypted", "peers can't be decrypted",
		func(i int) Finding { return undecryptablePeer(peers[i], absent) })
	add(RefusedPeer, len(refusals), "node is refused", "nodes are refused",
		func(i int) Finding { return refusedPeer(refusals[i]) })
	return LostSnapshot{findings, strings.Join(clauses, " and "), counts}
}

func absentWorker(d member.Departure) Finding {
	text := fmt.Sprintf("Worker %s (%s) is absent; last seen %s.", d.Name, d.Address, formatTime(d.Ended))
	switch {
	case d.Ended.IsZero() && d.Address == "":
		text = fmt.Sprintf("Worker %s is absent; it hasn't connected to this master.", d.Name)
	case d.Ended.IsZero():
		text = fmt.Sprintf("%s (%s) is absent; it hasn't connected to this master.", d.Name, d.Address)
	}
	return Finding{
		Node: d.Name, Address: d.Address, Since: optionalTime(d.Ended), Text: text,
		Remedy: fmt.Sprintf("'testudo doctor %s' shows details. %s", d.Name, forgetHint(d.Name)),
	}.after(d.Parting)
}

func forgetHint(name string) string {
	return fmt.Sprintf("If it has left permanently, run 'testudo ctl forget %s'.", name)
}

// undecryptablePeer returns the finding for a peer whose first message (the hello)
// can't be decrypted. If absent workers had the same address, the finding suggests that
// the peer is one of them.
func undecryptablePeer(s member.Stranger, absent []member.Departure) Finding {
	f := Finding{
		Address: s.Address, Since: optionalTime(s.Since), Code: errcode.Decrypt,
		Text:   fmt.Sprintf("A peer at %s has a different cluster key: its hello can't be decrypted", s.Address),
		Remedy: "Set the master's <key> in the <cluster> section of etc/ossec.conf on that node, and restart it.",
	}
	if s.NoKey {
		f.Text = fmt.Sprintf("A peer at %s uses a shared key, but this master has none", s.Address)
		f.Remedy = sentence("give that node an identity by running 'testudo join --again --token-file -' there; or " + member.NoKeyRemedy)
	}
	if s.WrongClock {
		f.Code = 0
		f.Text = fmt.Sprintf("A peer at %s has a different time: its hello is outside limits.token_age", s.Address)
		f.Remedy = "Synchronise the clocks of all nodes with NTP."
	}
	f.Text += fmt.Sprintf(" (%s, last at %s).", formatTimes(s.Times), formatTime(s.Last))
	var names []string
	for _, d := range absent {
		if d.Address == s.Address {
			names = append(names, d.Name)
		}
	}
	if len(names) > 0 && len(names) <= maxLost {
		f.Text += fmt.Sprintf(" It may be %s.", strings.Join(names, " or "))
	}
	return f
}

func refusedPeer(r member.Refusal) Finding {
	code, advice := refusalAdvice(r)
	return Finding{
		Node: r.Name, Address: r.Address, Since: optionalTime(r.Since), Code: code,
		Text: fmt.Sprintf("Node %s (%s) is refused: %s. It presents cluster %s and version %s.",
			logging.Quote(r.Name), r.Address, refusalText(r), logging.Quote(r.Cluster), logging.Quote(r.Version)),
		Remedy: cmp.Or(advice, "Correct the <cluster> section of etc/ossec.conf on that node."),
	}
}

// refusalText says why the master has refused a node, without the remedy.
func refusalText(r member.Refusal) string {
	if cause, _, ok := member.SplitRefusal(r.Numbered); ok {
		return cause
	}
	return logging.Quote(r.Numbered.Error())
}

// formatTime formats t in UTC for use in a sentence.
func formatTime(t time.Time) string { return t.UTC().Format(time.DateTime + " MST") }
