package managerapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sorted"
)

const (
	maxLogLines   = 2000
	maxLineBytes  = 64 << 10  // longer lines are truncated
	logChunkBytes = 64 << 10  // bytes per read
	maxLogBytes   = 32 << 20  // only this much of the end of the file is read, not counting skipped lines
	maxSkipBytes  = 256 << 20 // reading also ends after this many bytes of skipped lines
	logLimit      = 500
)

type logArgs struct {
	query.Args
	Level string `json:"level"`
	Tag   string `json:"tag"`
}

// logFields are the fields of a log entry that a request can select and sort by.
var logFields = []string{"timestamp", "tag", "level", "description"}

func (a *API) logs(ctx context.Context, c *dapi.Call, args logArgs) (result.Result, error) {
	r := a.newNodeResult("Logs were successfully read", "Could not read logs", "Could not read logs")
	return a.runIfPermitted(c, "read", r, func() error {
		req, err := args.Request(logLimit)
		if err != nil {
			return err
		}
		req.Q = logQuery(args)
		lines, err := a.logLines(ctx)
		if err != nil {
			return err
		}
		items := make([]json.RawMessage, len(lines))
		hide := a.messageHider() // mask before filtering, or a user could guess a credential by searching for it
		for i, line := range lines {
			line.Description = hide(line.Description)
			if items[i], err = line.json(); err != nil {
				return err
			}
		}
		r.Items, r.Total, err = query.Items(&req, items, query.Rules{Sort: logFields, Select: logFields})
		return err
	})
}

// logQuery returns the user's query with the level and tag filters prepended.
func logQuery(args logArgs) (q string) {
	for _, part := range []struct{ name, value string }{{"level", args.Level}, {"tag", args.Tag}} {
		if part.value != "" {
			q += part.name + "=" + part.value + ";"
		}
	}
	if args.Q == "" && q != "" {
		return q[:len(q)-1]
	}
	return q + args.Q
}

// logCounts counts the log lines of one daemon by level. The field order matches
// Wazuh's.
type logCounts struct {
	All      int `json:"all"`
	Info     int `json:"info"`
	Error    int `json:"error"`
	Critical int `json:"critical"`
	Warning  int `json:"warning"`
	Debug    int `json:"debug"`
}

func (n *logCounts) count(level string) {
	n.All++
	switch level {
	case "info":
		n.Info++
	case "error":
		n.Error++
	case "critical":
		n.Critical++
	case "warning":
		n.Warning++
	case "debug", "debug2":
		n.Debug++
	}
}

func (a *API) logSummary(ctx context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	//nolint:misspell // Wazuh's spelling
	r := a.newNodeResult("Log was successfully summarized", "Could not summarize the log", "Could not summarize the log")
	return a.runIfPermitted(c, "read", r, func() error {
		lines, err := a.logLines(ctx)
		if err != nil {
			return err
		}
		counts := map[string]*logCounts{}
		for _, line := range lines {
			n := counts[line.Tag]
			if n == nil {
				n = new(logCounts)
				counts[line.Tag] = n
			}
			n.count(line.Level)
		}
		for _, tag := range sorted.Keys(counts) {
			if err := r.Add(map[string]*logCounts{tag: counts[tag]}); err != nil {
				return err
			}
		}
		return nil
	})
}

// logLines returns the last lines of Wazuh's log and of the node's own, oldest first.
// Errors: errcode.NoLogFile and the errors of queryActiveConfig.
func (a *API) logLines(ctx context.Context) ([]logLine, error) {
	name, parse, err := a.logFile(ctx)
	if err != nil {
		return nil, err
	}
	lines, err := a.readLog(name, nil, parse)
	own, ownErr := a.readLog(layout.ClusterLog, isRoutine, parseOwnLine)
	if err != nil && (ownErr != nil || !isMissing(err)) {
		return nil, errcode.Wrap(errcode.NoLogFile, nil, err)
	}
	if len(own) > 0 {
		lines = append(lines, own...)
		slices.SortStableFunc(lines, func(a, b logLine) int { return cmp.Compare(a.Time, b.Time) })
	}
	return lines, nil
}

// readLog returns the last lines of a file, without those that skip selects or
// that don't parse.
func (a *API) readLog(name string, skip func([]byte) bool, parse func([]byte, *time.Location) (logLine, bool)) ([]logLine, error) {
	raw, err := lastLines(a.path(name), skip)
	if err != nil {
		return nil, err
	}
	zone := a.cfg.Now().Location()
	lines := make([]logLine, 0, len(raw))
	for _, text := range raw {
		if line, ok := parse(text, zone); ok {
			lines = append(lines, line)
		}
	}
	return lines, nil
}

// logFile returns the name and parser of the log in use, plain or JSON. It asks
// wazuh-execd if that daemon is available; otherwise it checks which file exists.
func (a *API) logFile(ctx context.Context) (name string, parse func([]byte, *time.Location) (logLine, bool), err error) {
	if !a.hasExecutor() {
		if a.onlyJSONLog() {
			return layout.OssecJSON, parseJSONLine, nil
		}
		return layout.OssecLog, parseLine, nil
	}
	conf, err := a.queryActiveConfig(ctx, activeArgs{"com", "logging"})
	if err != nil {
		return "", nil, err
	}
	var logging struct {
		Plain string `json:"plain"`
	}
	if err := json.Unmarshal([]byte(cmp.Or(string(conf.Get("logging")), "{}")), &logging); err != nil {
		return "", nil, errBadReply
	}
	if logging.Plain == "no" {
		return layout.OssecJSON, parseJSONLine, nil
	}
	return layout.OssecLog, parseLine, nil
}

func (a *API) onlyJSONLog() bool {
	return !exists(a.path(layout.OssecLog)) && exists(a.path(layout.OssecJSON))
}

// lastLines returns up to maxLogLines lines from the end of a file. It truncates long
// lines and reads at most maxLogBytes. Lines that skip selects count towards neither limit;
// skip may be nil.
func lastLines(path string, skip func([]byte) bool) ([][]byte, error) {
	file, info, err := openfile.Regular(os.OpenFile, path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	t := tail{skip: skip}
	piece := make([]byte, logChunkBytes)
	for end := info.Size(); end > 0 && info.Size()-end-t.skipped < maxLogBytes && t.skipped < maxSkipBytes && !t.full(); {
		start := max(end-logChunkBytes, 0)
		n, err := file.ReadAt(piece[:end-start], start)
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		t.prepend(piece[:n])
		end = start
	}
	return t.lines(), nil
}
