// Package recovery saves a node and takes it back to a backup (docs/backup.md). It deals with the
// node's process, role and replicated state; package backup writes and reads the archive.
package recovery

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/ops/backup"
	"testudo/internal/platform/sorted"
)

// Archive describes an archive that has been verified.
type Archive struct {
	File  string `json:"file"`
	Bytes int64  `json:"bytes"`
	*backup.Contents
	LeftOut backup.Omitted `json:"left_out,omitzero"`
}

// Verify reads an archive from its beginning.
func Verify(ctx context.Context, f *os.File) (*Archive, error) {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	contents, err := backup.Verify(ctx, io.NewSectionReader(f, 0, size))
	if err != nil {
		return nil, err
	}
	return &Archive{File: f.Name(), Bytes: size, Contents: contents, LeftOut: contents.Omitted}, nil
}

// CountAgents returns the number of agents' keys in the archive.
func (a *Archive) CountAgents() int { return len(agentsIn(a.Keys)) }

// agentsIn returns the agents in the text of a client.keys, each as its ID and name.
func agentsIn(keys []byte) map[string]bool {
	agents := map[string]bool{}
	for line := range strings.Lines(string(keys)) {
		fields := strings.Fields(line)
		if len(fields) < 4 {
			continue
		}
		id, name := fields[0], fields[1]
		isRemoved := strings.ContainsAny(id[:1]+name[:1], "#!")
		if !isRemoved {
			agents[id+" "+name] = true
		}
	}
	return agents
}

// ReturningAgents returns the ID and name of each agent that has a key in the archive, and none in the home dir.
func (a *Archive) ReturningAgents(dir string) []string {
	keys, _ := os.ReadFile(filepath.Join(dir, layout.Keys)) // an empty directory has none
	return agentsExcept(a.Keys, keys)
}

// agentsExcept returns the sorted agents of one client.keys that another lacks.
func agentsExcept(keys, other []byte) []string {
	agents := agentsIn(keys)
	for agent := range agentsIn(other) {
		delete(agents, agent)
	}
	return sorted.Keys(agents)
}
