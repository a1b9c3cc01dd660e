// Package redact hides the credentials in ossec.conf and agent.conf, and puts them back
// into an uploaded text (docs/internals/functions.md#secrets). It doesn't need
// well-formed XML, because broken files and comments hold credentials too.
package redact

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"unicode"

	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/secretmask"
	"testudo/internal/platform/spelling"
)

// Mask is the placeholder that is shown instead of a credential.
const Mask = secretmask.Mask

// secretName matches the options whose whole value is a credential, or may hold one.
var secretName = lazyregexp.New(`^(?:hook_url|proxy_url|header|body|options|arguments|secret_value|external_id|authd\.pass|` +
	`(?:api|access|secret|application|account|shared|auth|private)_?key|(?:\w+_)?(?:password|passphrase|secret|token|passwd|pass|pwd))$`)

// longNames are the secret options, without underscores, and the last words of secret options, that
// are long enough to be recognised despite a typo.
var longNames = strings.Fields(`hookurl proxyurl secretvalue externalid apikey accesskey secretkey applicationkey accountkey sharedkey
	authkey privatekey password passphrase secret token`)

// isMisspelt reports whether name is at most one typo away from a secret option.
func isMisspelt(name string) bool {
	words := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return r == '_' || r == '-' })
	whole := strings.Join(words, "")
	return len(words) > 0 && slices.ContainsFunc(longNames, func(known string) bool {
		return spelling.Distance(whole, known, 1) <= 1 || spelling.Distance(words[len(words)-1], known, 1) <= 1
	})
}

var clusterKey = lazyregexp.New(`^\w{32}$`)

// isSecret reports whether the value of an option is a credential. It needs the value to
// distinguish the cluster's <key> from the path of a TLS key.
func isSecret(name, value string) bool {
	if name == "key" {
		return value == Mask || clusterKey.MatchString(value)
	}
	return name != "use_password" && (secretName.MatchString(name) || isMisspelt(name))
}

// XML masks the credentials in a configuration, or in any other text.
func XML(text string) string {
	if strings.Contains(text, "\x00") { // probably UTF-16: drop the NUL bytes, so that its credentials are found too
		narrow := strings.ReplaceAll(text, "\x00", "")
		if masked := XML(narrow); masked != narrow {
			return masked
		}
		return text
	}
	var masked strings.Builder
	for _, t := range split(text) {
		masked.WriteString(t.masked())
	}
	return masked.String()
}

// Lines is like XML, but returns the lines and preserves their numbers.
func Lines(text string) []string {
	var masked strings.Builder
	for _, t := range split(strings.ReplaceAll(text, "\x00", "")) {
		shown := t.masked()
		masked.WriteString(shown + strings.Repeat("\n", strings.Count(t.text, "\n")-strings.Count(shown, "\n")))
	}
	return slices.Collect(strings.Lines(masked.String()))
}

// yamlKey matches a key of a YAML text, even in a comment. Its capture group is the key.
var yamlKey = lazyregexp.New(`(?:^[\s-]*|^\s*#\s*|[{,]\s*)["']?([\w.-]+)["']?\s*(?::\s|:$|=)`)

// storeURL matches the URL of an object store, which holds no credential.
var storeURL = lazyregexp.New(`^\s*["']?(?:s3|file)://`)

// isSecretURLKey reports whether a setting takes a URL of which any part may be a credential, such as
// that of a feed, a list, Sigma rules or the heartbeat. A new setting's URL is secret unless it is named here.
func isSecretURLKey(key string) bool {
	name := key[strings.LastIndexByte(key, '.')+1:] // a key may be a whole path
	if name == "page_url" || name == "oauth_token_url" {
		return false
	}
	return name == "url" || name == "sigma" || strings.HasSuffix(name, "_url")
}

// YAMLLines is like Lines, for testudo.yaml and api.yaml. It also masks the value of each unknown
// key: these files only name the files of credentials, but a user may have written the credential.
func YAMLLines(text string) []string {
	lines, known, isUnknown := Lines(text), config.YAMLKeys(), false
	for i, line := range lines {
		line, start := strings.TrimRight(line, "\r\n"), 0
		isComment := strings.HasPrefix(strings.TrimSpace(line), "#")
		hide := isUnknown && !isComment // a value may continue on later lines
		for _, at := range yamlKey.FindAllStringSubmatchIndex(line, -1) {
			if isComment && unicode.IsUpper(rune(line[at[2]])) {
				break // a sentence
			}
			key := line[at[2]:at[3]]
			start = at[1]
			isSecretURL := isSecretURLKey(key) && !storeURL.MatchString(line[start:])
			hide = isSecretURL || !slices.Contains(known, key)
			if hide {
				break
			}
		}
		if !isComment {
			isUnknown = hide
		}
		if hide && strings.TrimSpace(line[start:]) != "" {
			lines[i] = line[:start] + Mask + "\n"
		}
	}
	return lines
}

// Secrets returns the values of the secret options in a configuration.
func Secrets(conf string) (secrets []string) {
	for _, at := range findSecrets(conf) {
		secrets = append(secrets, conf[at[0]:at[1]])
	}
	return secrets
}

// minQuoted is the minimum length of a credential that MessageMasker searches for. Shorter
// ones are likely to be ordinary words too.
const minQuoted = 8

// MessageMasker returns a function that masks a message, such as an error or a line of a
// log. The function also masks any literal occurrence of the credentials in the
// configuration conf, and of the secrets in others.
func MessageMasker(conf string, others ...string) func(message string) string {
	others = append(Secrets(conf), others...)
	slices.SortFunc(others, func(a, b string) int { return len(b) - len(a) })
	var pairs []string
	for _, secret := range others {
		if len(secret) >= minQuoted {
			pairs = append(pairs, secret, Mask)
		}
	}
	known := strings.NewReplacer(pairs...)
	return func(message string) string { return XML(known.Replace(message)) }
}

// JSON masks the credentials in a JSON text. It masks every string below a member that is
// named like a secret option, passes other strings through [XML], and keeps all other bytes.
func JSON(data []byte) []byte {
	masked := make([]byte, 0, len(data))
	names := []string{""} // for each open object or array, the member that is being read
	for len(data) > 0 {
		n := 1
		last := len(names) - 1
		switch data[0] {
		case '{', '[':
			names = append(names, "")
		case '}', ']':
			names = names[:max(last, 1)]
		case '"':
			for n < len(data) && data[n] != '"' {
				n++
				if data[n-1] == '\\' {
					n++
				}
			}
			n = min(n+1, len(data))
			var text string
			if json.Unmarshal(data[:n], &text) != nil {
				break
			}
			if bytes.HasPrefix(bytes.TrimLeft(data[n:], " \t\r\n"), []byte(":")) {
				names[last] = text
			} else if hidden := maskMember(names, text); hidden != text {
				quoted, _ := jsontext.Marshal(hidden) // a string can always be encoded
				masked, data = append(masked, quoted...), data[n:]
				continue
			}
		}
		masked, data = append(masked, data[:n]...), data[n:]
	}
	return masked
}

// secretDepth is how deeply a secret value can be nested below its option, as in a list of
// objects.
const secretDepth = 3

func maskMember(names []string, text string) string {
	near := names[max(len(names)-secretDepth, 0):]
	if text != "" && slices.ContainsFunc(near, func(name string) bool { return isSecret(name, strings.TrimSpace(text)) }) {
		return Mask
	}
	return XML(text)
}
