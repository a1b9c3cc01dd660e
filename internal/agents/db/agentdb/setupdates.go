package agentdb

import (
	"cmp"
	"context"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
)

// SetUpdates applies keep-alives and status changes that a worker of Wazuh 4.13 or later
// has reported. It skips unknown agents.
//
// An update from a node other than the agent's current one may be stale. It is applied only
// if that node saw the agent later than the stored keep-alive. The agent is then moved to
// that node (docs/internals/agent-sync.md#stale-reports).
func (s *Store) SetUpdates(ctx context.Context, updates []agentreport.Update) error {
	for batch := range slices.Chunk(updates, batchSize) {
		err := s.write(ctx, false, func(t *tx) error {
			for i := range batch {
				if err := t.setUpdate(&batch[i]); err != nil {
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

func (t *tx) setUpdate(u *agentreport.Update) error {
	ours, known := t.get(u.ID)
	if !known || u.ID == agent.Manager {
		return nil
	}
	isNewer := u.Seen != 0 && (!t.isPlausible(ours.keepalive) || u.Seen > ours.keepalive)
	if u.Node != "" && isNode(ours.node) && u.Node != ours.node && !isNewer {
		return nil
	}
	keepalive, node, version := ours.keepalive, ours.node, cmp.Or(u.Version, ours.version)
	if isNewer {
		keepalive, node = u.Seen, cmp.Or(u.Node, node)
	} else if u.IsKeepalive && u.Node == node && keepalive < t.time {
		keepalive++ // DisconnectSilent must see a change, although the update's time isn't newer
	}
	if node != ours.node || version != ours.version {
		err := t.exec("UPDATE agent SET node_name = nullif(?1, ''), version = nullif(?2, '') WHERE id = ?3", node, version, int64(u.ID))
		if err != nil {
			return err
		}
		c := t.edit(u.ID)
		c.node, c.version = node, version
		c.clearFingerprints()
	}
	return t.setVolatile(&ours, &briefRow{id: u.ID, status: u.Status, keepalive: keepalive, disconnectedAt: u.DisconnectedAt, code: u.Code})
}

// Missing returns the ids for which the database has no agent.
func (s *Store) Missing(_ context.Context, ids []agent.ID) ([]agent.ID, error) {
	var missing []agent.ID
	for _, id := range ids {
		if !s.Has(id) {
			missing = append(missing, id)
		}
	}
	return missing, nil
}
