package ruleset

import (
	"archive/zip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
)

// savedComment is the Printf format of the zip archive's comment. The comment holds the
// version of the file format and the Source's options.
const savedComment = "testudo ruleset %d, default_timeframe %d, decoder_order_size %d"

// savedVersion is the version that Save writes. Version 1 has no members of the kind sigma.
const savedVersion = 2

func (s *Source) kinds() map[string]*[]File {
	return map[string]*[]File{"decoders": &s.Decoders, "lists": &s.Lists, "rules": &s.Rules, "sigma": &s.Sigma}
}

// Save writes s to layout.LastGoodRuleset below directory home, replacing the old one. The file is
// a zip archive, so that an operator can extract single files. Members are named KIND/NAME and
// stored in load order.
func (s *Source) Save(home string) error {
	dir, name := filepath.Split(filepath.Join(home, layout.LastGoodRuleset))
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	r, w := io.Pipe()
	defer r.Close() // ends the goroutine
	go func() { w.CloseWithError(s.pack(w)) }()
	_, err = atomicfile.WriteFrom(root, name, r, atomicfile.Options{Mode: 0o640, Sync: true})
	return err
}

func (s *Source) pack(to io.Writer) error {
	archive := zip.NewWriter(to)
	for kind, files := range s.kinds() {
		for _, f := range *files {
			if f.Err != nil {
				continue
			}
			member, err := archive.CreateHeader(&zip.FileHeader{Name: kind + "/" + f.Name, Method: zip.Store, Modified: time.Now()})
			if err != nil {
				return err
			}
			if _, err := member.Write(f.Text); err != nil {
				return err
			}
		}
	}
	if err := archive.SetComment(fmt.Sprintf(savedComment, savedVersion, s.DefaultTimeframe, s.DecoderOrderSize)); err != nil {
		return err
	}
	return archive.Close()
}

// ReadSaved reads layout.LastGoodRuleset below directory home. If the file doesn't exist, the error
// matches fs.ErrNotExist. The result has the home's present GeoIP databases and trusted addresses.
func ReadSaved(home string) (*Source, error) {
	archive, err := zip.OpenReader(filepath.Join(home, layout.LastGoodRuleset))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", layout.LastGoodRuleset, err)
	}
	defer archive.Close()
	s, version := new(Source), 0
	if _, err := fmt.Sscanf(archive.Comment, savedComment, &version, &s.DefaultTimeframe, &s.DecoderOrderSize); err != nil || version > savedVersion {
		return nil, fmt.Errorf("%s has the unknown format %q", layout.LastGoodRuleset, archive.Comment)
	}
	for _, member := range archive.File {
		if err := s.unpack(member); err != nil {
			return nil, fmt.Errorf("%s, member %s: %w", layout.LastGoodRuleset, member.Name, err)
		}
	}
	s.GeoIP = readGeoIP(home)
	s.Trusted = readTrusted(home)
	return s, nil
}

func (s *Source) unpack(member *zip.File) error {
	kind, name, _ := strings.Cut(member.Name, "/")
	files := s.kinds()[kind]
	if files == nil {
		return zip.ErrFormat
	}
	content, err := member.Open()
	if err != nil {
		return err
	}
	defer content.Close()
	text, err := io.ReadAll(content)
	*files = append(*files, File{Name: name, Text: text})
	return err
}
