package bucketout

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/throttle"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/storetest"
)

var today, earlier = dayfile.ID{Day: 20200514}, dayfile.ID{Day: 20200510}

// site is a home that uploads to a directory.
type site struct {
	t testing.TB
	*Uploader
	share  string
	bucket *alertbucket.Bucket
	lines  int
}

func newSite(t testing.TB) *site {
	home, err := confine.Open(t.TempDir())
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	s := &site{t: t, share: t.TempDir()}
	set := Settings{Store: objectstore.Config{URL: "file://" + s.share}, Dir: home.Name(), Node: "node", Interval: time.Hour}
	store, err := objectstore.Open(set.Store)
	check.Must(t, err)
	s.Uploader = New(Options{Settings: set, Home: home}, false)
	s.bucket = alertbucket.New(store)
	s.Open(forward.Reporter{})
	return s
}

func (s *site) path(id dayfile.ID) string { return filepath.Join(s.dir.Home, s.dir.Name(id)) }

// write appends records with the words word0, word1 and so on, and returns them.
func (s *site) write(id dayfile.ID, records, padding int) (text []byte) {
	for range records {
		at := id.Date().Add(time.Duration(s.lines) * time.Second).Format(time.RFC3339)
		text = fmt.Appendf(text, `{"timestamp":%q,"full_log":"word%d","id":"%s"}`+"\n", at, s.lines, strings.Repeat("0", padding))
		s.lines++
	}
	check.Must(s.t, os.MkdirAll(filepath.Dir(s.path(id)), 0o700))
	f, err := os.OpenFile(s.path(id), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	check.Must(s.t, err)
	_, err = f.Write(text)
	check.Must(s.t, err, f.Close())
	return text
}

func (s *site) flush() { check.Must(s.t, s.Flush(s.t.Context())) }

func (s *site) indexes(id dayfile.ID) []*alertbucket.Index {
	objects, err := s.bucket.Objects(s.t.Context(), s.folder, id.Day)
	check.Must(s.t, err)
	indexes, err := s.bucket.Open(s.t.Context(), objects)
	check.Must(s.t, err)
	return indexes
}

func (s *site) stored(id dayfile.ID) (all []byte) {
	for _, x := range s.indexes(id) {
		for i := range x.Blocks {
			text, err := x.Blocks[i].Text(s.t.Context())
			check.Must(s.t, err)
			all = append(all, text...)
		}
	}
	return all
}

func TestUploader_KeepsTheBlocksOfTheIndex(t *testing.T) {
	s := newSite(t)
	var want []byte
	for _, records := range []int{1, 9000, 300, 16_000} {
		want = append(want, s.write(today, records, 100)...)
		_, err := (&alertindex.Indexer{Home: s.dir.Home, Pacer: new(throttle.Pacer)}).Round(t.Context())
		check.Must(t, err)
		s.flush()
	}
	check.Must(t, s.Close(t.Context(), forward.Finished))
	indexes := s.indexes(today)
	if len(indexes) != 1 || !bytes.Equal(s.stored(today), want) {
		t.Fatalf("%d indexes have another text", len(indexes))
	}
	x := indexes[0]
	f, err := s.dir.Open(today)
	check.Must(t, err)
	defer f.Close()
	f.ReadIndex()
	if local := f.Blocks[2]; x.BlockAt(local.Start).End() != local.End() || x.BlockAt(local.Start).Start != local.Start {
		t.Errorf("no block is like %+v", local)
	}
	candidates := 0
	for n := 0; n < s.lines; n += s.lines / 100 {
		word := fmt.Appendf(nil, `word%d"`, n)
		lacks, err := x.Lacking(t.Context(), alertquery.AppendWords(nil, word))
		check.Must(t, err)
		for i, isLacking := range lacks {
			if !isLacking {
				candidates++
			} else if &x.Blocks[i] == x.BlockAt(int64(bytes.Index(want, word))) {
				t.Fatalf("the filter lacks %s", word)
			}
		}
	}
	if candidates > 110 {
		t.Errorf("101 words may be in %d blocks", candidates)
	}
}

func TestUploader_NewRecordsOvertakeABacklog(t *testing.T) {
	s := newSite(t)
	s.isFlushing = true
	s.write(earlier, 1, 0)
	s.write(today, stepBlocks+1, blockgzip.BlockSize)
	for range 2 {
		s.write(today, 1, 0)
		s.Hurry(time.Now())
		_, err := s.turn(t.Context())
		check.Must(t, err)
	}
	indexes := s.indexes(today)
	hasNewest := indexes[len(indexes)-1].To == s.files[today].Size
	hasBacklog := s.Needs(today) && s.Needs(earlier) && s.Waiting().Bytes >= blockgzip.BlockSize
	if !hasNewest || !hasBacklog {
		t.Errorf("%+v waits", s.Waiting())
	}
	s.flush()
	if s.Needs(today) || s.Needs(earlier) || s.Waiting().Bytes > 0 {
		t.Errorf("%+v still waits", s.Waiting())
	}
}

func TestUploader_CompressedFiles(t *testing.T) {
	s := newSite(t)
	want := s.write(earlier, 3, 0)
	packed, err := io.ReadAll(blockgzip.Compress(bytes.NewReader(want[:len(want)-1])))
	check.Must(t, err)
	check.Must(t, os.Remove(s.path(earlier)))
	check.Must(t, os.WriteFile(s.path(earlier)+".gz", packed, 0o600))
	for range 2 { // the second time as after the restore of an older backup
		if w, _ := s.Inspect(); w.Bytes == 0 {
			t.Error("nothing waits")
		}
		s.flush()
		if got := s.stored(earlier); !bytes.Equal(got, want) || s.Needs(earlier) {
			t.Errorf("the bucket has %q", got)
		}
		check.Must(t, os.RemoveAll(filepath.Join(s.dir.Home, layout.BucketStates)))
		s.Uploader = New(s.o, false)
	}
	check.Must(t, os.WriteFile(s.path(earlier)+".gz", packed[:len(packed)-6], 0o600))
	want = s.write(today, 1, 0)
	if err := s.Flush(t.Context()); err != nil || !s.Needs(earlier) || !bytes.Equal(s.stored(today), want) {
		t.Errorf("with a damaged file: %v", err)
	}
	check.Must(t, s.Close(t.Context(), forward.Finished))
	other := s.o.Settings
	other.Store.URL += "/other"
	if !CatalogueOf(other, false).Needs(today) {
		t.Error("another bucket doesn't need the file")
	}
}

func TestSaved_EndsAtTheLastUpload(t *testing.T) {
	s := newSite(t)
	s.write(today, 2, 0)
	s.flush()
	s.write(today, 1, 0)
	f, err := s.dir.Open(today)
	check.Must(t, err)
	defer f.Close()
	lost := alertbucket.Lost{Folder: s.folder, Until: time.Now().UnixMilli(), Day: today.Day, Key: s.files[today].Key}
	lost.Last, _ = f.LastBefore(math.MaxInt64)
	want := func(when string, until int64) {
		t.Helper()
		if got, err := s.bucket.Saved(t.Context(), lost); got != until || err != nil {
			t.Errorf("%s: saved until %d (%v), want %d", when, got, err, until)
		}
	}
	want("before the upload", lost.Last.Time-1000)
	s.flush()
	want("after it", lost.Last.Time)
	check.Must(t, s.Close(t.Context(), forward.Finished))
	want("after a clean stop", lost.Until)
	lost.Started = time.Now().UnixMilli() + 1
	want("after another start", lost.Last.Time)
	lost.Last.Sum++
	want("with another record", lost.Last.Time-1)
	lost.Node = "other"
	want("for another node", 0)
	uploaded := lost.Last.Time
	lost = alertbucket.Lost{Folder: s.folder, From: lost.Started, Until: lost.Started + 1000}
	want("for a backup after the stop", uploaded)
}

func TestUploader_FollowsTheEndpointOfItsEnvironment(t *testing.T) {
	s := newSite(t)
	s.write(today, 1, 0)
	for range 2 {
		o := s.o
		o.Store = storetest.Mock(t).Config("prod")
		t.Setenv("AWS_ENDPOINT_URL_S3", o.Store.Endpoint)
		o.Store.Endpoint = ""
		u := New(o, false)
		if !u.Needs(today) {
			t.Error("a new store doesn't need the file")
		}
		check.Must(t, u.Close(t.Context(), forward.Finished))
		t.Setenv("AWS_ENDPOINT_URL_S3", "")
		if w, _ := New(o, false).Inspect(); w.Bytes > 0 {
			t.Error("a command without the variable misses the upload")
		}
	}
}

func TestUploader_RenewsItsMarkUnderANewName(t *testing.T) {
	s := newSite(t)
	s.flush()
	s.publishTurn(io.ErrUnexpectedEOF)
	s.flush()
	s.announced = s.announced.Add(-markTime)
	s.flush()
	marks, _ := filepath.Glob(filepath.Join(s.share, "node/marks/alerts/*.gz"))
	lives, err := s.bucket.Lives(t.Context(), s.folder)
	if len(marks) != 2 || len(lives) != 1 {
		t.Errorf("%q give %v, %v", marks, lives, err)
	}
}

func TestUploader_StartsWithoutItsShare(t *testing.T) {
	s := newSite(t)
	want := s.write(today, 1, 0)
	s.flush()
	check.Must(t, os.Rename(s.share, s.share+".away"))
	check.Must(t, os.Mkdir(s.share, 0o750))
	s.Uploader = New(s.o, false)
	s.Open(forward.Reporter{})
	want = append(want, s.write(today, 1, 0)...)
	if err := s.Flush(t.Context()); objectstore.CauseOf(err) != objectstore.Unmounted || !s.Needs(today) {
		t.Errorf("got %v", err)
	}
	check.Must(t, os.Remove(s.share))
	check.Must(t, os.Rename(s.share+".away", s.share))
	s.flush()
	if got := s.stored(today); !bytes.Equal(got, want) {
		t.Errorf("the share has %q", got)
	}
	if answer, err := s.Try(t.Context()); !strings.Contains(answer, "own disk") {
		t.Errorf("the test says %q, %v", answer, err)
	}
}

func TestUploader_DescribesAnOutage(t *testing.T) {
	s := newSite(t)
	s.write(today, 1, 0)
	s.flush()
	s.write(today, 2, 0)
	check.Must(t, os.RemoveAll(s.share))
	first := s.Flush(t.Context())
	if retry := s.Flush(t.Context()); first == nil || fmt.Sprint(retry) != first.Error() {
		t.Errorf("got %v, and then %v", first, retry)
	}
	inspected, err := s.Inspect()
	check.Must(t, err)
	if want := today.Date().Add(time.Second); !s.Waiting().Since.Equal(want) || !inspected.Since.Equal(want) {
		t.Errorf("got %v and %v, want %v", s.Waiting(), inspected, want)
	}
}

// slowStore counts its reads. Reading an object's end takes a second of virtual time.
type slowStore struct {
	objectstore.Store
	reads atomic.Int64
}

func (s *slowStore) Read(ctx context.Context, name string, r objectstore.Range) (*objectstore.Reader, error) {
	s.reads.Add(1)
	if r.Offset < 0 {
		time.Sleep(time.Second)
	}
	return s.Store.Read(ctx, name, r)
}

func TestBucket_ReadsAnUnfinishedBatchInFewRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const pieces = 8
		s := newSite(t)
		for range pieces {
			s.write(today, 4000, 0)
			s.flush()
		}
		store := &slowStore{Store: s.store}
		s.bucket = alertbucket.New(store)
		began := time.Now()
		indexes := s.indexes(today)
		if len(indexes) != pieces || time.Since(began) != time.Second {
			t.Fatalf("%d indexes took %s", len(indexes), time.Since(began))
		}
		lacks, err := indexes[0].Lacking(t.Context(), alertquery.AppendWords(nil, []byte("word7")))
		if err != nil || lacks[0] || store.reads.Load() != pieces+1 {
			t.Errorf("got %v, %v after %d reads", lacks, err, store.reads.Load())
		}
	})
}
