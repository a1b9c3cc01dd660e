package groups

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/deletemark"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// ephemeralFile, in a group's directory, makes the group ephemeral (docs/agents.md#let-agents-come-and-go). It
// holds an Expiry. As a file of the group, the setting is replicated, backed up, kept in the history and removed
// with the group. Agents don't get the file.
const ephemeralFile = "testudo-ephemeral"

// Expiry is how long an agent of an ephemeral group may be disconnected before it is removed. It is 0
// for an ordinary group.
type Expiry time.Duration

const (
	day           = 24 * time.Hour
	maxExpiry     = 365 * day
	maxExpiryText = 64
)

var expiryUnits = []struct {
	letter string
	length time.Duration
}{{"d", day}, {"h", time.Hour}, {"m", time.Minute}, {"s", time.Second}}

var (
	// ErrExpiry is returned for an invalid Expiry.
	ErrExpiry = errors.New("the time must be a number and a unit, such as 30m, 12h or 7d, and at most 365d")
	// ErrDefaultEphemeral is returned for an attempt to make the group "default" ephemeral.
	ErrDefaultEphemeral = errors.New(`the group "default" can't be ephemeral, because every agent that loses its groups joins it`)
)

// ParseExpiry parses a text such as "30m". The error is ErrExpiry.
func ParseExpiry(text string) (Expiry, error) {
	if len(text) > maxExpiryText {
		return 0, ErrExpiry
	}
	for _, unit := range expiryUnits {
		digits, hasUnit := strings.CutSuffix(strings.TrimSpace(text), unit.letter)
		n, err := strconv.ParseUint(digits, 10, 32)
		if hasUnit && err == nil && n > 0 && time.Duration(n) <= maxExpiry/unit.length {
			return Expiry(time.Duration(n) * unit.length), nil
		}
	}
	return 0, ErrExpiry
}

// String returns the text for ParseExpiry, or "" for 0.
func (e Expiry) String() string {
	for _, unit := range expiryUnits {
		if e > 0 && time.Duration(e)%unit.length == 0 {
			return strconv.Itoa(int(time.Duration(e)/unit.length)) + unit.letter
		}
	}
	return ""
}

// ExpiryPath returns the file with a group's Expiry, relative to the home.
func ExpiryPath(group string) string { return path.Join(layout.SharedDir, group, ephemeralFile) }

// IsExpiryPath reports whether a file is some group's ExpiryPath.
func IsExpiryPath(file string) bool {
	return path.Base(file) == ephemeralFile && path.Dir(path.Dir(file)) == layout.SharedDir
}

// CheckExpiryFile returns an error if the file at an ExpiryPath would have no effect.
func CheckExpiryFile(file string, content []byte) error {
	if file == ExpiryPath(agent.DefaultGroup) {
		return ErrDefaultEphemeral
	}
	_, err := ParseExpiry(string(content))
	return err
}

// ExpiryOf returns the Expiry of an agent in these groups: the longest Expiry, or 0 unless all groups are
// ephemeral. A group whose file is unreadable is ordinary, so that an accident silences no agent.
func ExpiryOf(home confine.Dir, groups ...string) (longest Expiry) {
	for _, group := range groups {
		e := readExpiry(home, group)
		if e == 0 {
			return 0
		}
		longest = max(longest, e)
	}
	return longest
}

func readExpiry(home confine.Dir, group string) Expiry {
	if group == agent.DefaultGroup || !agent.IsGroupDirectory(group) {
		return 0
	}
	f, _, err := openfile.Regular(home.OpenFile, ExpiryPath(group))
	if err != nil {
		return 0
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, maxExpiryText+1)) // after a failed read the unit is missing, so parsing fails
	e, _ := ParseExpiry(string(text))                         // 0 if invalid; the master reports the file
	return e
}

// SetExpiry makes a group ephemeral, or ordinary if e is 0. It fails with ErrNotFound or ErrDefaultEphemeral.
func SetExpiry(home confine.Dir, group string, e Expiry) error {
	if !Exists(home, group) {
		return fmt.Errorf("change group %.64q: %w", group, ErrNotFound)
	}
	file := ExpiryPath(group)
	if e == 0 {
		if _, err := home.Lstat(file); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		deletemark.Announce(home, file)
		if err := home.Remove(file); err != nil {
			return err
		}
		return openfile.Sync(home.OpenFile, path.Dir(file)) // or a power cut could silence the agents again
	}
	if group == agent.DefaultGroup {
		return ErrDefaultEphemeral
	}
	return atomicfile.Write(home, file, []byte(e.String()+"\n"), atomicfile.Options{Mode: fileMode, Sync: true})
}
