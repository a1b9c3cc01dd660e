package identity

import (
	"bytes"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/wakeup"
)

const (
	// Path is the file with a node's identity, relative to its home or to a witness's
	// directory. The node's account must be able to replace it.
	Path = layout.Identity
	// Mode is the mode of that file. The node's group may read it, so that root can own it.
	Mode = 0o640

	fileVersion = 1

	// ComeBack tells the operator how a node gets a new identity.
	ComeBack = "run 'testudo ctl invite' on the master, stop the node, and give the token to 'testudo join --again --token-file -' on that node"
)

// Identity is the content of the file at Path.
type Identity struct {
	Version int    `json:"version"`
	Seed    Secret `json:"private_key"`
	Credentials
	// Address is HOST or HOST:PORT at which other voters reach this node. If it is empty,
	// the master takes the address from which the node connects.
	Address string `json:"address,omitempty"`
	// Cluster and Masters are from the token. A witness has no other settings, and a node
	// tries Masters until it has a list of masters.
	Cluster string   `json:"cluster,omitempty"`
	Masters []string `json:"masters,omitempty"`
	// Listen and Metrics are the HOST:PORT of a witness's two ports.
	Listen  string `json:"listen,omitempty"`
	Metrics string `json:"metrics,omitempty"`
	// Token is the token with which an ephemeral worker joins again, unless its invitation is standing.
	Token string `json:"token,omitempty"`
	// HasLeft is set once an ephemeral worker has finished its work. It never uses this key again.
	HasLeft bool `json:"left,omitempty"`
}

// New returns an identity with a new key, and without credentials.
func New() Identity { return Identity{Version: fileVersion, Seed: newSecret(ed25519.SeedSize)} }

// PublicKey returns the public half of the identity's key.
func (i Identity) PublicKey() ed25519.PublicKey {
	return ed25519.PublicKey(ed25519.NewKeyFromSeed(i.Seed)[ed25519.SeedSize:])
}

// Text returns the content of the identity's file.
func (i Identity) Text() []byte {
	text, _ := json.MarshalIndent(i, "", "  ") //nolint:gosec // the file must hold the key; encoding these types can't fail
	return append(text, '\n')
}

// parsed is a valid Identity, with the values that derive from it.
type parsed struct {
	Identity
	self        Peer
	certificate tls.Certificate
}

func (i Identity) parse() (*parsed, error) {
	switch {
	case i.Version != fileVersion:
		return nil, fmt.Errorf("format %d is unknown", i.Version)
	case len(i.Seed) != ed25519.SeedSize || len(i.Chain) < 2 || i.Trust.Authority == "":
		return nil, errors.New("the key or a certificate is missing")
	}
	leaf, err := x509.ParseCertificate(i.Chain[0])
	if err != nil {
		return nil, err
	}
	if !i.PublicKey().Equal(leaf.PublicKey) {
		return nil, errors.New("the certificate is for another key")
	}
	return &parsed{i, PeerOf(leaf), tls.Certificate{Certificate: i.Chain, PrivateKey: ed25519.NewKeyFromSeed(i.Seed), Leaf: leaf}}, nil
}

// Exists reports whether the home or witness's directory dir has an identity.
func Exists(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, Path))
	return err == nil
}

// HasLeft reports whether the home dir belongs to an ephemeral worker that has left its cluster.
func HasLeft(dir string) bool {
	h, _ := Open(dir) // the node reports a damaged identity
	own, _ := h.Identity()
	return own.HasLeft
}

// Holder holds a node's identity. A running node can gain one, and its credentials change
// with each renewal. A nil Holder has none. It is safe for concurrent use.
type Holder struct {
	dir    string
	saving sync.Mutex

	mu      sync.Mutex
	current *parsed
	changed wakeup.Broadcast
}

// Open reads the identity in the directory dir. Without the file, the Holder has none yet.
func Open(dir string) (*Holder, error) {
	h, path := &Holder{dir: dir}, filepath.Join(dir, Path)
	text, err := os.ReadFile(filepath.Clean(path))
	if errors.Is(err, fs.ErrNotExist) {
		return h, nil
	} else if err != nil {
		return nil, fmt.Errorf("read the node's identity: %w", err)
	}
	var own Identity
	if json.Unmarshal(text, &own) != nil {
		err = errors.New("it isn't valid JSON") // the decoder's error could quote the key
	} else {
		h.current, err = own.parse()
	}
	if err != nil {
		return nil, fmt.Errorf("%s is damaged: %w; restore it, or forget this node with 'testudo ctl forget NODE' on the master, %s", path, err, ComeBack)
	}
	return h, nil
}

func (h *Holder) load() *parsed {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.current
}

// Has reports whether the node has an identity.
func (h *Holder) Has() bool { return h.load() != nil }

// Identity returns the node's identity, or false if it has none.
func (h *Holder) Identity() (Identity, bool) {
	if c := h.load(); c != nil {
		return c.Identity, true
	}
	return Identity{}, false
}

// Self returns the content of the node's own certificate, or false if it has none.
func (h *Holder) Self() (Peer, bool) {
	if c := h.load(); c != nil {
		return c.self, true
	}
	return Peer{}, false
}

// Changed returns a channel that is closed at the next change of the identity. Call it before
// looking at the identity.
func (h *Holder) Changed() <-chan struct{} {
	if h == nil {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.changed.Next()
}

// Save checks an identity, writes it to the file and uses it for new connections.
func (h *Holder) Save(i Identity) error {
	h.saving.Lock()
	defer h.saving.Unlock()
	old := h.load()
	if old != nil && old.HasLeft && bytes.Equal(old.Seed, i.Seed) { // a concurrent renewal mustn't clear the flag
		i.HasLeft = true
	}
	next, err := i.parse()
	if err != nil {
		return fmt.Errorf("the new identity is invalid: %w", err)
	}
	if old := h.load(); old != nil && bytes.Equal(old.Text(), i.Text()) {
		return nil
	}
	root, err := os.OpenRoot(h.dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	if err := fileowner.Inherit().MkdirAll(root, filepath.Dir(Path), 0o750); err != nil { // a witness may have no such directory yet
		return err
	}
	if err := atomicfile.Write(root, Path, i.Text(), atomicfile.Options{Mode: Mode, Sync: true}); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.current = next
	h.changed.Notify()
	return nil
}

// TLS returns the settings for one new connection, at either end, on which the peer must be
// the master or another voter. It returns nil if the node has no identity.
func (h *Holder) TLS(protocols ...string) *tls.Config {
	c := h.load()
	if c == nil {
		return nil
	}
	settings := TLS(c.certificate, protocols...)
	settings.VerifyConnection = c.Trust.checkConnection
	return settings
}

// TLS returns the settings for mutual TLS between nodes. They reject every peer until the caller
// replaces VerifyConnection.
func TLS(own tls.Certificate, protocols ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: protocols,
		Certificates: []tls.Certificate{own}, ClientAuth: tls.RequireAnyClientCert,
		InsecureSkipVerify:     true, //nolint:gosec // nodes have no fixed host names; VerifyConnection checks the certificate
		VerifyConnection:       Trust{}.checkConnection,
		SessionTicketsDisabled: true,
		// Use full-size TLS records, so that no record ends right after a frame's header. A
		// relay passes on one record at a time, and a Wazuh 4.7.5 worker fails if a header
		// arrives without payload.
		DynamicRecordSizingDisabled: true,
	}
}
