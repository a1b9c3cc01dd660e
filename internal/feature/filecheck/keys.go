package filecheck

import (
	"bytes"
	"strings"

	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/textfile"
)

// checkKeys validates client.keys. If the file is valid, it also normalises the
// content, so that Wazuh 4.7.5 workers read it correctly.
//
// It tolerates a few malformed lines, because all programs that read the file skip
// them. It also tolerates defects that were already in the version last sent to the
// workers. Otherwise the operator would have to approve the same defects again after
// every enrolment.
func checkKeys(change *filesync.Change) error {
	text := string(change.Content)
	if err := agent.CheckKeysEncoding(text); err != nil {
		return err
	}
	if text = agent.CleanKeys(text); strings.TrimSpace(text) == "" {
		text = "" // treat blank text as empty, so that the master notices an emptied file
	}
	previous, _ := change.Previous()
	appended := len(previous) > 0 && len(text) >= len(previous) && text[:len(previous)] == string(previous)
	if at := strings.IndexByte(text, 0); at >= 0 && strings.Count(text, "\x00") > bytes.Count(previous, []byte{0}) {
		return lineError(textfile.LineAt(text, at), "the line has NUL bytes, so the file is damaged or a part of it is UTF-16")
	}
	if !appended {
		if err := checkKeyLines(text, string(previous)); err != nil {
			return err
		}
	}
	if text != string(change.Content) {
		change.Content = []byte(text)
	}
	return nil
}

func checkKeyLines(text, previous string) error {
	keys, bad, err := countKeys(text)
	if err != nil {
		return err
	}
	if at := cutAt(text, previous); at > 0 {
		return lineError(textfile.LineAt(text, at), "the line is cut off")
	}
	if len(bad) > keys {
		if _, badBefore, _ := countKeys(previous); len(bad) > len(badBefore) {
			return lineError(bad[0].Line, "most lines are "+agent.ErrKeyLine.Error())
		}
	}
	return nil
}

func countKeys(text string) (keys int, bad []agent.LineError, err error) {
	bad, err = agent.ReadKeys(strings.NewReader(text), agent.KeyLimits{}, func(agent.Key) { keys++ })
	return keys, bad, err
}

// cutAt detects a truncated key by comparing the new content (text) with the old one
// (previous). It looks only at the first line that differs. If that line of text is a
// prefix of the old line and the key is affected, cutAt returns the index in text at
// which the line ends, even if more lines follow. Otherwise it returns 0.
func cutAt(text, previous string) int {
	at := 0
	for at < min(len(text), len(previous)) && text[at] == previous[at] {
		at++
	}
	start := strings.LastIndexByte(text[:at], '\n') + 1
	if at == start || at < len(text) && text[at] != '\n' {
		return 0
	}
	whole, _, _ := strings.Cut(previous[start:], "\n")
	before, wasKey, _ := agent.ParseKey(whole)
	if now, _, _ := agent.ParseKey(text[start:at]); !wasKey || now.Secret.Equal(before.Secret) {
		return 0
	}
	return at
}
