package agentless

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"iter"
	"log/slog"
	"slices"
	"strings"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
)

const (
	// maxLine is the length in bytes at which long lines of output are split. It must equal
	// Wazuh's limit, or output that Wazuh has stored would appear to have changed.
	maxLine = 2047
	maxInfo = 50 // maximum number of INFO lines logged per run

	logQueue           = '1'
	fileIntegrityQueue = '8'
	passwordFile       = scriptDir + "/.passlist"
)

// result summarises the output of a script.
type result struct {
	events    int
	isStoring bool   // the script has printed STORE
	stored    []byte // the lines that followed STORE
}

// interpret acts on each line of a script's output, up to the first ERROR line, whose text
// it returns as the error.
func (j *job) interpret(ctx context.Context, output []byte) (r result, err error) {
	secrets, infos := j.passwords(), 0
	for line, isCut := range lines(output) {
		if isCut {
			j.noteCut(dropLineCut, "A line of a script has a carriage return or a zero byte; the text after it is lost.")
		}
		switch word, text := cutKeyword(line); {
		case word == "ERROR":
			return r, errors.New(logging.Cut(forward.Redact(text, secrets)))
		case word == "INFO":
			infos++
			if infos <= maxInfo {
				j.Log.Info(j.prefix() + logging.Cut(forward.Redact(text, secrets)))
			} else {
				j.noteCut(dropInfoLines, "A script prints too many INFO lines; only the first 50 are logged.")
			}
		case word == "FWD":
			r.events++
			err = j.submit(ctx, fileIntegrityQueue, "syscheck", text)
		case word == "LOG":
			r.events++
			err = j.submit(ctx, logQueue, "syscheck", text)
		case word == "STORE" && j.check.Diff:
			r.isStoring, r.stored = true, r.stored[:0]
		case r.isStoring:
			r.stored = append(append(r.stored, line...), '\n')
		}
		if err != nil {
			return r, err
		}
	}
	return r, nil
}

// cutKeyword splits a line of the form "WORD: TEXT". For other lines the word is empty.
func cutKeyword(line string) (word, text string) {
	if word, text, ok := strings.Cut(line, ": "); ok {
		return word, text
	}
	return "", line
}

func (j *job) noteCut(reason droppedinput.Reason, line string) {
	j.dropped.Note(slog.LevelWarn, reason, j.host.Name, line, slog.String("script", j.check.Script))
}

// lines yields the lines of output, each truncated at its first carriage return or zero
// byte. The boolean is true if an event line ("LOG: " or "FWD: ") lost text that way. Other
// lines are split into pieces of maxLine bytes.
func lines(output []byte) iter.Seq2[string, bool] {
	const ends = "\r\n\x00"
	return func(yield func(string, bool) bool) {
		for whole := range bytes.Lines(output) {
			size, isEvent := maxLine, bytes.HasPrefix(whole, []byte("LOG: ")) || bytes.HasPrefix(whole, []byte("FWD: "))
			if isEvent {
				size = len(whole)
			}
			for line := range slices.Chunk(whole, size) {
				isCut := false
				if end := bytes.IndexAny(line, ends); end >= 0 {
					line, isCut = line[:end], isEvent && len(bytes.Trim(line[end:], ends)) > 0
				}
				if !yield(string(line), isCut) {
					return
				}
			}
		}
	}
}

// wholeLines returns text without an unfinished last line.
func wholeLines(text []byte) []byte { return text[:bytes.LastIndexByte(text, '\n')+1] }

// passwords returns the passwords in the scripts' passwordFile, the longest first. The file
// is in base64, and has lines of the form "HOST|PASSWORD|SECOND PASSWORD".
func (j *job) passwords() (list []string) {
	encoded, _ := j.Home.ReadFile(passwordFile) // if this fails, the scripts can't read the file either
	text, _ := base64.StdEncoding.DecodeString(string(encoded))
	for line := range strings.Lines(string(text)) {
		_, both, _ := strings.Cut(strings.TrimRight(line, "\r\n"), "|")
		if last := strings.LastIndexByte(both, '|'); last >= 0 {
			list = append(list, both[:last], both[last+1:])
		}
	}
	slices.SortFunc(list, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
	return list
}
