package agent

import (
	"crypto/sha1" //nolint:gosec // the protocol requires SHA-1; nothing secret depends on it
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"path"
	"slices"
	"strings"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
)

const (
	// DefaultGroup is the group of agents that haven't been assigned to any other
	// group.
	DefaultGroup = "default"

	// MaxGroups is how many groups an agent can have.
	MaxGroups = 128

	// maxGroupName is the longest name of a group, in bytes.
	maxGroupName = 255

	// hashLength is the number of hex digits in a group hash.
	hashLength = 8
)

// ErrGroupName is returned for an invalid group name.
var ErrGroupName = errors.New("a group's name is 1 to 255 letters, digits, '_', '.' and '-', and neither \".\" nor \"..\"")

// CheckGroupName returns ErrGroupName unless name is a valid group name
// (docs/reference/settings.md#valid-names). The group's directory has the same name.
func CheckGroupName(name string) error {
	if name == "" || len(name) > maxGroupName || name == "." || name == ".." {
		return ErrGroupName
	}
	for i := range len(name) {
		if !groupByte(name[i]) {
			return ErrGroupName
		}
	}
	return nil
}

// IsGroupDirectory reports whether a directory of this name in etc/shared is a group.
// Hidden directories aren't. Other names that CheckNewGroupName reserves do count as
// groups: if such a directory already exists, its agents must keep their files, and it
// must be possible to remove the group.
func IsGroupDirectory(name string) bool { return CheckGroupName(name) == nil && name[0] != '.' }

// ErrGroupReserved is returned for a name that no new group may have.
var ErrGroupReserved = errors.New("the name is reserved")

// CheckNewGroupName returns ErrGroupName or ErrGroupReserved unless a group of this
// name may be created. The following names are reserved: "all", which stands for all
// groups; the names of the manager's own files in etc/shared; names that begin with a
// dot; and names that file synchronisation excludes.
func CheckNewGroupName(name string) error {
	if err := CheckGroupName(name); err != nil {
		return err
	}
	reserved := []string{"all", "accepted-vulnerabilities.json", "agent-template.conf", "ar.conf", "files.yml", layout.MergedName}
	if name[0] == '.' || slices.Contains(reserved, name) || manifest.DefaultItems().Excluded(name) {
		return ErrGroupReserved
	}
	return nil
}

func groupByte(c byte) bool {
	switch {
	case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9':
		return true
	default:
		return c == '_' || c == '.' || c == '-'
	}
}

// GroupsText joins an agent's group names with commas. names must be in priority order.
func GroupsText(names []string) string { return strings.Join(names, ",") }

// GroupHash returns the first 8 lower-case hex digits of the SHA-256 of a GroupsText
// (docs/internals/agentdb.md#group-hash), or "" for an empty text.
func GroupHash(text string) string {
	if text == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:hashLength/2])
}

// MultigroupDir returns the directory that holds the shared files for agents that are
// in several groups, relative to the installation directory. text is the list of those
// groups, as returned by GroupsText.
func MultigroupDir(text string) string { return path.Join(layout.MultigroupsDir, GroupHash(text)) }

// GlobalHash is a checksum over the groups of all agents of a node
// (docs/internals/agentdb.md#global-hash). Create it with NewGlobalHash.
type GlobalHash struct {
	sum   hash.Hash
	empty bool
}

// NewGlobalHash returns an empty checksum.
func NewGlobalHash() *GlobalHash { return &GlobalHash{sum: sha1.New(), empty: true} } //nolint:gosec // the protocol prescribes this hash

// Add adds one agent's GroupHash; call it in order of agent id. It ignores the empty
// hash of an agent without groups.
func (g *GlobalHash) Add(groupHash string) {
	if groupHash == "" {
		return
	}
	g.empty = false
	g.sum.Write([]byte(groupHash))
}

// Sum returns the checksum as 40 lower-case hex digits. ok is false if no agent has a
// group.
func (g *GlobalHash) Sum() (text string, ok bool) {
	if g.empty {
		return "", false
	}
	return hex.EncodeToString(g.sum.Sum(nil)), true
}
