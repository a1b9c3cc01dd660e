package simulate

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
)

// What tells simulated agents and groups from real ones.
const (
	namePrefix = "sim-"
	// keyMark begins the key of each simulated agent: "testudo-sim" in
	// hexadecimal. The rest is random: the keys would be good ones.
	keyMark   = "7465737475646f2d73696d"
	keyDigits = 64
	// groupMark is a line in the agent.conf of each simulated group.
	groupMark = "<!-- A group of testudo simulate. -->"
	// ourRows is the condition in SQL that a row is of a simulated agent.
	ourRows = "id > 0 AND name = '" + namePrefix + "' || id AND substr(internal_key, 1, 22) = '" + keyMark + "'"
	// ourGroups is the same for groups, as far as a name can tell.
	ourGroups = `name GLOB 'sim-group-[0-9]*'`
)

// groupName is how simulated groups are called.
var groupName = regexp.MustCompile(`^sim-group-[0-9]{4}$`)

// Name is the name of the simulated agent with an id.
func Name(id agent.ID) string { return namePrefix + strconv.Itoa(int(id)) }

// Group is the name of the i-th simulated group.
func Group(i int) string { return fmt.Sprintf("sim-group-%04d", i) }

func newKey() agent.Secret { return agent.NewSecret(keyMark + randomHex(keyDigits-len(keyMark))) }

// randomHex returns an even number of random hexadecimal digits.
func randomHex(digits int) string {
	random := make([]byte, digits/2)
	_, _ = rand.Read(random) // never fails
	return hex.EncodeToString(random)
}

// isOurs reports whether a line of client.keys belongs to a simulated agent, which may
// have been removed.
func isOurs(line agent.KeyLine) bool {
	secret := line.Key.Secret.Reveal()
	return line.Key.Name == Name(line.Key.ID) && len(secret) == keyDigits && strings.HasPrefix(secret, keyMark) &&
		strings.HasSuffix(line.Clean, secret)
}

// keyFile is what matters of a client.keys.
type keyFile struct {
	ours    map[agent.ID]agent.Secret // keys of the simulated agents
	highest agent.ID                  // of all ids, removed agents' included
	others  []byte                    // the lines that are not ours, as they are
}

// Format shows nothing of the file: most of it is keys.
func (keyFile) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, "***") }

func parseKeys(text string) *keyFile {
	k := &keyFile{ours: map[agent.ID]agent.Secret{}}
	for line := range agent.KeyLines(text) {
		k.highest = max(k.highest, line.Key.ID)
		switch {
		case !isOurs(line):
			k.others = append(k.others, line.Raw...)
		case !line.Key.Removed:
			k.ours[line.Key.ID] = line.Key.Secret
		}
	}
	return k
}
