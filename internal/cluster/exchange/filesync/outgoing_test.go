package filesync

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/files/bundle"
	"testudo/internal/files/manifest"
)

// folder is a fake Tree that reads files from dir. Only its OpenFile method works.
type folder struct {
	Tree
	dir string
}

func (f folder) OpenFile(path string) (io.ReadCloser, error) {
	return os.Open(filepath.Join(f.dir, path))
}

// entry writes a file and returns its manifest entry.
func (f folder) entry(t *testing.T, path, content string) manifest.Entry {
	t.Helper()
	if err := os.WriteFile(filepath.Join(f.dir, path), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	h := manifest.NewHasher()
	_, _ = h.Write([]byte(content))
	return manifest.Entry{Path: path, Digest: h.Digest(), Size: int64(len(content))}
}

func newPacker(t *testing.T) (*packer, folder) {
	t.Helper()
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	spool, err := bundle.OpenSpool(root, "spool", 1<<30, 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = spool.Close(); _ = root.Close() })
	f := folder{dir: t.TempDir()}
	return &packer{tree: f, spool: spool}, f
}

// written writes a package and returns the paths of the files that it contains, and the
// paths that its metadata lists.
func written(t *testing.T, p *outgoing) (members, announced []string) {
	t.Helper()
	var buf bytes.Buffer
	if err := p.writeTo(t.Context(), &buf); err != nil {
		t.Fatal(err)
	}
	err := bundle.Read(t.Context(), &buf, bundle.Limits{}, func(path string, content io.Reader) error {
		if path != bundle.MetadataName {
			members = append(members, path)
			return nil
		}
		d, err := manifest.ReadDifference(content, manifest.Limits{})
		for _, e := range slices.Concat(d.Shared, d.Missing) {
			announced = append(announced, e.Path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return members, announced
}

// A file that turns out to be unsendable during the transfer is also left out of the
// metadata.
func TestOutgoing_LeavesOutUnsendableFiles(t *testing.T) {
	pack, f := newPacker(t)
	var d manifest.Difference
	for i := range 3 * batchFiles {
		d.Missing = append(d.Missing, f.entry(t, fmt.Sprintf("file-%03d", i), fmt.Sprint("content ", i)))
	}
	d.Shared = []manifest.Entry{f.entry(t, "large", strings.Repeat("x", largeFile+1)), f.entry(t, "shared", "x")}
	f.entry(t, "file-070", "changed since")
	if err := os.Remove(filepath.Join(f.dir, "file-150")); err != nil {
		t.Fatal(err)
	}
	d.Missing[3].Size = 1 << 30
	p, err := pack.pack(t.Context(), d, packageRoom{packed: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer p.release()
	if len(p.leftOut) != 1 || len(p.ready) != 1 {
		t.Errorf("before it is announced: left out %v, %d large files ready", p.leftOut, len(p.ready))
	}
	members, announced := written(t, p)
	if !slices.Equal(members, announced) || len(members) != 3*batchFiles-3+2 || members[0] != "large" {
		t.Errorf("%d members, %d announced, first %q", len(members), len(announced), members[:1])
	}
	for path, reason := range map[string]string{"file-070": reasonChanged, "file-150": reasonChanged, "file-003": "too large: 1073741824 bytes, the package limit is 67108864"} {
		if p.leftOut[path] != reason || slices.Contains(members, path) {
			t.Errorf("%s: %q", path, p.leftOut[path])
		}
	}
}

// A file that was appended to after the scan is sent with its scanned content.
func TestOutgoing_FileThatHasGrown(t *testing.T) {
	pack, f := newPacker(t)
	var d manifest.Difference
	for _, size := range []int{1, 1000, largeFile + 1} {
		path, was := fmt.Sprint("keys-", size), strings.Repeat("k", size)
		d.Shared = append(d.Shared, f.entry(t, path, was))
		f.entry(t, path, was+"another key")
	}
	p, err := pack.pack(t.Context(), d, packageRoom{packed: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer p.release()
	if members, announced := written(t, p); len(members) != 3 || !slices.Equal(members, announced) || len(p.leftOut) > 0 {
		t.Errorf("%d members, %d announced, left out %v", len(members), len(announced), p.leftOut)
	}
}

func TestOutgoing_EndsAtTheLimit(t *testing.T) {
	pack, f := newPacker(t)
	var d manifest.Difference
	for i := range 2 * batchFiles {
		d.Missing = append(d.Missing, f.entry(t, fmt.Sprintf("file-%03d", i), fmt.Sprint("content ", i)))
	}
	p, err := pack.pack(t.Context(), d, packageRoom{packed: 1000})
	if err != nil {
		t.Fatal(err)
	}
	defer p.release()
	members, announced := written(t, p)
	if !slices.Equal(members, announced) || len(members) == 0 || len(members) > 1000/24 || len(p.leftOut) > 0 || !p.full {
		t.Errorf("%d members, %d announced, left out %v", len(members), len(announced), p.leftOut)
	}
}

// A package must stay within the limit of a Wazuh 4.14.7 worker, which applies to the
// decompressed size of the files and the metadata.
func TestOutgoing_FitsAfterDecompression(t *testing.T) {
	const limit = 5000
	pack, f := newPacker(t)
	d := manifest.Difference{
		Extra:  []manifest.Entry{{Path: "gone"}, {Path: "gone too"}},
		Shared: []manifest.Entry{f.entry(t, "too large with its metadata", strings.Repeat("x", limit-10))},
	}
	for i := range 10 {
		d.Missing = append(d.Missing, f.entry(t, fmt.Sprint("file-", i), strings.Repeat(fmt.Sprint(i), 1000)))
	}
	for ; len(d.Missing) > 0; d.Extra = nil {
		p, err := pack.pack(t.Context(), d, packageRoom{packed: limit, inflated: limit})
		if err != nil {
			t.Fatal(err)
		}
		members, _ := written(t, p)
		p.release()
		var metadata bytes.Buffer
		if err := p.sent().WriteJSON(&metadata); err != nil || int64(metadata.Len()) != p.sent().JSONSize() {
			t.Fatalf("wrote %d bytes of metadata, counted %d: %v", metadata.Len(), p.sent().JSONSize(), err)
		}
		if size := 1000*len(members) + metadata.Len(); len(members) == 0 || size > limit {
			t.Fatalf("%d files inflate to %d bytes", len(members), size)
		}
		if why := p.leftOut[d.Shared[0].Path]; !strings.HasPrefix(why, "too large") {
			t.Errorf("the large file is left out for %q", why)
		}
		d.Missing = d.Missing[len(members):]
	}
}

// An aborted transfer returns its error and leaves no goroutine running.
func TestOutgoing_Aborted(t *testing.T) {
	pack, f := newPacker(t)
	var d manifest.Difference
	for i := range 4 * batchFiles {
		d.Missing = append(d.Missing, f.entry(t, fmt.Sprintf("file-%03d", i), strings.Repeat(fmt.Sprint(i), 1000)))
	}
	p, err := pack.pack(t.Context(), d, packageRoom{packed: 1 << 30})
	if err != nil {
		t.Fatal(err)
	}
	defer p.release()
	broken := errors.New("broken")
	if err := p.writeTo(t.Context(), brokenWriter{broken}); !errors.Is(err, broken) {
		t.Errorf("%v, want %v", err, broken)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := p.writeTo(ctx, io.Discard); !errors.Is(err, context.Canceled) {
		t.Errorf("%v, want %v", err, context.Canceled)
	}
}

type brokenWriter struct{ err error }

func (w brokenWriter) Write([]byte) (int, error) { return 0, w.err }
