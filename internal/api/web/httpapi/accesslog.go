package httpapi

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/access/audit"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
)

const timeLayout = "2006/01/02 15:04:05"

// logLevels maps logs.level to a level. Any other text means info, the zero value.
var logLevels = map[string]slog.Level{ // read-only
	"debug2": logging.LevelDebug2, "debug": slog.LevelDebug, "warning": slog.LevelWarn, "error": slog.LevelError, "critical": slog.LevelError + 1,
}

// accessLog writes a line for each request, in the formats of Wazuh's API
// (docs/reference/api.md#the-access-log).
type accessLog struct {
	level       slog.Level
	plain, json *logging.Log // nil if logs.format doesn't name the format
	log         *slog.Logger // the node's own log
	failing     logging.Recurring
	repeats     *counter[string] // counts repeated messages
}

func openAccessLog(cfg *Config) (*accessLog, error) {
	settings := &cfg.Settings.Logs
	l := &accessLog{level: logLevels[settings.Level], log: cfg.Log, repeats: newCounter[string](1, cfg.Limits.Clients)}
	open := func(format, path string) (*logging.Log, error) {
		if !strings.Contains(settings.Format, format) {
			return nil, nil
		}
		return logging.Open(logging.Options{
			Path: filepath.Join(cfg.Dir, path), Archive: filepath.Join(cfg.Dir, audit.ArchiveDir), MaxSize: settings.MaxBytes(),
			MayHang: true, Report: cfg.Log,
		})
	}
	var err error
	if l.plain, err = open("plain", layout.APILog); err == nil {
		l.json, err = open("json", layout.APIJSON)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("access log: %w", err), l.close())
	}
	return l, nil
}

func (l *accessLog) files() (open []*logging.Log) {
	for _, file := range []*logging.Log{l.plain, l.json} {
		if file != nil {
			open = append(open, file)
		}
	}
	return open
}

func (l *accessLog) close() (err error) {
	for _, file := range l.files() {
		err = errors.Join(err, file.Close())
	}
	return err
}

// message logs a short text, at most once a minute.
func (l *accessLog) message(level slog.Level, text string) {
	if excess, _ := l.repeats.take(text); excess == 0 {
		l.text(level, text)
	}
}

func (l *accessLog) text(level slog.Level, text string) {
	if level >= l.level {
		l.write(level, "informative",
			func(b []byte) []byte { return append(b, text...) }, func(b []byte) []byte { return jsontext.AppendASCII(b, text) })
	}
}

// request logs a request that has been answered.
func (l *accessLog) request(c *call, took time.Duration) {
	if c.level < l.level {
		return
	}
	if l.level <= logging.LevelDebug2 {
		l.text(logging.LevelDebug2, "Receiving headers "+string(appendHeaders(nil, c.r.Header)))
	}
	user := logging.Cut(cmp.Or(c.who.User, c.claimed, "unknown_user"))
	address, uri := c.address.String(), logging.Cut(c.r.Method+" "+c.r.URL.Path)
	query, body := appendQuery(nil, c.r.URL.RawQuery), appendBody(nil, c, l.level < slog.LevelInfo)
	seconds := strconv.FormatFloat(took.Seconds(), 'f', 3, 64)
	l.write(c.level, "request", func(b []byte) []byte {
		b = append(b, plainWord.Replace(logging.Quote(user))...)
		if c.who.ContextHash != "" {
			b = fmt.Appendf(b, " (%s)", c.who.ContextHash)
		}
		return fmt.Appendf(b, ` %s "%s" with parameters %s and body %s done in %ss: %d`,
			address, strings.ReplaceAll(logging.Quote(uri), `"`, "%22"), query, body, seconds, c.w.status)
	}, func(b []byte) []byte {
		b = jsontext.AppendASCII(append(b, `{"user": `...), user)
		b = jsontext.AppendASCII(fmt.Appendf(b, `, "ip": "%s", "http_method": `, address), logging.Cut(c.r.Method))
		b = jsontext.AppendASCII(append(b, `, "uri": `...), uri)
		b = fmt.Appendf(b, `, "parameters": %s, "body": %s, "time": "%ss", "status_code": %d`, query, body, seconds, c.w.status)
		if c.who.ContextHash != "" {
			b = jsontext.AppendASCII(append(b, `, "hash_auth_context": `...), c.who.ContextHash)
		}
		return append(b, '}')
	})
}

// plainWord sanitises the user name of a failed login, so that it can't imitate the log
// fields that follow it.
var plainWord = strings.NewReplacer(" ", "%20", `"`, "%22")

// write writes one line to each enabled log file. The callbacks plain and json append the
// line's content in their format.
func (l *accessLog) write(level slog.Level, kind string, plain, json func([]byte) []byte) {
	now, name := time.Now(), logging.LevelName(level)
	line := make([]byte, 0, 512)
	var err error
	if l.plain != nil {
		line = fmt.Appendf(now.AppendFormat(line, timeLayout), " %s: ", name)
		err = l.plain.WriteLines(append(plain(line), '\n'))
	}
	if l.json != nil {
		line = now.AppendFormat(append(line[:0], `{"timestamp": "`...), timeLayout)
		line = fmt.Appendf(line, `", "levelname": "%s", "data": {"type": "%s", "payload": `, name, kind)
		err = errors.Join(err, l.json.WriteLines(append(json(line), "}}\n"...)))
	}
	if err != nil {
		l.failing.Fail(l.log, slog.LevelError, "Can't write the API's access log; its lines go to standard error. Check the disk.", slog.Any("error", err))
		return
	}
	l.failing.Recovered(l.log, "Writing the API's access log works again.")
}
