package groups

import (
	"bytes"
	"io"
	"path"
	"slices"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// maxText is the size limit, in bytes, of the files that are read into memory:
// agent.conf and files.yml. A larger agent.conf is merged only if an operator has accepted it.
const maxText = 16 << 20

// vetConf keeps a broken or accidentally deleted agent.conf from reaching a group's
// agents. If the file is invalid or missing, vetConf substitutes the last version that
// the master accepted, which Config.Released returns. After the master has accepted the
// file's deletion, there is nothing to substitute.
//
// vetConf logs nothing, because the master already warns the operator about invalid and
// missing files.
func (s *scan) vetConf(group string, t *tree) error {
	at, found := t.find(agentConf)
	if s.cfg.CheckConf == nil || found && t.files[at].vetted {
		return nil
	}
	name := path.Join(layout.SharedDir, group, agentConf)
	released, known := s.cfg.Released(name)
	switch {
	case found && t.files[at].stamp.size > maxText:
		if s.cfg.OfferedSize(name) == t.files[at].stamp.size {
			return nil
		}
		t.files = slices.Delete(t.files, at, at+1)
	case found:
		content, err := readText(s.shared, path.Join(group, agentConf))
		if err != nil {
			return err
		}
		if int64(len(content)) != t.files[at].stamp.size {
			return errChanged
		}
		if known && bytes.Equal(content, released) || s.cfg.CheckConf(content) == nil {
			t.files[at].vetted, t.files[at].text = true, string(content)
			return nil
		}
		t.files = slices.Delete(t.files, at, at+1)
	}
	t.held, t.frozen = found || known, found && !known
	if known { // use the last accepted version; its empty stamp makes the next scan check again
		t.files = slices.Insert(t.files, at, file{name: agentConf, vetted: true, text: string(released)})
	}
	return nil
}

// readText returns the first maxText bytes of a regular file.
func readText(root confine.Dir, name string) ([]byte, error) {
	f, _, err := openfile.Regular(root.OpenFile, name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxText))
}
