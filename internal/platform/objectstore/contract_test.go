package objectstore_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/sync/errgroup"

	"testudo/internal/platform/objectstore"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/storetest"
)

const smallestPart = 5 << 20 // that S3 accepts

func TestContract_Directory(t *testing.T) {
	contract(t, objectstore.Config{URL: "file://" + t.TempDir()})
}

func TestContract_Mock(t *testing.T) {
	server := storetest.Mock(t)
	server.Put("production/other", nil)
	server.Put("prod/list/", nil)
	contract(t, server.Config("prod"))
	keysContract(t, server)
	if left := server.Unfinished(); len(left) > 0 {
		t.Errorf("uploads are left: %v", left)
	}
}

func TestContract_SeaweedFS(t *testing.T) {
	server := storetest.SeaweedFS(t, "prod/w1/")
	contract(t, server.Config("prod"))
	keysContract(t, server)

	t.Run("object lock", func(t *testing.T) {
		check.Must(t, server.Put(t.Context(), "locked", map[string]string{"X-Amz-Bucket-Object-Lock-Enabled": "true"}, ""))
		check.Must(t, server.Put(t.Context(), "locked?object-lock=", nil, `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>
			<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>`))
		config := server.Config("")
		config.URL = "s3://locked"
		contract(t, config)
	})

	s := storetest.Open(t, server.Config("prod"))
	check.Must(t, add(t, s, "last", "words"))
	server.Kill()
	wantCause(t, add(t, s, "lost", "x"), objectstore.Unreachable, "connection refused")
	server.Start()
	wantObject(t, s, "last", []byte("words"))
}

// contract checks what every store must do.
func contract(t *testing.T, config objectstore.Config) {
	s := storetest.Open(t, config)
	objectstore.Shrink(s, smallestPart)
	t.Run("add", func(t *testing.T) { addContract(t, s) })
	t.Run("ranges", func(t *testing.T) { rangeContract(t, s) })
	t.Run("streams", func(t *testing.T) { streamContract(t, s) })
	t.Run("list", func(t *testing.T) { listContract(t, s) })
}

func addContract(t *testing.T, s objectstore.Store) {
	for name, text := range map[string]string{"add/a.json.gz": "\x1f\x8b first", "add/empty": "", "add/ü +%&=": "odd"} {
		check.Must(t, add(t, s, name, text))
		if err := add(t, s, name, "second"); !errors.Is(err, objectstore.ErrExists) {
			t.Errorf("adding %s again: %v", name, err)
		}
		wantObject(t, s, name, []byte(text))
	}
	for _, name := range []string{"", "../out", "/add/a", "add//a", "add/.hidden", "add/"} {
		wantCause(t, add(t, s, name, "x"), objectstore.Failed, "not the name of an object")
	}
	if err := s.Add(t.Context(), "add/short", strings.NewReader("abc"), 4); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a short body: %v", err)
	}
	if _, err := s.Read(t.Context(), "add/short", objectstore.Range{}); !errors.Is(err, objectstore.ErrNotFound) {
		t.Errorf("a missing object: %v", err)
	}
	wantNames(t, s, objectstore.Query{Prefix: "add/"}, "add/a.json.gz", "add/empty", "add/ü +%&=")
}

func rangeContract(t *testing.T, s objectstore.Store) {
	check.Must(t, add(t, s, "digits", "0123456789"))
	for r, want := range map[objectstore.Range]string{
		{Length: 1}: "0", {Offset: 2, Length: 3}: "234", {Offset: 8, Length: 9}: "89", {Length: 10}: "0123456789",
		{Offset: -3}: "789", {Offset: -99}: "0123456789",
	} {
		got, size, err := objectstore.ReadRange(t.Context(), s, "digits", r)
		if string(got) != want || size != 10 || err != nil {
			t.Errorf("%+v: got %q of %d, %v", r, got, size, err)
		}
	}
	reader, err := s.Read(t.Context(), "digits", objectstore.Range{Offset: 6})
	check.Must(t, err)
	defer reader.Close()
	check.Must(t, iotest.TestReader(reader, []byte("6789")))
	if got, _, err := objectstore.ReadRange(t.Context(), s, "digits", objectstore.Range{Offset: 10, Length: 1}); err == nil {
		t.Errorf("beyond the end: got %q", got)
	}
	if got, _, err := objectstore.ReadRange(t.Context(), s, "add/empty", objectstore.Range{Offset: -5}); err != nil || len(got) > 0 {
		t.Errorf("the end of an empty object: got %q, %v", got, err)
	}
}

func streamContract(t *testing.T, s objectstore.Store) {
	data := make([]byte, smallestPart+7)
	rand.Read(data)
	for name, size := range map[string]int{"stream/small": 7, "stream/one": smallestPart, "stream/two": len(data)} {
		check.Must(t, s.AddStream(t.Context(), name, bytes.NewReader(data[:size])))
		wantObject(t, s, name, data[:size])
	}
	if err := s.AddStream(t.Context(), "stream/small", bytes.NewReader(data)); !errors.Is(err, objectstore.ErrExists) {
		t.Errorf("a taken name: %v", err)
	}
	broken := io.MultiReader(bytes.NewReader(data), iotest.ErrReader(io.ErrUnexpectedEOF))
	if err := s.AddStream(t.Context(), "stream/broken", broken); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("a broken stream: %v", err)
	}
	wantNames(t, s, objectstore.Query{Prefix: "stream/"}, "stream/one", "stream/small", "stream/two")
}

func listContract(t *testing.T, s objectstore.Store) {
	all := []string{"list/a/1", "list/a/x/2", "list/a/x/3", "list/a/y/1", "list/ab/1", "list/ac.gz", "list/b"}
	for i := range 12 {
		all = append(all, fmt.Sprintf("list/many/%04d", i))
	}
	all = append(all, "list/z/1")
	var group errgroup.Group
	group.SetLimit(8)
	for _, name := range all {
		group.Go(func() error { return add(t, s, name, name) })
	}
	check.Must(t, group.Wait())

	type query = objectstore.Query
	wantNames(t, s, query{Prefix: "list/"}, all...)
	wantNames(t, s, query{Prefix: "list/a"}, all[:6]...)
	wantNames(t, s, query{Prefix: "list/many/000"}, all[7:17]...)
	wantNames(t, s, query{Prefix: "list/m"}, all[7:19]...)
	wantNames(t, s, query{Prefix: "list/many/", Folders: true}, all[7:19]...)
	wantNames(t, s, query{Prefix: "list/none/"})
	wantNames(t, s, query{Prefix: "list/", Folders: true}, "list/a/", "list/ab/", "list/ac.gz", "list/b", "list/many/", "list/z/")
	wantNames(t, s, query{Prefix: "list/", Folders: true, After: "list/ab/"}, "list/ac.gz", "list/b", "list/many/", "list/z/")
	wantNames(t, s, query{Prefix: "list/", Folders: true, After: "list/many"}, "list/many/", "list/z/")
	for _, prefix := range []string{"list/", "list/a", "list/a/", "list/many/", "list/many/000"} {
		for _, after := range append(strings.Fields("a list/a list/a/ list/a/x list/many list/many/0003x zz"), all[:9]...) {
			want := slices.DeleteFunc(slices.Clone(all), func(name string) bool {
				return name <= after || !strings.HasPrefix(name, prefix)
			})
			wantNames(t, s, query{Prefix: prefix, After: after}, want...)
		}
	}
	if got, err := names(t, s, query{Prefix: "list/", Limit: 2}); len(got) != 2 || !errors.Is(err, objectstore.ErrTooMany) {
		t.Errorf("with a limit: got %v, %v", got, err)
	}
	for e, err := range s.List(t.Context(), query{Prefix: "list/"}) {
		if err != nil || e.Size != int64(len(e.Name)) {
			t.Errorf("got %+v, %v", e, err)
		}
		break
	}
}

// keysContract checks how an S3 server treats keys.
func keysContract(t *testing.T, server storetest.Server) {
	config := server.Config("prod")
	config.CredentialsFile = server.AddOnly("prod/w1/")
	s := storetest.Open(t, config)
	objectstore.Shrink(s, smallestPart)
	large := strings.Repeat("x", smallestPart+1)
	check.Must(t, add(t, s, "w1/a", "text"))
	check.Must(t, s.AddStream(t.Context(), "w1/b", strings.NewReader(large)))
	if err := add(t, s, "w1/b", large); !errors.Is(err, objectstore.ErrExists) {
		t.Errorf("adding again: %v", err)
	}
	for range 10 { // the answer races with the upload
		wantCause(t, add(t, s, "w2/a", large), objectstore.Denied, "add s3://testudo/prod/w2/a")
	}
	_, err := s.Read(t.Context(), "w1/a", objectstore.Range{})
	wantCause(t, err, objectstore.Denied, "read s3://testudo/prod/w1/a")
	_, err = names(t, s, objectstore.Query{Prefix: "w1/"})
	wantCause(t, err, objectstore.Denied, "list s3://testudo/prod/w1")

	id, err := objectstore.AccessKey(config)
	check.Must(t, err)
	for id, want := range map[string]string{id: "secret key is wrong", "unknown": "doesn't know the access key"} {
		config.CredentialsFile = storetest.KeysFile(t, id+":"+secret)
		wantCause(t, add(t, storetest.Open(t, config), "w1/c", "x"), objectstore.WrongKeys, want)
	}
	config = server.Config("")
	config.URL = "s3://missing/prod"
	_, err = names(t, storetest.Open(t, config), objectstore.Query{})
	wantCause(t, err, objectstore.NoBucket, "doesn't exist")
}

// secret must appear in no error.
const secret = "hush-hush"

func add(t *testing.T, s objectstore.Store, name, text string) error {
	return s.Add(t.Context(), name, strings.NewReader(text), int64(len(text)))
}

func names(t *testing.T, s objectstore.Store, q objectstore.Query) (all []string, _ error) {
	for e, err := range s.List(t.Context(), q) {
		if err != nil {
			return all, err
		}
		all = append(all, e.Name)
	}
	return all, nil
}

func wantNames(t *testing.T, s objectstore.Store, q objectstore.Query, want ...string) {
	t.Helper()
	if got, err := names(t, s, q); err != nil || !slices.Equal(got, want) {
		t.Errorf("%+v: got %d names from %v, %v; want %d from %v", q, len(got), got[:min(len(got), 5)], err, len(want), want[:min(len(want), 5)])
	}
}

func wantObject(t *testing.T, s objectstore.Store, name string, want []byte) {
	t.Helper()
	reader, err := s.Read(t.Context(), name, objectstore.Range{})
	check.Must(t, err)
	defer reader.Close()
	if got, err := io.ReadAll(reader); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%s: got %d bytes, %v; want %d others", name, len(got), err, len(want))
	}
}

func wantCause(t *testing.T, err error, cause objectstore.Cause, text string) {
	t.Helper()
	message := fmt.Sprint(err)
	isWellWorded := strings.Contains(message, text) && !strings.Contains(message, secret)
	if objectstore.CauseOf(err) != cause || !isWellWorded || objectstore.Remedy(err) == "" {
		t.Errorf("got %s: %v; want %s with %q", objectstore.CauseOf(err), err, cause, text)
	}
}
