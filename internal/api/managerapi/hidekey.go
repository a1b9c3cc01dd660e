package managerapi

import (
	"regexp"
	"strings"

	"testudo/internal/installation/config"
)

// keyMask replaces the cluster key in replies.
const keyMask = "***"

// The key is located with patterns instead of the XML parser, because users can also
// read files that don't parse.
var (
	clusterSection = regexp.MustCompile(`(?is)<cluster[^>]*>.*?(?:</cluster|\z)`)
	keyOption      = regexp.MustCompile(`(?i)<key[^>]*>\s*([^<\s]{16,})`)
	maskedOption   = regexp.MustCompile(`(?i)<key>\s*\*\*\*\s*</key>`)
)

// keyOf returns the cluster key in a configuration. isGood is false if the
// configuration has no usable key.
func keyOf(text string) (key string, isGood bool) {
	const keyLength = 32
	cluster, _ := config.CheckConf(config.ConfPath, strings.NewReader(text))
	return cluster.Key.Reveal(), len(cluster.Key) == keyLength
}

// keyHider returns a replacer that masks both the running node's key and the key in the
// configuration text.
func (a *API) keyHider(text string) *strings.Replacer {
	keys := []string{a.cfg.Key.Reveal()}
	if key, isGood := keyOf(text); isGood {
		keys = append(keys, key)
	} else {
		for _, option := range keyOption.FindAllStringSubmatch(text, -1) {
			keys = append(keys, option[1])
		}
	}
	var pairs []string
	for _, key := range keys {
		if key != "" {
			inUTF16 := strings.Join(strings.Split(key, ""), "\x00")
			pairs = append(pairs, key, keyMask, inUTF16, keyMask)
		}
	}
	return strings.NewReplacer(pairs...)
}

// restoreKey undoes the masking in a configuration that a user has read, edited and
// sent back. before is the stored configuration.
func (a *API) restoreKey(text, before string) string {
	if !strings.Contains(text, keyMask) {
		return text
	}
	key, isGood := keyOf(before)
	if !isGood {
		key = a.cfg.Key.Reveal()
	}
	text = clusterSection.ReplaceAllStringFunc(text, func(section string) string {
		return maskedOption.ReplaceAllLiteralString(section, "<key>"+key+"</key>")
	})
	// The key may also appear in a comment or in another section. Restore every line
	// that equals the masked form of a stored line.
	hider, stored := a.keyHider(before), map[string]string{}
	for line := range strings.Lines(before) {
		line = strings.TrimSpace(line)
		stored[hider.Replace(line)] = line
	}
	var restored strings.Builder
	for line := range strings.Lines(text) {
		if masked := strings.TrimSpace(line); stored[masked] != "" {
			line = strings.Replace(line, masked, stored[masked], 1)
		}
		restored.WriteString(line)
	}
	return restored.String()
}
