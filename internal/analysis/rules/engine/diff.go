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
	"testudo/internal/platform/fileowner"
)

// Limits of the logs that check_diff compares.
const (
	maxLastLog   = 65535
	maxLastLogs  = 10000 // maximum number of stored logs, one for each host and rule, in a small fleet
	logsPerAgent = 4     // raises that limit in a larger one
	maxMovedLogs = 32    // of one host that moves to another node
)

var errLongLog = fmt.Errorf("the log has more than %d bytes", maxLastLog)

// lastLogs stores the last log of each host for each rule with <check_diff>.
type lastLogs struct {
	mu     sync.Mutex
	root   confine.Dir       // the installation directory; nil to keep the logs in memory
	memory map[string]string // holds the logs if root is nil, keyed by the directory they would have on disk
	count  int
	before func(agentID string) // Options.BeforeDiff
	agents func() int           // Options.Agents
}

func newLastLogs(o Options) (*lastLogs, error) {
	l := &lastLogs{memory: make(map[string]string), before: o.BeforeDiff, agents: o.Agents}
	if o.Home == "" {
		return l, nil
	}
	dir := filepath.Join(o.Home, layout.DiffDir)
	if err := fileowner.MkdirAll(dir, 0o750); err != nil {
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
	if l.before != nil {
		l.before(e.AgentID)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	host := e.Hostname
	if e.HasStatedHostname() { // it must not reach the logs of an agent with that name
		host += "@" + event.NodeID
	}
	name := logName(host, id)
	stored, isStored, err := l.read(name)
	if err != nil {
		return "", false, err
	}
	before, found = e.SettleFound("diff", stored, isStored)
	if isStored && stored == e.Log {
		return before, found, nil
	}
	if err := l.reserve(isStored); err != nil {
		return "", false, err
	}
	return before, found, l.write(name, e.Log)
}

func logName(host string, rule int) string {
	return layout.DiffDir + "/" + directory(host) + "/" + strconv.Itoa(rule)
}

// reserve counts a log that isn't stored yet.
func (l *lastLogs) reserve(isStored bool) error {
	if isStored {
		return nil
	}
	limit := maxLastLogs
	if l.agents != nil {
		limit = max(limit, logsPerAgent*l.agents())
	}
	if l.count >= limit {
		return fmt.Errorf("there are %d logs already; delete those of old hosts below queue/diff", l.count)
	}
	l.count++
	return nil
}

// LastLogs returns the logs with which check_diff compares a host's next ones, by rule. It needs
// Options.Home.
func (e *Engine) LastLogs(host string) (map[int][]byte, error) { return e.logs.ofHost(host) }

// ReadLastLogs is like [Engine.LastLogs], for a home in which no engine is running.
func ReadLastLogs(home, host string) (map[int][]byte, error) {
	root, err := confine.Open(home)
	if err != nil {
		return nil, err
	}
	l := &lastLogs{root: root}
	defer l.close()
	return l.ofHost(host)
}

func (l *lastLogs) ofHost(host string) (map[int][]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	entries, err := fs.ReadDir(l.root.FS(), layout.DiffDir+"/"+directory(host))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	logs := map[int][]byte{}
	for _, entry := range entries {
		id, err := strconv.Atoi(entry.Name())
		if err != nil || len(logs) == maxMovedLogs {
			continue
		}
		log, found, err := l.read(logName(host, id))
		if err != nil {
			return nil, err
		}
		if found {
			logs[id] = []byte(log)
		}
	}
	return logs, nil
}

// SetLastLogs stores the result of LastLogs on another node. It skips the logs that have no room.
func (e *Engine) SetLastLogs(host string, logs map[int][]byte) error {
	if len(logs) > maxMovedLogs {
		return fmt.Errorf("a host has more than %d logs for check_diff", maxMovedLogs)
	}
	l := e.logs
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, log := range logs {
		_, isStored, err := l.read(logName(host, id))
		if err == nil && len(log) <= maxLastLog && l.reserve(isStored) == nil {
			err = l.write(logName(host, id), string(log))
		}
		if err != nil {
			return err
		}
	}
	return nil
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

// changedFrom implements check_diff. It stores the event's log for the rule and host, and returns
// the log that was stored before. It returns nil if that was the same, or if none was stored.
func (w *Worker) changedFrom(r *rule.Rule) *string {
	before, found, err := w.engine.logs.replace(w.event, r.ID)
	if err != nil {
		w.engine.report("Can't compare a log with the last one of its host; check_diff may miss the change", err)
	}
	if !found || before == w.event.Log {
		return nil
	}
	return &before
}
