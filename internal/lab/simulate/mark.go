package simulate

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"strconv"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
)

// These marks distinguish simulated agents and groups from real ones.
const (
	namePrefix = "sim-"
	// keyMark is the prefix of each simulated agent's key: "testudo-sim" in
	// hexadecimal. The rest of the key is random, because nodes accept these keys like
	// any other and they mustn't be guessable.
	keyMark   = "7465737475646f2d73696d"
	keyDigits = 64
	// groupMark is the first line in the agent.conf of each simulated group.
	groupMark = "<!-- A group of testudo simulate. -->"
	// ourRows is an SQL condition that matches the rows of simulated agents.
	ourRows = "id > 0 AND name = '" + namePrefix + "' || id AND substr(internal_key, 1, 22) = '" + keyMark + "'"
	// ourGroups is an SQL condition that matches groups named like simulated ones.
	ourGroups = `name GLOB 'sim-group-[0-9]*'`
)

// groupName matches the names of simulated groups.
var groupName = lazyregexp.New(`^sim-group-[0-9]{4}$`)

// Name returns the name of the simulated agent with the given id.
func Name(id agent.ID) string { return namePrefix + strconv.Itoa(int(id)) }

// Group returns the name of simulated group i.
func Group(i int) string { return fmt.Sprintf("sim-group-%04d", i) }

func newKey() agent.Secret { return agent.NewSecret(keyMark + randomHex(keyDigits-len(keyMark))) }

// randomHex returns random hexadecimal digits. digits must be even.
func randomHex(digits int) string {
	random := make([]byte, digits/2)
	_, _ = rand.Read(random) // never fails
	return hex.EncodeToString(random)
}

// isOurs reports whether a line of client.keys belongs to a simulated agent, even one
// that is marked as removed.
func isOurs(line agent.KeyLine) bool {
	secret := line.Key.Secret.Reveal()
	return line.Key.Name == Name(line.Key.ID) && len(secret) == keyDigits && strings.HasPrefix(secret, keyMark) &&
		strings.HasSuffix(line.Clean, secret)
}

// keyFile is a client.keys, split into simulated agents and everything else.
type keyFile struct {
	ours    map[agent.ID]agent.Secret // keys of the simulated agents
	highest agent.ID                  // highest id in the file, including removed agents
	others  []byte                    // all other lines, byte for byte
}

// Format hides the content, which includes secret keys.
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
