package agentdb

import (
	"context"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/jsontext"
)

// FollowCopies stores the master's states on a worker, unless the worker knows better.
func (s *Store) FollowCopies(ctx context.Context, copies []agentreport.Copy) (o agentreport.Outcome, err error) {
	err = s.eachCopy(ctx, copies, func(t *tx, c *agentreport.Copy) error {
		return t.followCopy(c, &o)
	})
	return o, err
}

// AdoptCopies stores a worker's states on the master, if they are later than the master's. They must
// have their rows. Unless onlyNode is "", a state that names another node must date from before
// the store was opened: a restored master lacks such states, and they can't replace anything that it
// has heard since.
func (s *Store) AdoptCopies(ctx context.Context, copies []agentreport.Copy, onlyNode string) error {
	return s.eachCopy(ctx, copies, func(t *tx, c *agentreport.Copy) error {
		ours, known := t.get(c.ID)
		if !known || uint64(ours.key) != c.Key || !t.overrules(c.Connection, ours.connection()) {
			return nil
		}

		row, err := parseCopiedRow(c, &ours)
		if err != nil {
			return err
		}
		isHearsay := onlyNode != "" && row.columns[colNodeName].text != onlyNode
		if isHearsay && max(c.Keepalive, c.DisconnectedAt) >= s.openedAt {
			return nil
		}

		if err := t.writeCopiedRow(&ours, row, 0); err != nil {
			return err
		}
		return t.setConnection(c.ID, c.Connection)
	})
}

func (s *Store) eachCopy(ctx context.Context, copies []agentreport.Copy, store func(*tx, *agentreport.Copy) error) error {
	for batch := range slices.Chunk(copies, reportBatch) {
		err := s.write(ctx, false, func(t *tx) error {
			for i := range batch {
				if err := store(t, &batch[i]); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// overrules reports whether a worker's state replaces the master's. A state from the future doesn't.
func (t *tx) overrules(workers, masters agentreport.Connection) bool {
	latest := max(workers.Keepalive, workers.DisconnectedAt)
	isPlausible := workers.Status != agent.NeverConnected && latest <= t.time+clockSlack
	return isPlausible && workers.Supersedes(masters)
}

// followCopy stores one of the master's states, or notes in o why it doesn't.
func (t *tx) followCopy(c *agentreport.Copy, o *agentreport.Outcome) error {
	ours, known := t.get(c.ID)
	isSameAgent := known && uint64(ours.key) == c.Key
	isHere := ours.node == t.s.o.Node
	isDescribed := ours.description() == c.Description
	hasUnsentNews := ours.syncreq && (isDescribed || !c.Supersedes(ours.connection()))
	hasRow := isDescribed && (isHere || c.Fingerprint == 0 || c.Fingerprint == ours.fingerprint)

	switch {
	case isSameAgent && isHere && ours.knowsFirstHand(c):
	case isSameAgent && t.overrules(ours.connection(), c.Connection):
		o.Newer = append(o.Newer, c.ID)
	case c.Status == agent.NeverConnected:
	case !isSameAgent, hasUnsentNews:
		o.NotYet = append(o.NotYet, c.ID)
	case hasRow:
		return t.setConnection(c.ID, c.Connection)
	case len(c.Row) == 0:
		o.NeedRow = append(o.NeedRow, c.ID)
	default:
		row, err := parseCopiedRow(c, &ours)
		if err != nil {
			return err
		}
		if err := t.writeCopiedRow(&ours, row, c.Fingerprint); err != nil {
			return err
		}
		return t.setConnection(c.ID, c.Connection)
	}
	return nil
}

// knowsFirstHand reports whether a worker keeps the state of its own agent, and has nothing to tell
// the master besides its usual reports.
func (r *record) knowsFirstHand(masters *agentreport.Copy) bool {
	if !r.isConnected() { // the master lets the agent time out by itself
		return r.alert == agentreport.AlertOwed && masters.IsConnected() && masters.Keepalive == r.keepalive
	}
	isEcho := masters.IsConnected() && masters.Description == r.description()
	return isEcho || !masters.Supersedes(r.connection())
}

// parseCopiedRow parses c.Row. The row can't rename the agent, or give labels to another.
func parseCopiedRow(c *agentreport.Copy, ours *record) (*infoRow, error) {
	row := new(infoRow)
	scan := newScanner(string(c.Row))
	if jsontext.Validate(scan.Rest(), maxDepth) != nil || !scan.infoRow(row) {
		return nil, ErrSyntax
	}
	row.columns[colName] = value{kind: text, text: ours.name}
	row.hasLabels = true
	for i := range row.labels {
		row.labels[i].id = int32(c.ID)
	}
	return row, nil
}

// writeCopiedRow is like writeReported. An agent of this node gets no fingerprint, so that its next
// keep-alive is stored whole.
func (t *tx) writeCopiedRow(ours *record, row *infoRow, fingerprint uint64) error {
	if row.columns[colNodeName].text == t.s.o.Node {
		fingerprint = 0
	}
	return t.writeReported(ours, row, fingerprint)
}

// setConnection stores the values of an existing agent that change often.
func (t *tx) setConnection(id agent.ID, c agentreport.Connection) error {
	ours, _ := t.get(id)
	if ours.connection() == c {
		return nil
	}
	row := briefRow{id: id, status: c.Status, keepalive: c.Keepalive, disconnectedAt: c.DisconnectedAt, code: c.Code}
	err := t.setVolatile(&ours, &row)
	if err == nil {
		t.edit(id).alert = c.Alert
	}
	return err
}

// forgetState resets an agent to never_connected.
func (t *tx) forgetState(ours *record) error {
	row := infoRow{hasLabels: true}
	row.columns[colName] = value{kind: text, text: ours.name}
	row.columns[colNodeName] = value{kind: text, text: unknownNode}
	row.columns[colConnectionStatus] = value{kind: text, text: string(agent.NeverConnected)}
	row.columns[colGroupConfigStatus] = value{kind: text, text: "not synced"}
	row.columns[colDisconnectionTime] = value{kind: number}
	row.columns[colStatusCode] = value{kind: number}
	return t.writeReported(ours, &row, 0)
}
