package simulate

import (
	"context"
	"time"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/poll"
)

// CheckHomes waits until all keys that this run has got so far are in the client.keys of every node
// directory in homes, or until the timeout patience expires. Keys that are still
// missing appear in the report and are not an error.
func (e *Enrolment) CheckHomes(ctx context.Context, homes []string, patience time.Duration) error {
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	e.tally.mu.Lock()
	keys := e.tally.keys // only appended to
	e.tally.mu.Unlock()
	given := make(map[agent.ID]agent.Key, len(keys))
	for _, k := range keys {
		given[k.ID] = k
	}
	found := make([]HomeReport, len(homes))
	for open := true; open; {
		open = false
		for i, dir := range homes {
			if found[i].Home != "" && found[i].Missing+found[i].Other == 0 {
				continue
			}
			report, err := compareHome(dir, given)
			if err != nil {
				return err
			}
			report.Seconds = seconds(time.Since(began))
			found[i] = report
			open = open || report.Missing+report.Other > 0
		}
		if open && poll.Sleep(limited, awaitEvery) != nil {
			break
		}
	}
	e.tally.mu.Lock()
	e.tally.homes = found
	e.tally.mu.Unlock()
	return ctx.Err()
}

func compareHome(dir string, given map[agent.ID]agent.Key) (HomeReport, error) {
	r := HomeReport{Home: dir}
	_, err := keyadmin.Each(dir, func(k agent.Key) {
		want, ok := given[k.ID]
		switch {
		case !ok || k.Removed:
		case k.Name == want.Name && k.Secret.Equal(want.Secret):
			r.Have++
		default:
			r.Other++
		}
	})
	r.Missing = len(given) - r.Have - r.Other
	return r, err
}

// CleanupEnrolled removes from a master the agents that earlier [Enrolment] runs
// registered, and returns how many it removed. mark is the id of a single run to clean
// up, or empty for all runs.
func CleanupEnrolled(ctx context.Context, keys *keyadmin.Keys, mark string, progress func(done, total int)) (int, error) {
	var ids []string
	if _, err := keyadmin.Each(keys.Home(), func(k agent.Key) {
		if !k.Removed && isEnrolName(k.Name, mark) {
			ids = append(ids, k.Text)
		}
	}); err != nil {
		return 0, err
	}
	return keys.RemoveAll(ctx, ids, progress)
}
