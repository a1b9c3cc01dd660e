package home

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"text/template"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lazyregexp"
)

// overrides returns the overrides.yaml of a node that joins, or nil if it needs none. The file
// keeps the flags' values, which the master's settings would otherwise replace.
func (s Spec) overrides() ([]byte, error) {
	var b bytes.Buffer
	if s.NoLogs {
		b.WriteString(config.NoLocalLogs)
	}
	if !s.Listens() {
		b.WriteString("# No agent connects to this node.\nremote.secure: []\n")
	}
	if len(s.SyslogFrom) > 0 {
		b.WriteString("# This node has syslog ports of its own.\nremote.syslog: []\nossec.conf: |\n")
		form, err := template.ParseFS(starter, "starter/ossec.conf.tmpl")
		if err == nil {
			err = form.ExecuteTemplate(&b, "syslog", s)
		}
		if err != nil {
			return nil, fmt.Errorf("fill in template of overrides.yaml: %w", err)
		}
	}
	return b.Bytes(), nil
}

// Check returns the error that Init would return for an invalid Spec. It also refuses a
// Spec whose overrides an existing file in dir would hide.
func (s Spec) Check(dir string) error {
	s, _, err := s.complete()
	if err != nil {
		return err
	}
	files, err := s.files()
	for _, f := range files {
		if f.path != layout.Overrides {
			continue
		}
		if text, err := os.ReadFile(filepath.Join(dir, layout.Overrides)); err == nil && !bytes.Contains(text, f.content) {
			return fmt.Errorf("%w: %s exists, so the flags can't write it; add this to it: %q", ErrSpec, layout.Overrides, f.content)
		}
	}
	return err
}

// Undo removes the files and directories that Init has created in dir.
func (r *Report) Undo(dir string) (err error) {
	for _, name := range r.Created {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
	}
	return err
}

var (
	clusterSection = lazyregexp.New(`(?is)<cluster\s*>.*?</cluster\s*>`)
	keyElement     = lazyregexp.New(`(?i)([ \t]*<!-- The secret of the cluster[^>]*-->\s*)?[ \t]*<key\s*>[^<]*</key\s*>\s*\n|<key\s*>[^<]*</key\s*>`)
	typeElement    = lazyregexp.New(`(?i)<node_type\s*>[^<]*<`)
	bindElement    = lazyregexp.New(`(?i)<bind_addr\s*>[^<]*<`)
	nodeElement    = lazyregexp.New(`(?i)<node\s*>[^<]*<`)
)

// JoinedConf returns the text that the ossec.conf in dir gets when its node joins the master at
// this address: it is a worker's, and has no key.
func JoinedConf(dir, master string) ([]byte, error) {
	path := filepath.Join(dir, config.ConfPath)
	text, err := os.ReadFile(filepath.Clean(path))
	if err != nil {
		return nil, err
	}
	// Check the syntax before the edit, which shifts the lines.
	if _, _, err := ossecxml.ParseConf(bytes.NewReader(text), ossecxml.Limits{}); err != nil {
		return nil, fmt.Errorf("%s: %w; correct that first", path, err)
	}
	text = clusterSection.ReplaceAllFunc(text, func(section []byte) []byte {
		section = typeElement.ReplaceAll(keyElement.ReplaceAll(section, nil), []byte("<node_type>worker<"))
		return nodeElement.ReplaceAllLiteral(section, []byte("<node>"+master+"<"))
	})
	got, problems := config.CheckJoinedConf(path, bytes.NewReader(text))
	if i := slices.IndexFunc(problems, func(p config.Problem) bool { return p.Severity == config.SeverityError }); i >= 0 {
		return nil, fmt.Errorf("%s: %s: %s; correct that first", path, problems[i].Path, problems[i].Reason())
	}
	if got.Key != "" || got.Role != config.Worker || len(got.Nodes) == 0 || got.Nodes[0] != master {
		return nil, fmt.Errorf("can't edit <cluster> in %s; remove its <key>, and set <node_type> to worker and <node> to %s", path, master)
	}
	return text, nil
}

// Rejoin writes JoinedConf and calls finish. If that fails, it restores the old ossec.conf.
func Rejoin(dir, master string, finish func() error) error {
	root, err := Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	old, readErr := root.ReadFile(config.ConfPath)
	text, joinErr := JoinedConf(dir, master)
	if err := errors.Join(readErr, joinErr); err != nil {
		return err
	}
	durable := atomicfile.Options{Sync: true}
	if err := atomicfile.Write(root, config.ConfPath, text, durable); err != nil {
		return err
	}
	if err := finish(); err != nil {
		return errors.Join(err, atomicfile.Write(root, config.ConfPath, old, durable))
	}
	return nil
}

// SetClusterAddresses replaces <bind_addr> and <node> in the home's ossec.conf. An empty value
// leaves its element as it is.
func SetClusterAddresses(root confine.Dir, bind, master string) error {
	if bind == "" && master == "" {
		return nil
	}
	text, err := root.ReadFile(config.ConfPath)
	if err != nil {
		return err
	}
	text = clusterSection.ReplaceAllFunc(text, func(section []byte) []byte {
		if bind != "" {
			section = bindElement.ReplaceAllLiteral(section, []byte("<bind_addr>"+bind+"<"))
		}
		if master != "" {
			section = nodeElement.ReplaceAllLiteral(section, []byte("<node>"+master+"<"))
		}
		return section
	})
	got, _ := config.CheckJoinedConf(config.ConfPath, bytes.NewReader(text)) // the node's start reports other problems
	lacksBind := bind != "" && got.BindAddr != bind
	lacksMaster := master != "" && got.MasterAddress() != master
	if lacksBind || lacksMaster {
		return fmt.Errorf("can't edit <cluster> in %s; set its <bind_addr> and <node> by hand, and restart the node",
			config.ConfPath)
	}
	return atomicfile.Write(root, config.ConfPath, text, atomicfile.Options{Sync: true})
}

// WriteIdentity writes the node's identity, which only its account and group may read. For a
// witness, it first creates dir and etc, and gives them to that account.
func WriteIdentity(dir string, text []byte) error {
	if _, err := openOrMake(dir); err != nil {
		return err
	}
	root, err := Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if _, err := root.Lstat(config.ConfPath); errors.Is(err, fs.ErrNotExist) {
		if _, err := makeDirectory(root, directory{path: "etc", mode: 0o750, own: true}); err != nil {
			return err
		}
		if err := claimTop(ForNode(root)); err != nil {
			return err
		}
	}
	return atomicfile.Write(ForNode(root), layout.Identity, text, atomicfile.Options{Mode: 0o640, Sync: true})
}
