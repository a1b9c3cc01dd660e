package node

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"

	"testudo/internal/agents/groups"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/filetree"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/filecheck"
	"testudo/internal/platform/confine"
)

// Paths of Testudo's own files, which Wazuh doesn't have, relative to the node's home
// directory.
const (
	digestFile = "queue/db/testudo-digests"
)

// openFiles opens the home, its synchronised files and the database of their states.
func (n *Node) openFiles(ctx context.Context, o Options) (err error) {
	cfg := n.cfg
	if n.home, err = confine.Open(cfg.Home); err != nil {
		return fmt.Errorf("open home: %w", err)
	}
	n.tree, err = filetree.Open(cfg.Home, filetree.Options{
		Items: cfg.Items, CacheFile: digestFile, Workers: cfg.Intervals.Master.ProcessPoolSize,
		UID: o.UID, GID: o.GID, Log: n.log,
	})
	if err != nil {
		return fmt.Errorf("open file tree: %w", err)
	}
	if _, err = n.tree.CleanTemporary(ctx); err != nil {
		return fmt.Errorf("clean file tree: %w", err)
	}
	if err := groups.CleanRemoved(n.home); err != nil { // not fatal: leftover files only waste space
		n.log.Warn("Can't delete the files of removed groups; remove etc/.testudo-removed-* by hand.", slog.Any("error", err))
	}
	n.states, err = filestate.Open(ctx, filepath.Join(cfg.Home, layout.ClusterDB), n.log, filestate.WithHealth(n.board))
	if err != nil {
		return fmt.Errorf("open file states: %w", err)
	}
	return nil
}

// mergesAlone reports whether this master is the only writer of the merged.mg files,
// with no Wazuh daemon writing them too.
func (n *Node) mergesAlone() bool {
	return n.cfg.AgentDBEmbedded() && n.cfg.Shared.Merge && n.cfg.Testudo.Services.Listener != config.External
}

// agentConfCheck returns the function that keeps a broken agent.conf out of merged.mg,
// or nil if that check is disabled. It also returns nil if a Wazuh daemon writes
// merged.mg too, because the two would keep overwriting each other's files.
func (n *Node) agentConfCheck() func([]byte) error {
	if !n.cfg.Testudo.Integrity.HoldBroken || !n.mergesAlone() {
		return nil
	}
	return filecheck.AgentConf
}

// uploadCheck returns the function that keeps broken rules and decoders from being
// uploaded, or nil if broken files are allowed.
func (n *Node) uploadCheck() func(name string, isDecoder bool, content []byte) error {
	if !n.cfg.Testudo.Integrity.HoldBroken {
		return nil
	}
	return func(name string, isDecoder bool, content []byte) error {
		return filecheck.Upload(n.cfg, name, isDecoder, content)
	}
}
