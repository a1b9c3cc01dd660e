package filecheck

import (
	"bytes"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"strconv"
	"strings"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/platform/textfile"
)

const agentConf = "agent.conf"

// AgentConf returns an error if the content of an agent.conf is so broken that no agent
// could receive or accept it. It doesn't validate options, which depend on an agent's
// version and operating system.
func AgentConf(content []byte) error {
	roots, problem := rulexml.ParseStrict(content)
	if problem != nil {
		return problemError(problem, problem.Text)
	}
	if at := bytes.IndexByte(content, 0); at >= 0 && (len(roots) == 0 || at < bytes.LastIndexByte(content, '\n')) {
		return lineError(textfile.LineAt(string(content), at), "the line has a NUL byte")
	}
	for _, root := range roots {
		if root.Name != "agent_config" {
			return lineError(root.Line, fmt.Sprintf("<%.64s> is outside of <agent_config>", root.Name))
		}
	}
	return nil
}

// BrokenAgentConfs yields the path and the error of each agent.conf below the directory
// home that agents would reject. It skips files that can't be opened.
func BrokenAgentConfs(home string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		files := os.DirFS(home)
		names, _ := fs.Glob(files, "etc/shared/[^.]*/"+agentConf) // ignore the error: the pattern is constant and valid
		for _, name := range names {
			if err := agentConfFile(files, name); err != nil && !yield(name, err) {
				return
			}
		}
	}
}

// agentConfFile is AgentConf for a file. It returns nil if the file can't be read.
func agentConfFile(files fs.FS, name string) error {
	info, err := fs.Stat(files, name)
	if err != nil || !info.Mode().IsRegular() {
		return nil //nolint:nilerr // the master's file scan reports unreadable files
	}
	if err := agentConfSize(info.Size()); err != nil {
		return err
	}
	if text, err := fs.ReadFile(files, name); err == nil {
		return AgentConf(text)
	}
	return nil
}

// agentConfSize returns the error of AgentConf for a content that is too large to parse.
func agentConfSize(size int64) error {
	if size <= rulexml.MaxFileBytes {
		return nil
	}
	problem := rulexml.TooLarge("", rulexml.MaxFileBytes)
	return problemError(problem, problem.Text)
}

// checkMerged checks the agent.conf inside a merged.mg, if there is one.
func checkMerged(rest []byte) error {
	for len(rest) > 0 {
		var line []byte
		line, rest, _ = bytes.Cut(rest, []byte("\n"))
		header, isHeader := strings.CutPrefix(string(line), "!")
		digits, name, _ := strings.Cut(header, " ")
		size, err := strconv.Atoi(digits)
		if !isHeader || err != nil || size < 0 || size > len(rest) {
			continue
		}
		if name == agentConf {
			if err := AgentConf(rest[:size]); err != nil {
				return fmt.Errorf("in its %s, %w", agentConf, err)
			}
		}
		rest = rest[size:]
	}
	return nil
}
