package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/eventmix"
	"testudo/internal/platform/fileowner"
)

// fillDatabases has the manager store the script's tables for the first of the agents, and gives each
// agent a copy of that database.
func (s *side) fillDatabases(ctx context.Context, script *agentmodel.Script, agents []agent.Key) error {
	model := agents[0]
	for _, step := range script.Fill {
		for events := range slices.Chunk(step, eventWindow) {
			if err := s.store(ctx, model, events); err != nil {
				return err
			}
		}
		if err := s.awaitRest(ctx); err != nil { // Wazuh counts a message before it stores it
			return err
		}
	}
	// A manager that lacks a table doesn't answer its checksum, which would look like a match.
	stored, err := agentmodel.Compare(ctx, s.target.db, model.ID, script.Tables)
	if err != nil {
		return err
	}
	if stored.Wrong > 0 {
		return fmt.Errorf("%d rows are missing or wrong", stored.Wrong)
	}
	if err := s.target.db.Do(ctx, "agent "+model.Text+" close"); err != nil {
		return err
	}
	home := s.target.home
	if err := s.manager.replaceDatabases(ctx, func() error { return copyDatabase(ctx, home, model, agents[1:]) }); err != nil {
		return err
	}
	return s.reattach(ctx)
}

// store writes an agent's events to the event socket, and waits until they are analysed.
func (s *side) store(ctx context.Context, from agent.Key, events []eventmix.Event) error {
	before, err := s.target.counts(ctx)
	if err != nil {
		return err
	}
	total := before.finished()
	for _, event := range events {
		if err := s.target.send(ctx, event.AppendFrom(nil, from.Text, from.Name)); err != nil {
			return err
		}
		if agentmodel.IsCounted(event) {
			total++
		}
	}
	missing, err := s.target.await(ctx, total)
	if err == nil && missing > 0 {
		return fmt.Errorf("%d of %d events weren't analysed", missing, len(events))
	}
	return err
}

// reattach connects to a manager that may have restarted.
func (s *side) reattach(ctx context.Context) error {
	target, err := newStoreTarget(ctx, s.target.home, s.target.keys)
	if err != nil {
		return err
	}
	target.pids = s.manager.processes()
	old := s.target
	s.target = target
	return old.close()
}

func databaseOf(home string, key agent.Key) string {
	return hostFile(filepath.Join(home, layout.DatabaseDir), int(key.ID))
}

// copyDatabase gives agents copies of the closed database of model.
func copyDatabase(ctx context.Context, home string, model agent.Key, agents []agent.Key) error {
	content, err := os.ReadFile(databaseOf(home, model))
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(runtime.NumCPU())
	for _, key := range agents {
		g.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return writeInPages(databaseOf(home, key), content)
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return syncAllAt(home)
}

// writeInPages writes a file as SQLite does. After larger writes, Linux may cache the file in units
// of up to 2 MiB, and would count a whole unit as written when the manager changes one page.
func writeInPages(path string, content []byte) (err error) {
	const pageSize = 4096
	file, err := fileowner.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	for page := range slices.Chunk(content, pageSize) {
		if _, err := file.Write(page); err != nil {
			return err
		}
	}
	return nil
}

func removeDatabases(home string, agents []agent.Key) error {
	for _, key := range agents {
		if err := os.Remove(databaseOf(home, key)); err != nil {
			return err
		}
	}
	return nil
}
