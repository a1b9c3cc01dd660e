package managerapi

import (
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/redact"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// keyMask replaces the cluster key in replies.
const keyMask = redact.Mask

// keyOption finds the cluster key in ossec.conf. The XML parser isn't used, because the key
// must also be hidden when a user reads a malformed file.
var keyOption = lazyregexp.New(`(?i)<key[^>]*>\s*([^<\s]{16,})`)

// passwordOption finds a password of <haproxy_helper>. The groups are the start tag, the
// password and the end tag. A password is found by its position and not by its value,
// because it may be a common word.
var passwordOption = lazyregexp.New(`(?i)(<(?:haproxy|client_cert)_password[^>]*>)((?:[^<]|<+[^/\w<])+<*)(</(?:haproxy|client_cert)_password)`)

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

// restoreSecrets puts the stored credentials back in place of *** in a configuration that a
// user has read, edited and uploaded. If it can't restore one, it fails with
// errcode.InvalidConfig.
func (a *API) restoreSecrets(text, before []byte) ([]byte, error) {
	restored, err := redact.Restore(string(text), string(before), a.keyHider(string(before)).Replace)
	if err != nil {
		return nil, errcode.New(errcode.InvalidConfig, err.Error())
	}
	return []byte(restored), nil
}

// messageHider returns a function that masks this node's credentials in an error or a line of
// a log.
func (a *API) messageHider() func(string) string {
	stored, _ := a.confText() // ignore the error: no message can quote an unreadable file
	saved, _ := readFile(a.path(layout.EnrolPassword), maxPasswordBytes)
	password, _ := textfile.FirstLine(saved)
	return redact.MessageMasker(string(stored), password, a.cfg.Key.Reveal())
}

// hideQuoted masks any credentials that the details of a validation error quote, and
// returns the error.
func (a *API) hideQuoted(err error) error {
	if e, ok := errcode.As(err); ok {
		if extra, isText := e.Extra.(string); isText {
			e.Extra = a.messageHider()(extra)
		}
	}
	return err
}
