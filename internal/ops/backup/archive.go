// Package backup writes a node's home to one archive, verifies such an archive, and restores it
// (docs/backup.md). The format is in docs/internals/formats.md#the-archive-of-a-backup.
package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/daymerge"
	"testudo/internal/platform/lifecycle"
)

// The members of an archive that aren't files of the home.
const (
	manifestName = "testudo-backup.json" // the first member
	ledgerName   = "testudo-ledger.tar"  // the replicated state; see replica.Replica.Backup
	sumsName     = "testudo-sha256sums"  // the last member, in the format of sha256sum
)

const (
	format      = 1
	maxManifest = 64 << 10
	maxKeys     = 256 << 20
	maxTexts    = 256 << 20 // of all files that Contents.Text returns
)

// errForeign is returned for a file that doesn't begin like an archive of this package.
var errForeign = errors.New("it isn't a backup of a node")

// Kind says how a node gets its role.
type Kind string

// The kinds of node.
const (
	Master   Kind = "master" // a fixed master, with or without workers
	Worker   Kind = "worker"
	Eligible Kind = "master-eligible node"
	Witness  Kind = "witness"
)

// Manifest describes the node in an archive.
type Manifest struct {
	Format  int       `json:"format"`
	Made    time.Time `json:"made"`
	Cluster string    `json:"cluster"`
	Node    string    `json:"node"`
	Kind    Kind      `json:"kind"`
	Key     string    `json:"key,omitempty"`     // fingerprint of the node's identity
	Address string    `json:"address,omitempty"` // the node's address in the election, if it has joined one
	UID     int       `json:"uid"`               // the account that ran the node
	Alerts  bool      `json:"alerts"`            // the archive has the alerts and logs
	Stopped bool      `json:"stopped,omitempty"` // the node wasn't running
}

// Contents describes a verified archive.
type Contents struct {
	Manifest
	Files      int   `json:"files"`
	Databases  int   `json:"databases"`
	AlertBytes int64 `json:"alert_bytes"`
	Ledger     bool  `json:"replicated_state"`

	Keys    []byte  `json:"-"` // client.keys
	Omitted Omitted `json:"-"`
	entries map[string]entry
}

// entry is a file or directory in an archive.
type entry struct {
	isDir bool
	mode  int64
	size  int64
	sum   [sha256.Size]byte
	text  []byte // see Contents.Text
}

// appendSum appends a line of sha256sum's output.
func appendSum(sums []byte, name string, sum []byte) []byte {
	if strings.ContainsAny(name, "\\\n") {
		sums = append(sums, '\\')
		name = strings.NewReplacer(`\`, `\\`, "\n", `\n`).Replace(name)
	}
	return fmt.Appendf(sums, "%x  %s\n", sum, name)
}

// eachMember calls visit for each member of an archive, with a name that stays inside the home.
func eachMember(ctx context.Context, r io.Reader, visit func(name string, h *tar.Header, data io.Reader) error) error {
	unzipped, err := gzip.NewReader(bufio.NewReaderSize(lifecycle.Reader(ctx, r), 256<<10))
	if errors.Is(err, gzip.ErrHeader) {
		return errForeign
	}
	if err != nil {
		return err
	}
	for archive := tar.NewReader(unzipped); ; {
		h, err := archive.Next()
		if errors.Is(err, io.EOF) {
			_, err = io.Copy(io.Discard, unzipped) //nolint:gosec // nothing is stored; gzip's checksum comes last
			return err
		}
		if err != nil {
			return err
		}
		name := strings.TrimSuffix(h.Name, "/")
		isInside := filepath.IsLocal(name) && name == path.Clean(name)
		isPlain := h.Typeflag == tar.TypeReg || h.Typeflag == tar.TypeDir
		if !isInside || !isPlain {
			return fmt.Errorf("%q isn't a plain file or directory inside the home, so %w", h.Name, errForeign)
		}
		if err := visit(name, h, archive); err != nil {
			return err
		}
	}
}

// Verify reads a whole archive, and checks its manifest, paths and checksums.
func Verify(ctx context.Context, r io.Reader) (*Contents, error) {
	c := &Contents{entries: map[string]entry{}}
	var sums []byte
	room := int64(maxTexts)
	err := eachMember(ctx, r, func(name string, h *tar.Header, data io.Reader) error {
		_, isRepeated := c.entries[name]
		_, hasEnded := c.entries[sumsName]
		switch {
		case len(c.entries) == 0 && name != manifestName:
			return errForeign
		case isRepeated || hasEnded:
			return fmt.Errorf("%q was added to the archive afterwards", name)
		case name == sumsName:
			c.entries[name] = entry{}
			return compareSums(data, sums)
		case h.Typeflag == tar.TypeDir:
			c.entries[name] = entry{isDir: true}
			return nil
		}

		hash := sha256.New()
		var text bytes.Buffer
		if isStateToCompare(name) {
			room -= h.Size
			if room < 0 {
				return fmt.Errorf("its tables, positions and checksum files have more than %d MiB", maxTexts>>20)
			}
			data = io.TeeReader(data, &text)
		}
		if err := c.add(name, h.Size, io.TeeReader(data, hash)); err != nil {
			return err
		}
		c.entries[name] = entry{mode: h.Mode, size: h.Size, sum: [sha256.Size]byte(hash.Sum(nil)), text: text.Bytes()}
		sums = appendSum(sums, name, hash.Sum(nil))
		return nil
	})

	_, hasEnded := c.entries[sumsName]
	_, hasConf := c.entries[config.ConfPath]
	_, isCorrupt := errors.AsType[flate.CorruptInputError](err)
	switch {
	case isCorrupt, errors.Is(err, gzip.ErrChecksum), errors.Is(err, gzip.ErrHeader), errors.Is(err, tar.ErrHeader):
		return nil, fmt.Errorf("it is damaged (%w); make or copy it again", err)
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, io.EOF), err == nil && !hasEnded:
		return nil, errors.New("it is cut off; make or copy it again")
	case err == nil && !hasConf && c.Kind != Witness:
		return nil, errors.New("it has no " + config.ConfPath)
	case err != nil:
		return nil, err
	}
	return c, nil
}

func isStateToCompare(name string) bool {
	isTable, _ := path.Match(layout.TableFiles, name) // the pattern is valid
	isUsers := path.Dir(name) == layout.SecurityDir && slices.Contains([]string{"rbac.db", "security.yaml"}, path.Base(name))
	files := []string{layout.KeysMark, layout.TrustedList, layout.EnrolPassword, layout.Settings, layout.LocalInternalOptions, config.ConfPath}
	return isTable || isUsers || slices.Contains(files, name) || daymerge.NeedsText(name)
}

// Text returns the content of a small file that a restore compares with the home's: the highest agent id,
// the trusted addresses, the users, the settings, a small table, a position or a checksum file.
// It returns nil for other files.
func (c *Contents) Text(name string) []byte { return c.entries[name].text }

// ReadTable is like Text, in the form of a ledger.Reader.
func (c *Contents) ReadTable(name string) ([]byte, error) {
	e, exists := c.entries[name]
	if !exists {
		return nil, fs.ErrNotExist
	}
	return e.text, nil
}

// add reads a member to its end, and counts it.
func (c *Contents) add(name string, size int64, data io.Reader) (err error) {
	switch name {
	case manifestName:
		if err := json.NewDecoder(io.LimitReader(data, maxManifest)).Decode(&c.Manifest); err != nil {
			return fmt.Errorf("%s is damaged: %w", name, err)
		}
		if c.Format != format {
			return fmt.Errorf("it has format %d, which this release can't read; upgrade Testudo", c.Format)
		}
	case omittedName:
		if err := json.NewDecoder(io.LimitReader(data, maxOmitted)).Decode(&c.Omitted); err != nil {
			return fmt.Errorf("%s is damaged: %w", name, err)
		}
	case ledgerName:
		c.Ledger = true
	case layout.Keys:
		c.Keys, err = io.ReadAll(io.LimitReader(data, maxKeys))
		fallthrough
	default:
		c.Files++
	}
	if isDatabase(name) {
		c.Databases++
	} else if isAlertFile(name) {
		c.AlertBytes += size
	}
	if err == nil {
		_, err = io.Copy(io.Discard, data)
	}
	return err
}

// compareSums compares the stored checksums with those of the members.
func compareSums(stored io.Reader, sums []byte) error {
	text, err := io.ReadAll(io.LimitReader(stored, int64(len(sums))+1))
	if err != nil {
		return err
	}
	for line := range bytes.Lines(sums) {
		var same bool
		if text, same = bytes.CutPrefix(text, line); !same {
			return fmt.Errorf("%q doesn't match its checksum", bytes.TrimSpace(line[2*sha256.Size+1:]))
		}
	}
	if len(text) > 0 {
		return errors.New("it lacks files that its checksums name")
	}
	return nil
}

// CopyLedger writes the replicated state in a verified archive to w.
func CopyLedger(ctx context.Context, archive io.Reader, w io.Writer) error {
	return eachMember(ctx, archive, func(name string, _ *tar.Header, data io.Reader) (err error) {
		if name == ledgerName {
			_, err = io.Copy(w, data)
		}
		return err
	})
}
