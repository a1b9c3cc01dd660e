package recovery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/outage"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
)

// presentHome describes a directory before a restore.
type presentHome struct {
	backup.Manifest
	dir         string
	hasElection bool
}

func describePresent(dir string) presentHome {
	return presentHome{
		Manifest:    localnode.Describe(dir),
		dir:         dir,
		hasElection: replica.HasState(filepath.Join(dir, layout.MastersDir)),
	}
}

// holds reports whether the home has the node of a backup.
func (h presentHome) holds(b *backup.Contents) bool {
	if h.Kind == "" { // its settings are missing or damaged
		return h.Node == b.Node
	}
	hasSameForm := (h.Kind == backup.Witness) == (b.Kind == backup.Witness)
	return h.Node == b.Node && h.Cluster == b.Cluster && hasSameForm
}

// keepsIdentity reports whether the home's identity stays. The node may have joined again, or got a
// new certificate. Only a master with another certificate authority needs the old identity.
func (h presentHome) keepsIdentity(b *backup.Contents) bool {
	needsOldIdentity := h.Kind == backup.Master && b.Key != "" && b.Key != h.Key
	return h.Key != "" && !needsOldIdentity
}

// filesToKeep returns the files about identities and masters that don't go back to the backup.
func (h presentHome) filesToKeep(b *backup.Contents) (keep []string) {
	if h.keepsIdentity(b) {
		keep = append(keep, identity.Path)
	}
	if h.holds(b) && h.Kind != backup.Master || h.hasElection {
		keep = append(keep, layout.KnownMasters)
	}
	return keep
}

// checkFit returns an error if the backup must not replace the present home.
func checkFit(o Options, now presentHome, b *backup.Contents) error {
	dir := o.Dir
	isSame := now.holds(b)
	isUsed := now.Key != "" || now.hasElection || len(agentadmin.AgentNames(dir)) > 0 // more than a new installation
	hasOtherRole := now.hasElection || isSame && now.Kind != backup.Master && now.Kind != ""
	switch {
	case home.IsAgent(dir):
		return fmt.Errorf("%s holds a Wazuh agent; give another --home, such as %s", dir, home.BesideAgent)
	case !home.CanCreate(dir):
		return fmt.Errorf("can't write to %s; run this as root or as its owner, or give another --home", dir)
	case now.Node != "" && !isSame && (isUsed || b.Kind == backup.Witness):
		return fmt.Errorf("%s holds another node, %s of cluster %s; give an empty directory with --home",
			dir, now.Node, now.Cluster)
	case b.Kind == backup.Master && hasOtherRole:
		return errors.New("it was a fixed master then and isn't now, so it would start as a second master; " +
			"if the whole cluster is lost, give an empty directory with --home")
	case b.Kind != backup.Master && now.Kind == backup.Master && isUsed:
		return fmt.Errorf("it was a %s then and is a fixed master now, so its cluster would lose its master and the newer keys; "+
			"use a backup that it made as a fixed master, or, to rebuild the earlier cluster, "+
			"stop it and give an empty directory with --home", b.Kind)
	case o.KeysFile != "" && b.Kind != backup.Master:
		return errors.New("--keys is only for a fixed master")
	}
	return nil
}

// targetFor checks that the archive fits the home, and decides which of the home's files stay. The
// warnings say which changes of the small tables are lost.
func targetFor(ctx context.Context, o Options, b *backup.Contents) (t backup.Target, warnings []string, err error) {
	now := describePresent(o.Dir)
	if err := checkFit(o, now, b); err != nil {
		return t, nil, err
	}
	t = backup.Target{Dir: o.Dir, Keep: now.filesToKeep(b), Extra: map[string][]byte{}}
	if o.KeysFile != "" {
		if t.Extra[layout.Keys], err = o.readKeys(); err != nil {
			return t, nil, err
		}
	}
	if !localnode.IsHome(o.Dir) {
		if err := b.CheckEmpty(o.Dir); err != nil {
			return t, nil, err
		}
	}

	if b.Address != "" && !now.hasElection {
		name, text := replica.EmptyState(b.Cluster, b.Node)
		t.Extra[path.Join(layout.MastersDir, name)] = text
		t.Extra[failover.AddressPath] = []byte(b.Address + "\n")
	}
	keepUsedIDs(&t, b)
	if _, err := os.Lstat(filepath.Join(o.Dir, layout.Findings)); err == nil {
		t.Extra[layout.Findings] = []byte{} // otherwise the older inventories would count as changes, and raise alerts
	}
	if err := compareDisks(&t, now.Manifest, b.Manifest); err != nil {
		return t, nil, err
	}
	warnings, err = restoreTables(ctx, &t, b, now.keepsIdentity(b))
	return t, warnings, err
}

func (o Options) readKeys() (keys []byte, err error) {
	keys = o.Keys
	if keys == nil {
		keys, err = os.ReadFile(o.KeysFile)
	}
	if err == nil && len(agentsIn(keys)) == 0 {
		err = fmt.Errorf("%s has no agents' keys", o.KeysFile)
	}
	return keys, err
}

// moveTime is how long a node that was stopped for its backup is assumed to stay stopped.
const moveTime = time.Hour

// compareDisks finds out whether the home was there before the backup. On a new disk, it leaves a
// note that the node may have had alerts after the backup.
func compareDisks(t *backup.Target, now, b backup.Manifest) (err error) {
	isSameDisk := now.Key != "" && now.Key == b.Key || alertcoverage.HasAlertsBefore(t.Dir, b.Made.Add(time.Second))
	isMove := b.Stopped && time.Since(b.Made) < moveTime
	switch {
	case b.Kind == backup.Witness:
	case isSameDisk && backup.CheckFinished(t.Dir) == nil:
		t.IsSameDisk = true
		t.Keep = append(t.Keep, layout.Uptime)
	case isMove:
		t.IsMove = true
	default:
		note := alertcoverage.Restore{Node: b.Node, Made: b.Made, Restored: time.Now(), HasRecords: b.Kind == backup.Master}
		if t.Extra[layout.LastRestore], err = note.Encode(); err != nil {
			return err
		}
		t.Extra[layout.Uptime], err = outage.EmptyUptime() // the node may have run after its backup
	}
	return err
}
