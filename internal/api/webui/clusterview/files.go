package clusterview

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/redact"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

const (
	maxFiles      = 2000     // files in one answer
	excerptLines  = 3        // lines of a broken file before and after the faulty one
	maxLineLength = 300      // maximum bytes per excerpt line
	maxSearched   = 16 << 20 // bytes of a broken file that are searched for the faulty line
)

// FileQuery selects synchronised files.
type FileQuery struct {
	Prefixes []string `json:"prefixes"`         // path prefixes relative to the home, such as "etc/rules/"
	Behind   string   `json:"behind,omitempty"` // if set, only files that this node lacks
}

// Files is the answer to a FileQuery.
type Files struct {
	List      []File `json:"list"`      // sorted by path
	Truncated bool   `json:"truncated"` // more files match than List holds
	// Local is true if List describes only a worker's own copies of the files, because the
	// master doesn't support this package's functions. Nothing is known about other nodes then.
	Local bool `json:"local"`
}

// File is the state of one file in the cluster, or of all files of an imported release of Sigma
// rules. Then Path is the release's directory with a final slash, and Size is 0.
type File struct {
	Path    string    `json:"path"`
	Size    int64     `json:"size"`
	Changed time.Time `json:"changed,omitzero"` // zero if the master doesn't have the file
	Behind  []Lag     `json:"behind,omitempty"`
	Fault   *Fault    `json:"fault,omitempty"`
	Excerpt []Line    `json:"excerpt,omitempty"` // the lines around Fault.Line

	Files int `json:"files,omitempty"` // number of files of a release, on the master
}

// Lag records that a node's copy of a file differs from the master's.
type Lag struct {
	Node   string    `json:"node"`
	Since  time.Time `json:"since"`
	Reason string    `json:"reason,omitempty"` // why the file can't be updated; empty if it can
	Files  int       `json:"files,omitempty"`  // how many files of a release differ
}

// addLag records that a node's copy differs. A release has one Lag for each node, with the
// earliest time and the first reason.
func (f *File) addLag(r filestate.Row) {
	if len(f.Behind) == 0 || f.Behind[len(f.Behind)-1].Node != r.Node {
		f.Behind = append(f.Behind, Lag{Node: r.Node, Since: r.Since})
	}
	lag := &f.Behind[len(f.Behind)-1]
	lag.Reason = cmp.Or(lag.Reason, r.Reason)
	if r.Since.Before(lag.Since) {
		lag.Since = r.Since
	}
	if f.Path != r.File {
		lag.Files++
	}
}

// Fault is an error in a file.
type Fault struct {
	Path   string `json:"path"` // empty if the error isn't in a particular file
	Line   int    `json:"line"` // 0 if it isn't on a particular line
	Reason string `json:"reason"`
	Held   bool   `json:"held"` // the master withholds the file from the workers
}

// Line is a line of a file.
type Line struct {
	Number int    `json:"number"`
	Text   string `json:"text"`
}

var heldDetail = lazyregexp.New(`^(?:line (\d+): )?(.*)$`)

// HeldFile extracts the file's error from a condition that reports a broken file held back
// by the master (docs/files.md#repair-a-file-that-is-held-back). It returns nil for any
// other condition.
func HeldFile(c status.Condition) *Fault {
	file, ok := strings.CutPrefix(c.Name, "broken-file-held:")
	if !ok {
		return nil
	}
	f := &Fault{Path: file, Reason: c.Detail, Held: true}
	if _, detail, ok := strings.Cut(c.Detail, file+", "); ok {
		if m := heldDetail.FindStringSubmatch(detail); m != nil {
			f.Line, _ = strconv.Atoi(m[1]) // 0 if the detail has no line number
			f.Reason = m[2]
		}
	}
	return f
}

// Faults returns the errors in the node's files, one for each file.
func (v *Vitals) Faults() (faults []*Fault) {
	for _, c := range v.Conditions {
		if f := HeldFile(c); f != nil {
			faults = append(faults, f)
		}
	}
	if r := v.Ruleset; r != nil && r.Fault != nil && r.Fault.Path != "" &&
		!slices.ContainsFunc(faults, func(f *Fault) bool { return f.Path == r.Fault.Path }) {
		faults = append(faults, r.Fault)
	}
	return faults
}

// Files returns the state of the files that q selects. Pass Cluster.Basic as basic: if it
// is true, a worker reads its own files instead of asking the master.
func (s *Service) Files(ctx context.Context, q FileQuery, basic bool) (Files, error) {
	if s.cfg.Master != nil || basic {
		return s.readFiles(ctx, q)
	}
	return ask[Files](ctx, s, "", "files", q)
}

// fileSet collects at most maxFiles files.
type fileSet struct {
	files     map[string]*File
	truncated bool
}

var errFull = errors.New("too many files")

// add returns the entry of a file. The files of a release share one, except those with a fault.
func (set *fileSet) add(name string) (*File, error) {
	below, isImported := strings.CutPrefix(name, layout.SigmaDir+"/")
	if release, _, ok := strings.Cut(below, "/"); isImported && ok && set.files[name] == nil {
		name = layout.SigmaDir + "/" + release + "/"
	}
	if set.files[name] == nil {
		if len(set.files) == maxFiles {
			set.truncated = true
			return nil, errFull
		}
		set.files[name] = &File{Path: name}
	}
	return set.files[name], nil
}

func (s *Service) readFiles(ctx context.Context, q FileQuery) (Files, error) {
	set := fileSet{files: make(map[string]*File)}
	if err := s.collect(ctx, q, &set); err != nil && !errors.Is(err, errFull) {
		return Files{}, err
	}
	answer := Files{Truncated: set.truncated, Local: s.cfg.Master == nil}
	for _, name := range sorted.Keys(set.files) {
		f := set.files[name]
		if info, err := s.cfg.Home.Stat(name); err == nil && !info.IsDir() {
			f.Size, f.Changed = info.Size(), info.ModTime()
		}
		if f.Fault != nil {
			f.Excerpt = s.excerpt(f.Fault)
		}
		answer.List = append(answer.List, *f)
	}
	return answer, nil
}

// collect adds the files with a problem first, so that they are kept if there are too
// many files.
func (s *Service) collect(ctx context.Context, q FileQuery, set *fileSet) error {
	own := s.cfg.Own()
	for _, fault := range own.Faults() {
		if q.Behind == "" && slices.ContainsFunc(q.Prefixes, func(p string) bool { return strings.HasPrefix(fault.Path, p) }) {
			set.files[fault.Path] = &File{Path: fault.Path, Fault: fault}
		}
	}
	counts, err := s.cfg.States.Counts(ctx)
	if err != nil {
		return err
	}
	for _, node := range sorted.Keys(counts) {
		differing := counts[node][filestate.Pending] + counts[node][filestate.Failed] + counts[node][filestate.ToBeDeleted]
		if differing == 0 || node != cmp.Or(q.Behind, node) {
			continue
		}
		err := s.walk(ctx, node, q.Prefixes, func(r filestate.Row) error {
			// When listing the files that a node lacks, skip those that the master holds
			// back.
			if r.State == filestate.Synchronized || q.Behind != "" && strings.HasPrefix(r.Reason, "held back") {
				return nil
			}
			f, err := set.add(r.File)
			if err == nil {
				f.addLag(r)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	if q.Behind != "" {
		return nil
	}
	return s.walk(ctx, s.cfg.Node, q.Prefixes, func(r filestate.Row) error {
		f, err := set.add(r.File)
		if err == nil && f.Path != r.File {
			f.Files++
			if r.Since.After(f.Changed) {
				f.Changed = r.Since
			}
		}
		return err
	})
}

func (s *Service) walk(ctx context.Context, node string, prefixes []string, each func(filestate.Row) error) error {
	for _, prefix := range prefixes {
		if err := s.cfg.States.Walk(ctx, node, prefix, each); err != nil {
			return err
		}
	}
	return nil
}

// excerpt returns the lines around an error. It shows only XML and Sigma files, so it never reveals
// agent keys, and it masks credentials.
func (s *Service) excerpt(fault *Fault) (lines []Line) {
	if fault.Line == 0 || path.Ext(fault.Path) != ".xml" && !ruleset.IsSigma(fault.Path) && path.Base(fault.Path) != "agent.conf" {
		return nil
	}
	file, err := s.cfg.Home.Open(fault.Path)
	if err != nil {
		return nil
	}
	defer file.Close()
	text, _ := io.ReadAll(io.LimitReader(file, maxSearched)) // a read error only shortens the excerpt
	for i, line := range redact.Lines(string(text)) {
		if n := i + 1; n >= fault.Line-excerptLines && n <= fault.Line+excerptLines {
			lines = append(lines, Line{n, cut(strings.TrimRight(line, "\r\n"), maxLineLength)})
		}
	}
	return lines
}

// cut shortens text to about limit bytes of valid UTF-8.
func cut(text string, limit int) string {
	if len(text) > limit {
		text = text[:limit] + "…"
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}
