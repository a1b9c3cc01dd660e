package ruleset

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	homes "testudo/internal/installation/home"
	"testudo/internal/installation/layout"
)

// Source is an uncompiled ruleset: its files in load order, and the options that affect
// how they are read.
type Source struct {
	Decoders, Lists, Rules, Sigma []File

	DefaultTimeframe int // see Settings
	DecoderOrderSize int
	Dialect          Dialect // not stored by Save
}

// File is one file of a Source.
type File struct {
	Name string // path as written in the settings
	Text []byte
	Err  error // read error; Compile skips the file with a warning
}

// Read reads the files that the settings select. It fails only if a directory
// can't be listed.
func Read(home string, s Settings) (*Source, error) {
	decoders, err := s.decoders().files(home)
	if err != nil {
		return nil, err
	}
	rules, err := s.rules().files(home)
	if err != nil {
		return nil, err
	}
	sigma, err := s.rules().sigmaFiles(home)
	if err != nil {
		return nil, err
	}
	return &Source{
		Decoders: readFiles(home, decoders, os.ReadFile), Lists: readFiles(home, s.ListPaths(), os.ReadFile),
		Rules: readFiles(home, rules, os.ReadFile), Sigma: readFiles(home, sigma, readSigma),
		DefaultTimeframe: s.DefaultTimeframe, DecoderOrderSize: s.DecoderOrderSize, Dialect: s.Dialect(),
	}, nil
}

// Shipped returns the decoders and rules that are built into the program.
func Shipped() (*Source, error) {
	files, err := homes.ShippedFiles()
	s := new(Source)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		f := (File{Name: name, Text: files[name]})
		switch {
		case path.Ext(name) != ".xml":
		case path.Dir(name) == layout.ShippedDecodersDir:
			s.Decoders = append(s.Decoders, f)
		default:
			s.Rules = append(s.Rules, f)
		}
	}
	return s, err
}

func readFiles(home string, names []string, read func(string) ([]byte, error)) []File {
	files := make([]File, len(names))
	for i, name := range names {
		text, err := read(InHome(home, name))
		files[i] = File{Name: name, Text: text, Err: err}
	}
	return files
}

// unreadable returns the warning about a file that can't be read.
func (f *File) unreadable() *Problem {
	var number syscall.Errno
	errors.As(f.Err, &number)
	reason := number.Error()
	return &Problem{
		File: f.Name, Warning: true, Unreadable: !errors.Is(f.Err, fs.ErrNotExist),
		Text: fmt.Sprintf("(1103): Could not open file '%s' due to [(%d)-(%s)].", f.Name, int(number), strings.ToUpper(reason[:1])+reason[1:]),
	}
}
