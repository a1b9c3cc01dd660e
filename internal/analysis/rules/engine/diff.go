package engine

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/owned"
)

// Limits of the logs that check_diff compares.
const (
	maxLastLog  = 65535
	maxLastLogs = 10000 // maximum number of stored logs, one for each host and rule
)

var (
	errLongLog  = fmt.Errorf("the log has more than %d bytes", maxLastLog)
	errManyLogs = fmt.Errorf("there are %d logs already; delete those of old hosts below queue/diff", maxLastLogs)
)

// lastLogs stores the last log of each host for each rule with <check_diff>.
type lastLogs struct {
	mu     sync.Mutex
	root   confine.Dir       // the installation directory; nil to keep the logs in memory
	memory map[string]string // holds the logs if root is nil, keyed by the directory they would have on disk
	count  int
}

func newLastLogs(o Options) (*lastLogs, error) {
	l := &lastLogs{memory: make(map[string]string)}
	if o.Home == "" {
		return l, nil
	}
	dir := filepath.Join(o.Home, layout.DiffDir)
	if err := owned.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("open the directory for check_diff: %w", err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*", "*", "last-entry"))
	if err != nil {
		return nil, err
	}
	l.count = len(files)
	if l.root, err = confine.Open(o.Home); err != nil {
		return nil, fmt.Errorf("open the directory for check_diff: %w", err)
	}
	return l, nil
}

func (l *lastLogs) close() {
	if l.root != nil {
		l.root.Close()
	}
}

// replace stores an event's log for its host and a rule. It returns the previous log and
// whether there was one.
func (l *lastLogs) replace(e *event.Event, id int) (before string, found bool, err error) {
	if len(e.Log) > maxLastLog {
		return "", false, errLongLog
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	name := layout.DiffDir + "/" + directory(e.Hostname) + "/" + strconv.Itoa(id)
	stored, isStored, err := l.read(name)
	if err != nil {
		return "", false, err
	}
	before, found = e.SettleFound("diff", stored, isStored)
	if isStored && stored == e.Log {
		return before, found, nil
	}
	if !isStored {
		if l.count >= maxLastLogs {
			return "", false, errManyLogs
		}
		l.count++
	}
	return before, found, l.write(name, e.Log)
}

func (l *lastLogs) read(name string) (string, bool, error) {
	if l.root == nil {
		log, ok := l.memory[name]
		return log, ok, nil
	}
	data, err := l.root.ReadFile(name + "/last-entry")
	if errors.Is(err, fs.ErrNotExist) {
		return "", false, nil
	}
	log, _, _ := bytes.Cut(data, []byte{0})
	return string(log), err == nil, err
}

func (l *lastLogs) write(name, log string) error {
	if l.root == nil {
		l.memory[name] = strings.Clone(log)
		return nil
	}
	if err := l.root.MkdirAll(name, 0o770); err != nil {
		return err
	}
	return l.root.WriteFile(name+"/last-entry", append([]byte(log), 0), 0o640)
}

// directory returns the directory name for a host. The host name may come from a log,
// so characters that aren't safe in a file name are escaped.
func directory(host string) string {
	if name, ok := strings.CutPrefix(host, "("); ok {
		host, _, _ = strings.Cut(name, ")")
	}
	host = host[:min(len(host), 80)]
	if strings.Trim(host, ".") == "" {
		return "%" + host
	}
	return strings.ReplaceAll(url.PathEscape(host), "%20", " ")
}

// differs stores the event's log and reports whether it differs from the previous log
// of the same host and rule. It returns false for the first log.
func (w *Worker) differs(r *rule.Rule) bool {
	before, found, err := w.engine.logs.replace(w.event, r.ID)
	if err != nil {
		w.engine.report("Can't compare a log with the last one of its host; check_diff may miss the change", err)
	}
	if !found || before == w.event.Log {
		return false
	}
	w.previous = &before
	w.earlier = append(w.earlier[:0], "Previous output:", before)
	return true
}
