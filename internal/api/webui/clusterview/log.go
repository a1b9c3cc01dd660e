package clusterview

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"testudo/internal/api/call/redact"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
)

const (
	logTail      = 512 << 10 // bytes at the end of the log that are searched
	maxLogLines  = 15
	maxLogLength = 600 // maximum bytes per line
)

// important matches warnings and errors in both formats of the log (docs/reference/log-lines.md).
var important = lazyregexp.New(`^(\S+ \S+ |\{"time":"[^"]*","level":")(WARNING|ERROR)`)

type logQuery struct {
	About string `json:"about,omitempty"`
}

type logLines struct {
	Lines []string `json:"lines"`
}

// Log returns the latest warnings and errors in the log of a Testudo node, the oldest
// first. If about isn't empty, it returns only the master's lines about that worker.
func (s *Service) Log(ctx context.Context, node, about string) ([]string, error) {
	if node == s.cfg.Node {
		answer, err := s.readLog(logQuery{about})
		return answer.Lines, err
	}
	ctx, cancel := context.WithTimeout(ctx, workerTimeout)
	defer cancel()
	answer, err := ask[logLines](ctx, s, node, "log", logQuery{about})
	return answer.Lines, err
}

func (s *Service) readLog(q logQuery) (logLines, error) {
	tail, err := s.readTail()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return logLines{}, fmt.Errorf("read %s: %w", layout.ClusterLog, err)
	}
	var lines []string
	for line := range strings.Lines(tail) {
		concerned := q.About == "" || strings.Contains(line, "[Worker "+q.About+"]") || strings.Contains(line, `"Worker `+q.About+`"`)
		if concerned && important.MatchString(line) {
			lines = append(lines, cut(strings.TrimSpace(line), maxLogLength))
		}
	}
	lines = lines[max(len(lines)-maxLogLines, 0):]
	for i, line := range lines {
		lines[i] = redact.XML(line)
	}
	return logLines{lines}, nil
}

// readTail returns the end of the log. Its first line may be incomplete.
func (s *Service) readTail() (string, error) {
	file, err := s.cfg.Home.Open(layout.ClusterLog)
	if err != nil {
		return "", err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return "", err
	}
	tail, err := io.ReadAll(io.NewSectionReader(file, max(info.Size()-logTail, 0), logTail))
	return string(tail), err
}
