package groups

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// part is a piece of one file's content in merged.mg: the literal text head, optionally
// followed by the content of the file at path.
type part struct {
	head string
	path string // relative to etc/shared; "" for no file
	size int64
}

// member is one file inside merged.mg. Most have a single part, but the agent.conf of a
// combination of groups has one part per group.
type member struct {
	name  string
	parts []part
}

func (m *member) size() (n int64) {
	for _, p := range m.parts {
		n += int64(len(p.head)) + p.size
	}
	return n
}

// plan lists the contents of a merged.mg (docs/internals/agent-messages.md#mergedmg).
type plan struct {
	title   string // name of the group, or the hash that names a combination of groups
	members []member
}

// groupPlan returns the plan for one group. ar is etc/shared/ar.conf, or nil.
func groupPlan(group string, t *tree, ar *file) *plan {
	p := newPlan(group, ar)
	for _, f := range t.files {
		if !f.binary {
			p.members = append(p.members, memberOf(group, f))
		}
	}
	return p
}

func memberOf(group string, f file) member {
	if f.vetted {
		return member{f.name, []part{{head: f.text}}}
	}
	return member{f.name, []part{{path: group + "/" + f.name, size: f.stamp.size}}}
}

func newPlan(title string, ar *file) *plan {
	p := &plan{title: title}
	if ar != nil {
		p.members = append(p.members, member{arConf, []part{{path: arConf, size: ar.stamp.size}}})
	}
	return p
}

// multigroupPlan returns the plan for several groups, given in ascending priority. If
// two groups have a file of the same name, the later one wins. The exception is
// agent.conf: all of them are concatenated, each after a line that names its group.
func multigroupPlan(hash string, groups []string, trees map[string]*tree, ar *file) *plan {
	p := newPlan(hash, ar)
	first := len(p.members)
	at := map[string]int{}
	for _, group := range groups {
		t := trees[group]
		if t == nil {
			continue
		}
		for _, f := range t.files {
			if f.binary {
				continue
			}
			one := memberOf(group, f)
			index, known := at[f.name]
			if f.name == agentConf {
				one.parts[0].head = "<!-- Source file: " + group + "/" + agentConf + " -->\n" + one.parts[0].head
				if known {
					one.parts = append(p.members[index].parts, one.parts...)
				}
			}
			if known {
				p.members[index] = one
				continue
			}
			at[f.name] = len(p.members)
			p.members = append(p.members, one)
		}
	}
	slices.SortFunc(p.members[first:], func(a, b member) int { return comparePaths(a.name, b.name) })
	return p
}

// comparePaths compares paths in the order of a depth-first walk that visits names in
// byte order, so "a/z" sorts before "a-b".
func comparePaths(a, b string) int {
	for i := range min(len(a), len(b)) {
		if a[i] == b[i] {
			continue
		}
		switch {
		case a[i] == '/':
			return -1
		case b[i] == '/':
			return 1
		case a[i] < b[i]:
			return -1
		}
		return 1
	}
	return len(a) - len(b)
}

// open returns a reader that produces merged.mg from the groups' files. Reading fails
// if a file's size differs from the plan.
func (p *plan) open(shared confine.Dir) *stream {
	s := &stream{shared: shared}
	s.todo = append(s.todo, part{head: "#" + p.title + "\n"})
	for i := range p.members {
		m := &p.members[i]
		header := fmt.Sprintf("!%d %s\n", m.size(), m.name)
		for j, one := range m.parts {
			if j == 0 {
				one.head = header + one.head
			}
			s.todo = append(s.todo, one)
		}
	}
	return s
}

// stream is a reader that produces the merged.mg described by a plan. The caller must
// close it.
type stream struct {
	shared    confine.Dir
	todo      []part // remaining parts; the first is being read
	text      *strings.Reader
	file      *os.File
	remaining int64 // unread bytes of file
}

// Read implements io.Reader.
func (s *stream) Read(p []byte) (int, error) {
	for len(s.todo) > 0 {
		if s.text == nil {
			s.text = strings.NewReader(s.todo[0].head)
		}
		if s.text.Len() > 0 {
			return s.text.Read(p)
		}
		if s.todo[0].path != "" {
			n, err := s.readFile(p)
			if n > 0 || err != nil {
				return n, err
			}
		}
		s.text, s.todo = nil, s.todo[1:]
	}
	return 0, io.EOF
}

// readFile reads from the file of the current part. At the end of that file it returns
// 0, nil instead of io.EOF.
func (s *stream) readFile(p []byte) (int, error) {
	name := s.todo[0].path
	if s.file == nil {
		f, info, err := openfile.Regular(s.shared.OpenFile, name)
		if err != nil {
			return 0, err
		}
		s.file, s.remaining = f, s.todo[0].size
		if info.Size() != s.remaining {
			return 0, fmt.Errorf("read %s: %w", name, errChanged)
		}
	}
	if s.remaining == 0 {
		return 0, s.closeFile()
	}
	n, err := s.file.Read(p[:min(int64(len(p)), s.remaining)])
	s.remaining -= int64(n)
	switch {
	case errors.Is(err, io.EOF) && n == 0:
		return 0, fmt.Errorf("read %s: %w", name, errChanged)
	case errors.Is(err, io.EOF):
		err = nil
	}
	return n, err
}

func (s *stream) closeFile() (err error) {
	if s.file != nil {
		err, s.file = s.file.Close(), nil
	}
	return err
}

// Close closes the file that is being read, if any.
func (s *stream) Close() error { return s.closeFile() }
