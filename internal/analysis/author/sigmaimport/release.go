// Package sigmaimport installs a release of Sigma rules below etc/rules/sigma, or updates the
// installed one (docs/reference/files.md#imported-sigma-rules).
package sigmaimport

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/files/manifest"
	"testudo/internal/platform/lazyregexp"
)

// Limits of a release. SigmaHQ's has about 4,000 rule files with 8 MB.
const (
	maxFiles    = 50_000
	maxBytes    = 2 * sigma.MaxTotalBytes // only a part may be chosen
	maxMembers  = 500_000                 // of any kind
	maxUnpacked = 4 << 30                 // of a tar archive, whose other members must be unpacked too
	maxDepth    = 16
)

// The size of a tar archive's blocks, and the place of "ustar" in a header.
const tarBlock, tarMagicAt = 512, 257

// skippedDirs hold YAML that isn't meant for use.
var skippedDirs = []string{"deprecated", "unsupported", "tests", "regression_data"}

var (
	licenceName = lazyregexp.New(`(?i)^(licen[cs]e|copying)([._-][^/]*)?$`)
	// rulesDir matches the folders that a release has side by side. If an archive has only one
	// of them, that isn't its top folder.
	rulesDir = lazyregexp.New(`^rules(-[a-z-]+)?$`)
)

// Refusal is the error for a release that can't be installed.
type Refusal struct {
	Reason string
	Advice string // for the user of "testudo ruleset import"
}

func (r *Refusal) Error() string { return r.Reason + "; " + r.Advice }

// ErrNoArchive is the error for a file of another format.
var ErrNoArchive = errors.New("it is no directory, ZIP or tar archive; to install a single rule, copy its file to etc/rules")

// Release holds the YAML files and licences of a directory or an archive.
type Release struct {
	files   map[string][]byte // by path, without an archive's top folder
	links   int               // skipped links and special files with the name of a YAML file
	skipped map[string]int    // the number of YAML files in each of skippedDirs

	members, bytes int
	tops           map[string]bool // the first elements of the members' paths; "" for a file
}

func newRelease() *Release {
	return &Release{files: map[string][]byte{}, skipped: map[string]int{}, tops: map[string]bool{}}
}

// Read reads a directory, or a ZIP or tar archive, which may be compressed with gzip.
func Read(source string) (*Release, error) {
	file, err := os.Open(source)
	if err != nil {
		return nil, fmt.Errorf("%w; give a directory or a downloaded archive", err)
	}
	defer file.Close()
	return ReadFile(source, file)
}

// ReadFile is like Read for a source that is open.
func ReadFile(source string, file *os.File) (*Release, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	r := newRelease()
	if info.IsDir() {
		err = r.readDir(os.DirFS(source))
	} else if err = r.readArchive(file, info.Size()); err == nil {
		r.dropTopFolder()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	return r, nil
}

// Unpack reads a ZIP or tar archive from memory. It stops when ctx ends.
func Unpack(ctx context.Context, archive []byte) (*Release, error) {
	isPlainTar := len(archive) > tarBlock && bytes.HasPrefix(archive[tarMagicAt:], []byte("ustar"))
	if isPlainTar && !bytes.HasSuffix(archive, make([]byte, 2*tarBlock)) { // it has no checksum that would show a cut
		return nil, damaged(io.ErrUnexpectedEOF)
	}
	r := newRelease()
	if err := r.readArchive(cancellable{ctx, bytes.NewReader(archive)}, int64(len(archive))); err != nil {
		return nil, err
	}
	r.dropTopFolder()
	return r, nil
}

// cancellable is a reader that fails once its context has ended.
type cancellable struct {
	ctx     context.Context
	content io.ReaderAt
}

func (c cancellable) ReadAt(p []byte, offset int64) (int, error) {
	if err := c.ctx.Err(); err != nil {
		return 0, err
	}
	return c.content.ReadAt(p, offset)
}

func isHidden(element string) bool {
	return element != "." && (element[0] == '.' || element == "__MACOSX")
}

func isSkipped(element string) bool { return slices.Contains(skippedDirs, element) }

func (r *Release) readDir(dir fs.FS) error {
	return fs.WalkDir(dir, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil && slices.ContainsFunc(strings.Split(name, "/"), isSkipped):
			return nil // its files would only be counted
		case err != nil:
			return err
		case entry.IsDir() && isHidden(path.Base(name)):
			return fs.SkipDir
		}
		return r.add(name, entry.Type(), func() (io.ReadCloser, error) { return dir.Open(name) })
	})
}

func (r *Release) readArchive(file io.ReaderAt, size int64) error {
	in := bufio.NewReader(io.NewSectionReader(file, 0, size))
	head, _ := in.Peek(tarBlock) // a shorter file is no tar archive
	switch {
	case bytes.HasPrefix(head, []byte("PK")):
		return r.readZIP(file, size)
	case bytes.HasPrefix(head, []byte("\x1f\x8b")):
		unpacked, err := gzip.NewReader(in)
		if err != nil {
			return damaged(err)
		}
		return r.readTar(unpacked)
	case bytes.Contains(head, []byte("ustar")):
		return r.readTar(in)
	}
	return ErrNoArchive
}

func damaged(err error) error {
	return &Refusal{fmt.Sprintf("the archive is damaged (%v)", err), "download it again"}
}

func (r *Release) readZIP(file io.ReaderAt, size int64) error {
	archive, err := zip.NewReader(file, size)
	if err != nil {
		return damaged(err)
	}
	for _, member := range archive.File {
		// Some Windows programs separate with backslashes.
		if err := r.add(strings.ReplaceAll(member.Name, `\`, "/"), member.Mode(), member.Open); err != nil {
			return err
		}
	}
	return nil
}

func (r *Release) readTar(unpacked io.Reader) error {
	in := &io.LimitedReader{R: unpacked, N: maxUnpacked}
	archive := tar.NewReader(in)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			_, err = io.Copy(io.Discard, in) // gzip verifies its checksum at the end
		}
		switch {
		case in.N == 0:
			return tooLarge(fmt.Sprint(maxUnpacked>>30, " GiB"))
		case err != nil:
			return damaged(err)
		case header == nil:
			return nil
		case header.Typeflag == tar.TypeXGlobalHeader:
			continue
		}
		mode := header.FileInfo().Mode()
		if header.Typeflag == tar.TypeLink {
			mode = fs.ModeSymlink
		}
		if err := r.add(header.Name, mode, func() (io.ReadCloser, error) { return io.NopCloser(archive), nil }); err != nil {
			return err
		}
	}
}

func tooLarge(limit string) error {
	return &Refusal{"it has more than " + limit, "give a directory that holds only the rules"}
}

// add reads a member if it is a YAML file or a licence.
func (r *Release) add(name string, mode fs.FileMode, open func() (io.ReadCloser, error)) error {
	if name = path.Clean(name); strings.HasPrefix(name, "/") || strings.HasPrefix(name+"/", "../") {
		return &Refusal{fmt.Sprintf("the path %.200q leads out of the archive", name), "get the release from its authors"}
	}
	r.members++
	if r.members > maxMembers {
		return tooLarge(fmt.Sprint(maxMembers, " entries"))
	}
	elements := strings.Split(name, "/")
	if mode.IsDir() || slices.ContainsFunc(elements, isHidden) {
		return nil
	}
	if i := slices.IndexFunc(elements, isSkipped); i >= 0 {
		if ruleset.IsSigma(name) {
			r.skipped[elements[i]]++
		}
		return nil
	}
	r.tops[strings.Join(elements[:min(len(elements)-1, 1)], "")] = true
	switch {
	case !ruleset.IsSigma(name) && (len(elements) > 2 || !licenceName.MatchString(path.Base(name))):
		return nil
	case !mode.IsRegular():
		r.links++
		return nil
	case len(r.files) == maxFiles:
		return tooLarge(fmt.Sprint(maxFiles, " YAML files"))
	case len(elements) > maxDepth || manifest.CheckPath(name) != nil:
		return &Refusal{fmt.Sprintf("the path %.200q is too long or has unusual characters", name), "unpack the release and rename the file"}
	}
	content, err := open()
	if err == nil {
		r.files[name], err = io.ReadAll(io.LimitReader(content, sigma.MaxFileBytes+1)) // a larger file is reported as broken
		err = errors.Join(err, content.Close())
	}
	if err != nil {
		return fmt.Errorf("can't read %q: %w", name, err)
	}
	if r.bytes += len(r.files[name]); r.bytes > maxBytes {
		return tooLarge(fmt.Sprint(maxBytes>>20, " MiB of YAML"))
	}
	return nil
}

// dropTopFolder removes the folder that holds all of an archive, because its name changes with
// each release.
func (r *Release) dropTopFolder() {
	for top := range r.tops {
		if len(r.tops) > 1 || top == "" || rulesDir.MatchString(top) {
			return
		}
		files := make(map[string][]byte, len(r.files))
		for name, text := range r.files {
			files[name[len(top)+1:]] = text
		}
		r.files = files
	}
}
