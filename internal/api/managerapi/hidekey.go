package managerapi

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"testudo/internal/api/dapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/fault"
)

// keyMask replaces the cluster key in replies.
const keyMask = "***"

// These regular expressions find the cluster key in ossec.conf. The XML parser isn't
// used, because the key must also be hidden when a user reads a malformed file.
var (
	clusterSection = regexp.MustCompile(`(?is)<cluster[^>]*>.*?(?:</cluster|\z)`)
	keyOption      = regexp.MustCompile(`(?i)<key[^>]*>\s*([^<\s]{16,})`)
	maskedOption   = regexp.MustCompile(`(?i)<key>\s*\*\*\*\s*</key>`)
)

// passwordOption finds a password of <haproxy_helper>. The groups are the start tag, the
// password and the end tag. A password is masked by its place, because it can be any word.
var passwordOption = regexp.MustCompile(`(?i)(<(?:haproxy|client_cert)_password[^>]*>)((?:[^<]|<+[^/\w<])+<*)(</(?:haproxy|client_cert)_password)`)

// hidesKey reports whether the cluster key is masked in the answer to a call.
func (a *API) hidesKey(c *dapi.Call) bool { return a.cfg.HideKey || !c.MaySeeClusterKey() }

// keyOf returns the cluster key in a configuration. isGood is false if the
// configuration has no usable key.
func keyOf(text string) (key string, isGood bool) {
	const keyLength = 32
	cluster, _ := config.CheckConf(config.ConfPath, strings.NewReader(text))
	return cluster.Key.Reveal(), len(cluster.Key) == keyLength
}

// keyHider returns a replacer that masks two cluster keys: the one that the running
// node uses, and the one in the given configuration text.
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

// restoreKey puts the cluster key back in place of *** in a configuration that a user
// has read, edited and uploaded. The parameter "before" is the configuration currently
// on disk.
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
	// The key may also have been masked in a comment or in another section. To restore
	// those, mask each line of the stored file; if an uploaded line equals the result,
	// replace it with the stored line.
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

// restorePasswords is like restoreKey for the passwords of <haproxy_helper>. An option can
// occur several times, such as in comments, so they are matched by their order. If their
// number has changed, it fails with fault.InvalidConfig.
func restorePasswords(text, before []byte) (restored []byte, err error) {
	byOption := func(conf []byte) map[string][][]byte {
		found := map[string][][]byte{}
		for _, match := range passwordOption.FindAllSubmatch(conf, -1) {
			found[string(match[3])] = append(found[string(match[3])], match[2])
		}
		return found
	}
	stored, uploaded, seen := byOption(before), byOption(text), map[string]int{}
	restored = passwordOption.ReplaceAllFunc(text, func(element []byte) []byte {
		match := passwordOption.FindSubmatch(element)
		option := string(match[3])
		seen[option]++
		if string(bytes.TrimSpace(match[2])) != keyMask {
			return element
		}
		if len(stored[option]) != len(uploaded[option]) {
			err = fault.New(fault.InvalidConfig, "write the password instead of *** in <"+option[len("</"):]+">")
			return element
		}
		return slices.Concat(match[1], stored[option][seen[option]-1], match[3])
	})
	return restored, err
}
