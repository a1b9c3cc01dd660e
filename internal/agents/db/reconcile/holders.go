package reconcile

import (
	"context"
	"slices"

	"testudo/internal/installation/agent"
)

// removeFormerHolders deletes the agents whose ids have passed to others, and adds these ids to
// diff.missing. It returns the number of deleted agents.
func (r *Reconciler) removeFormerHolders(ctx context.Context, diff *keyDiff) (int, error) {
	done, err := diff.eachKey(ctx, diff.passedOn, func(key agent.Key) error {
		name, _, _ := r.cfg.Agents.Registration(key.ID)
		if name == key.Name { // the enrolment service was faster
			return nil
		}
		r.removeData(ctx, diff.text, key.ID, name) // first, because only the row reveals after a crash whose data it is
		return r.cfg.Agents.DeleteFormerHolder(ctx, key)
	})
	for _, id := range done {
		if _, _, hasRow := r.cfg.Agents.Registration(id); !hasRow {
			diff.missing = append(diff.missing, id)
		}
	}
	slices.Sort(diff.missing)
	return len(done), err
}

// rename gives the rows in diff.renamed their new names.
func (r *Reconciler) rename(ctx context.Context, diff *keyDiff) ([]agent.ID, error) {
	if len(diff.renamed) > 0 && r.cfg.Renamed != nil {
		former := make(map[agent.ID]string, len(diff.renamed))
		for _, id := range diff.renamed {
			former[id], _, _ = r.cfg.Agents.Registration(id)
		}
		if err := r.cfg.Renamed(former); err != nil {
			return nil, err
		}
	}
	return diff.eachKey(ctx, diff.renamed, func(key agent.Key) error {
		return r.cfg.Agents.RenameAgent(ctx, key.ID, key.Name)
	})
}
