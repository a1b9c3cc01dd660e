package settings

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/localsettings"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/sorted"
)

// Set maps paths in the home to the contents of files, which must not be modified. The exported
// functions take and return the shared form, without own values (see package localsettings).
// Installing a Set without any file of ruleset/ leaves that directory unchanged.
type Set map[string][]byte

// The limits of a Set.
const (
	maxFiles     = 10_000
	maxSetBytes  = 64 << 20
	maxPackBytes = 12 << 20 // both packs fit in one commit to the ledger
)

const (
	rulesetDir    = "ruleset"
	currentFormat = 1
)

// fixedFiles follow the master even if no setting names them.
var fixedFiles = append(localsettings.Files(), config.OptionsPath, layout.LocalInternalOptions, layout.EnrolPassword)

// filesWithOwnValues are the files whose local versions an edition doesn't determine.
var filesWithOwnValues = append(localsettings.Files(), layout.Overrides)

// ownFiles never leave a node and are never replaced, even if a setting names one as a credential.
var ownFiles = []string{
	layout.Overrides, layout.Identity, layout.Keys, layout.EnrolCertificate, layout.EnrolPrivateKey, layout.MastersKey,
	config.OwnJSONPath, wazuhversion.FirstPath, config.APITLSDir + "/server.key", config.APITLSDir + "/server.crt",
}

// InRuleset reports whether a file of a Set is below ruleset/.
func InRuleset(file string) bool { return strings.HasPrefix(file, rulesetDir+"/") }

// IsSecret reports whether a file of a Set is authd.pass or a credential, whose content must not
// be shown.
func IsSecret(file string) bool {
	return file == layout.EnrolPassword || !InRuleset(file) && !slices.Contains(fixedFiles, file)
}

// canFollow reports whether a Set may hold a file. It may not hold rules, decoders, lists or
// groups' files in etc/, which package filesync synchronises.
func canFollow(file string) bool {
	isBelow := func(dir string) bool { return strings.HasPrefix(file+"/", dir+"/") }
	switch {
	case !fs.ValidPath(file) || strings.Contains(file, "/.") || strings.ContainsFunc(file, func(r rune) bool { return r < ' ' }):
		return false
	case InRuleset(file) || slices.Contains(fixedFiles, file):
		return true
	case slices.Contains(ownFiles, file) || slices.ContainsFunc([]string{layout.RulesDir, layout.DecodersDir, layout.ListsDir, layout.SharedDir}, isBelow):
		return false
	}
	return strings.HasPrefix(file, "etc/") || path.Dir(file) == config.APITLSDir
}

// Shared returns the shared form of files that an operator has written. It fails if one of them
// can't be parsed, or can't follow the master.
func (s Set) Shared() (_ Set, err error) {
	if err := s.checkStoreKeys(); err != nil {
		return nil, err
	}
	shared := maps.Clone(s)
	for _, file := range s.paths() {
		if !canFollow(file) {
			return nil, fmt.Errorf("%.200q is each node's own, and can't be set for the cluster", file)
		}
		if slices.Contains(localsettings.Files(), file) {
			if shared[file], err = localsettings.Share(file, s[file]); err != nil {
				return nil, fmt.Errorf("%s: %w", file, err)
			}
		}
	}
	return shared, nil
}

// checkStoreKeys fails if s has the file of a store's keys.
func (s Set) checkStoreKeys() error {
	values := localsettings.ValuesOf(layout.Settings, s[layout.Settings])
	for _, setting := range storeKeySettings {
		for _, name := range values[setting] {
			if file := "etc/" + path.Base(name); s[file] != nil {
				return fmt.Errorf("%.200q has the keys of %s, which are each node's own; mount it in another directory, and name that path",
					file, setting)
			}
		}
	}
	return nil
}

// part returns the files of s that are inside ruleset/ if ruleset is true, and otherwise the files
// outside it.
func (s Set) part(ruleset bool) Set {
	part := Set{}
	for file, content := range s {
		if InRuleset(file) == ruleset {
			part[file] = content
		}
	}
	return part
}

// put sets the content of a file. A nil content removes the file.
func (s Set) put(file string, content []byte) {
	if content == nil {
		delete(s, file)
	} else {
		s[file] = content
	}
}

func (s Set) withoutOverrides() Set {
	s = maps.Clone(s)
	delete(s, layout.Overrides)
	return s
}

func (s Set) equal(other Set) bool { return maps.EqualFunc(s, other, bytes.Equal) }

func (s Set) paths() []string { return sorted.Keys(s) }

// changesTo returns the files that differ in next. A file that next lacks has the content nil.
func (s Set) changesTo(next Set) Set {
	changes := Set{}
	for file := range s {
		if next[file] == nil {
			changes[file] = nil
		}
	}
	for file, content := range next {
		if s[file] == nil || !bytes.Equal(s[file], content) {
			changes[file] = content
		}
	}
	return changes
}

// withKeyOf returns the local files s with the cluster's key from local, if that key is readable
// and valid. With allowNone, it removes the key if local has none.
func (s Set) withKeyOf(local Set, allowNone bool) Set {
	was, _ := config.CheckConf(config.ConfPath, bytes.NewReader(s[config.ConfPath])) // only the keys matter
	now, _ := config.CheckConf(config.ConfPath, bytes.NewReader(local[config.ConfPath]))
	isDropped := allowNone && now.Present && now.Key == ""
	isUsable := isDropped || config.IsClusterKey(now.Key.Reveal())
	if now.Key == was.Key || !isUsable {
		return s
	}
	if text, err := config.WithClusterKey(s[config.ConfPath], now.Key); err == nil {
		s = maps.Clone(s)
		s[config.ConfPath] = text
	}
	return s
}

// values returns the settings of all files.
func (s Set) values() localsettings.Values {
	all := localsettings.Values{}
	for _, file := range fixedFiles {
		maps.Copy(all, localsettings.ValuesOf(file, s[file]))
	}
	return all
}

type packed struct {
	Format int `json:"format"`
	Files  Set `json:"files"`
}

// encode returns s in the compressed form that decode reads. It holds secrets.
func (s Set) encode() []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)         // the level is valid
	_ = json.NewEncoder(w).Encode(packed{currentFormat, s}) // writing to a buffer can't fail
	_ = w.Close()
	return b.Bytes()
}

// decodeShared reads the result of Set.encode or Master.Snapshot. It refuses files that can't
// follow the master.
func decodeShared(data []byte) (Set, error) {
	s, err := decode(data)
	for file, content := range s {
		if !canFollow(file) || content == nil {
			return nil, fmt.Errorf("read the cluster's settings: they can't hold the file %.200q", file)
		}
	}
	return s, err
}

func decode(data []byte) (Set, error) {
	var p packed
	r, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(r, 2*maxSetBytes)).Decode(&p)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the cluster's settings: %w", err)
	case p.Format != currentFormat:
		return nil, fmt.Errorf("the cluster's settings have format %d; upgrade this node", p.Format)
	case len(p.Files) > maxFiles:
		return nil, fmt.Errorf("the cluster's settings have more than %d files", maxFiles)
	}
	return p.Files, nil
}

// packs holds a Set in encoded form: first the settings, then ruleset/. They are stored and sent
// separately, because ruleset/ is large and seldom changes.
type packs [2][]byte

// digests holds the SHA-256 digest of each pack, in hexadecimal.
type digests [2]string

func (d digests) String() string { return d[0] + " " + d[1] }

// edition is a Set that a master has accepted. It never changes.
type edition struct {
	files Set
	packs packs
	id    digests
}

func newEdition(files Set, p packs) *edition {
	e := &edition{files: files, packs: p}
	for i := range p {
		sum := sha256.Sum256(p[i])
		e.id[i] = hex.EncodeToString(sum[:])
	}
	return e
}

// pack returns the edition of files. It reuses the packs of previous, which may be nil.
func pack(files Set, previous *edition) (*edition, error) {
	var p packs
	for i := range p {
		if part := files.part(i == 1); previous != nil && part.equal(previous.files.part(i == 1)) {
			p[i] = previous.packs[i]
		} else if p[i] = part.encode(); len(p[i]) > maxPackBytes {
			return nil, fmt.Errorf("the files take more than %s when compressed; remove large files from %s/", config.ByteSize(maxPackBytes), rulesetDir)
		}
	}
	return newEdition(files, p), nil
}

// unpack reverses pack.
func unpack(p packs, previous *edition) (_ *edition, err error) {
	files := Set{}
	for i := range p {
		var part Set
		if previous != nil && bytes.Equal(p[i], previous.packs[i]) {
			part = previous.files
		} else if part, err = decodeShared(p[i]); err != nil {
			return nil, err
		}
		maps.Copy(files, part.part(i == 1))
	}
	return newEdition(files, p), nil
}
