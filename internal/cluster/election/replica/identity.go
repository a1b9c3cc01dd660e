package replica

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// Names of the files and directories in Config.Dir.
const (
	identityFile = "identity.json"
	contentsDir  = "contents"
	damagedDir   = "damaged"
	probeFile    = "probe"
	raftPrefix   = "raft-" // followed by the identity's serial
)

const (
	identityVersion = 1
	dirMode         = 0o750
	fileMode        = 0o600
)

// Operation names passed to Config.Disk. Packages logstore and content define more.
const (
	OpIdentity = "identity.write"
	OpSnapshot = "snapshot.write"
	OpBackup   = "backup.write"
)

// lineage is a generation of the ledger: one history, from the founding of the cluster, a forced
// promotion or a restore on. Only nodes of one lineage exchange votes and entries. The word is part
// of files, of JSON and, through gob, of the messages between nodes.
type lineage struct {
	Origin string `json:"origin"` // random, chosen when the cluster was founded
	Number uint64 `json:"number"` // grows with each forced promotion
	Token  string `json:"token"`  // breaks a tie: of two promotions with the same Number, the later has the greater Token
}

func (l lineage) exists() bool { return l.Number > 0 }

// next returns the lineage that follows l, or the first of a new cluster.
func (l lineage) next() lineage {
	if !l.exists() {
		l.Origin = randomText()
	}
	// The tilde sorts after the purely random tokens of Testudo 0.2.
	return lineage{Origin: l.Origin, Number: l.Number + 1, Token: fmt.Sprintf("~%016x%s", time.Now().UnixMilli(), randomText())}
}

// supersedes reports whether nodes of the other lineage must abandon it and join l.
// Separately founded clusters never supersede each other.
func (l lineage) supersedes(other lineage) bool {
	return l.Origin == other.Origin && (l.Number > other.Number || l.Number == other.Number && l.Token > other.Token)
}

func randomText() string { return strings.ToLower(rand.Text()[:12]) }

// identity is the content of identityFile. Replacing that file is the commit point of
// founding, joining, leaving and starting over.
type identity struct {
	Version int    `json:"version"`
	Cluster string `json:"cluster"`
	Name    string `json:"name"`
	Witness bool   `json:"witness,omitempty"`
	// Serial is random, and is replaced together with the log. So a node that has lost its
	// log is a new member, and can't vote twice.
	Serial  string  `json:"serial"`
	Lineage lineage `json:"lineage,omitzero"`
	Removed bool    `json:"removed,omitempty"`
	Behind  string  `json:"behind,omitempty"` // see standing

	// Members is a copy of raft's configuration, for when the log can't be read. It is
	// empty until the node has a copy of the ledger.
	Members []server `json:"members,omitempty"`
	// Former holds the addresses of earlier members, which may still follow another lineage.
	Former []string `json:"former,omitempty"`
}

// server is a member in raft's configuration.
type server struct {
	ID      raft.ServerID `json:"id"`
	Address string        `json:"address"`
	Voter   bool          `json:"voter"`
}

const (
	kindNode    = "node"
	kindWitness = "witness"
)

// serverID returns KIND:SERIAL:NAME.
func (id identity) serverID() raft.ServerID {
	kind := kindNode
	if id.Witness {
		kind = kindWitness
	}
	return raft.ServerID(kind + ":" + id.Serial + ":" + id.Name)
}

func nameOf(id raft.ServerID) string {
	parts := strings.SplitN(string(id), ":", 3)
	return parts[len(parts)-1]
}

func isWitness(id raft.ServerID) bool { return strings.HasPrefix(string(id), kindWitness+":") }

func (s server) name() string { return nameOf(s.ID) }

func votersOf(servers []server) []server {
	return slices.DeleteFunc(slices.Clone(servers), func(s server) bool { return !s.Voter })
}

func findServer(servers []server, match func(server) bool) (server, bool) {
	for _, s := range servers {
		if match(s) {
			return s, true
		}
	}
	return server{}, false
}

func withID(id raft.ServerID) func(server) bool {
	return func(s server) bool { return s.ID == id }
}

func withName(name string) func(server) bool {
	return func(s server) bool { return s.name() == name }
}

// isOnlyVoter reports whether the node with this ID is the only voter.
func isOnlyVoter(servers []server, id raft.ServerID) bool {
	self, _ := findServer(servers, withID(id))
	return self.Voter && len(votersOf(servers)) == 1
}

// successor returns a new identity for the same node, with an empty log in lineage l.
func (id identity) successor(l lineage) identity {
	next := id
	next.Serial, next.Lineage, next.Removed, next.Members = randomText(), l, false, nil
	next.Former, next.Behind = nil, ""
	for _, s := range id.Members {
		if s.name() != id.Name {
			next.Former = append(next.Former, s.Address)
		}
	}
	next.Former = append(next.Former, id.Former...)
	next.Former = next.Former[:min(len(next.Former), maxMembers)]
	return next
}

// HasState reports whether the state in dir belongs to a member, or to a former member that
// an operator has removed.
func HasState(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, identityFile))
	return !errors.Is(err, fs.ErrNotExist)
}

// WitnessState returns the state that the witness in dir has saved last: StateJoining,
// StateWitness or StateRemoved.
func WitnessState(dir string) (State, error) {
	path := filepath.Join(dir, identityFile)
	id := identity{Witness: true}
	if data, err := os.ReadFile(filepath.Clean(path)); errors.Is(err, fs.ErrNotExist) {
		return StateJoining, nil
	} else if err != nil {
		return "", err
	} else if err := json.Unmarshal(data, &id); err != nil {
		return "", fmt.Errorf("%s is damaged: %w", path, err)
	}
	return stateOf(id, nil), nil
}

// readIdentity returns the saved identity, or a new one if there is none.
func readIdentity(cfg Config) (identity, error) {
	path := filepath.Join(cfg.Dir, identityFile)
	data, err := os.ReadFile(filepath.Clean(path))
	if errors.Is(err, fs.ErrNotExist) {
		return identity{Version: identityVersion, Cluster: cfg.Cluster, Name: cfg.Name, Witness: cfg.Witness, Serial: randomText()}, nil
	}
	if err != nil {
		return identity{}, err
	}
	var id identity
	remedy := "delete " + cfg.Dir + " to join as a new member"
	switch err := json.Unmarshal(data, &id); {
	case err != nil:
		return id, fmt.Errorf("%s is damaged: %w; %s", path, err, remedy)
	case id.Version != identityVersion:
		return id, fmt.Errorf("%s has version %d, which this release can't read; upgrade, or %s", path, id.Version, remedy)
	case id.Serial == "" || strings.ContainsAny(id.Serial, "/:"):
		return id, fmt.Errorf("%s is damaged: the serial is invalid; %s", path, remedy)
	case id.Name != cfg.Name || id.Cluster != cfg.Cluster:
		return id, fmt.Errorf("%s belongs to node %q of cluster %q; restore these names, or %s", path, id.Name, id.Cluster, remedy)
	case id.Witness != cfg.Witness:
		return id, fmt.Errorf("%s: a witness can't become a master-eligible node, nor the reverse; %s", path, remedy)
	}
	return id, nil
}

// beforeWrite calls the test hook Config.Disk, if it is set.
func (cfg Config) beforeWrite(op string) error {
	if cfg.Disk == nil {
		return nil
	}
	return cfg.Disk(op)
}

func (cfg Config) fileOptions() atomicfile.Options {
	return atomicfile.Options{Mode: fileMode, Sync: !cfg.NoSync}
}

func (cfg Config) raftDir(id identity) string { return filepath.Join(cfg.Dir, raftPrefix+id.Serial) }

func writeIdentity(cfg Config, id identity) error {
	data, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return err
	}
	if err := cfg.writeFile(OpIdentity, identityFile, append(data, '\n')); err != nil {
		return fmt.Errorf("write %s: %w", filepath.Join(cfg.Dir, identityFile), err)
	}
	return nil
}

func (cfg Config) writeFile(op, name string, data []byte) error {
	if err := cfg.beforeWrite(op); err != nil {
		return err
	}
	root, err := confine.Open(cfg.Dir)
	if err != nil {
		return err
	}
	return errors.Join(atomicfile.Write(root, name, data, cfg.fileOptions()), root.Close())
}

// sweep deletes the logs of other identities, and the temporary files that a crash has left.
func sweep(cfg Config, id identity) error {
	entries, err := os.ReadDir(cfg.Dir)
	for _, e := range entries {
		name := e.Name()
		inUse := name == raftPrefix+id.Serial && id.Lineage.exists()
		if strings.HasPrefix(name, raftPrefix) && !inUse || atomicfile.IsTemporary(name) || name == probeFile {
			err = errors.Join(err, os.RemoveAll(filepath.Join(cfg.Dir, name)))
		}
	}
	return err
}
