package storetest

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/signer"

	"testudo/internal/lab/mocks3"
	"testudo/internal/platform/objectstore"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

const startLimit = 2 * time.Minute

// SeaweedServer is a SeaweedFS that listens only on the loopback address.
type SeaweedServer struct {
	t        testing.TB
	dir      string
	command  []string
	endpoint string
	admin    mocks3.Keys
	addOnly  map[string]mocks3.Keys // by prefix
	kill     context.CancelFunc
	exited   chan struct{}
}

// SeaweedFS starts a server with add-only keys for each of the prefixes, or skips the test. The
// test's name must contain "SeaweedFS", or .ci/run won't run it.
func SeaweedFS(t testing.TB, addOnlyPrefixes ...string) *SeaweedServer {
	t.Helper()
	program := filepath.Join(need.SeaweedFS.Require(t), "bin/weed")
	port := freeport.New(t)
	s := &SeaweedServer{
		t:        t,
		dir:      shortdir.New(t),
		endpoint: fmt.Sprint("http://127.0.0.1:", port),
		addOnly:  map[string]mocks3.Keys{},
	}
	s.command = []string{
		program, "-logtostderr", "server", "-dir=" + s.dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1",
		"-master.telemetry=false", "-master.peers=none", "-master.electionTimeout=1s", "-master.volumeSizeLimitMB=1024",
		"-volume.max=64", "-volume.minFreeSpace=0", "-filer.localSocket=" + s.dir + "/filer.sock",
		"-s3", fmt.Sprint("-s3.port=", port), "-s3.port.iceberg=0", "-s3.localSocket=" + s.dir + "/s3.sock",
		"-s3.config=" + s.writeIdentities(addOnlyPrefixes),
	}
	for _, part := range []string{"master", "volume", "filer"} {
		s.command = append(s.command, fmt.Sprintf("-%s.port=%d", part, freeport.New(t)))
	}
	for _, part := range []string{"master", "volume", "filer", "s3"} {
		grpc := freeport.New(t)
		s.command = append(s.command, fmt.Sprintf("-%s.port.grpc=%d", part, grpc))
		t.Cleanup(func() { _ = os.Remove(fmt.Sprintf("/tmp/seaweedfs-%s-grpc-%d.sock", part, grpc)) }) // no flag moves it
	}
	t.Cleanup(s.Kill)
	s.Start()
	return s
}

// writeIdentities makes all keys, and returns the path of the file that tells the server of them.
func (s *SeaweedServer) writeIdentities(addOnlyPrefixes []string) string {
	type identity struct {
		Name        string              `json:"name"`
		Credentials []map[string]string `json:"credentials"`
		Actions     []string            `json:"actions"`
	}
	var identities []identity
	grant := func(action string) mocks3.Keys {
		k := mocks3.Keys{ID: rand.Text(), Secret: rand.Text()}
		identities = append(identities, identity{
			Name:        k.ID,
			Credentials: []map[string]string{{"accessKey": k.ID, "secretKey": k.Secret}},
			Actions:     []string{action},
		})
		return k
	}
	s.admin = grant("Admin")
	for _, prefix := range addOnlyPrefixes {
		s.addOnly[prefix] = grant("Write:" + mocks3.Bucket + "/" + prefix + "*")
	}
	text, err := json.Marshal(map[string][]identity{"identities": identities})
	check.Must(s.t, err)
	return KeysFile(s.t, string(text))
}

// Endpoint returns the URL of the S3 port.
func (s *SeaweedServer) Endpoint() string { return s.endpoint }

// Config implements Server.
func (s *SeaweedServer) Config(prefix string) objectstore.Config {
	return configOf(s.t, s.endpoint, prefix, s.admin)
}

// AddOnly implements Server, for the prefixes that SeaweedFS was given.
func (s *SeaweedServer) AddOnly(prefix string) string {
	keys, ok := s.addOnly[prefix]
	if !ok {
		s.t.Fatalf("SeaweedFS was started without the prefix %q", prefix)
	}
	return KeysFile(s.t, keys.File())
}

// Kill ends the server with SIGKILL. Its data stays.
func (s *SeaweedServer) Kill() {
	if s.kill != nil {
		s.kill()
		<-s.exited
	}
}

// Start starts a killed server again, and waits until it stores objects.
func (s *SeaweedServer) Start() {
	s.t.Helper()
	output, err := os.Create(filepath.Join(s.dir, "output"))
	check.Must(s.t, err)
	ctx, kill := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, s.command[0], s.command[1:]...) //nolint:gosec // the developer names the installation
	cmd.Dir = s.dir
	cmd.Env = []string{"HOME=" + s.dir, "TMPDIR=" + s.dir}
	cmd.SysProcAttr = attributes()
	cmd.Stdout, cmd.Stderr = output, output
	s.kill = kill
	s.exited = make(chan struct{})
	go func() {
		defer close(s.exited)
		defer output.Close()
		defer kill()
		runtime.LockOSThread() // the server dies with the thread that has started it
		defer runtime.UnlockOSThread()
		fmt.Fprintln(output, cmd.Run())
	}()

	check.Poll(startLimit, 100*time.Millisecond, func() bool {
		err = s.probe(ctx)
		return err == nil || ctx.Err() != nil
	})
	if err != nil {
		text, _ := os.ReadFile(output.Name())
		s.t.Fatalf("SeaweedFS didn't start: %v\n%s", err, text[max(0, len(text)-4096):])
	}
}

// probe creates the bucket, and adds an object outside the tests' prefixes.
func (s *SeaweedServer) probe(ctx context.Context) error {
	if err := s.Put(ctx, mocks3.Bucket, nil, ""); err != nil {
		return err
	}
	return s.Put(ctx, mocks3.Bucket+"/.ready", nil, "ready")
}

// Put sends an administrator's PUT, as for a new bucket. An existing bucket is no error.
func (s *SeaweedServer) Put(ctx context.Context, target string, header map[string]string, body string) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, s.endpoint+"/"+target, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	for name, value := range header {
		request.Header.Set(name, value)
	}
	transport := http.Transport{DisableKeepAlives: true}
	response, err := transport.RoundTrip(signer.SignV4(*request, s.admin.ID, s.admin.Secret, "", "us-east-1"))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK && response.StatusCode != http.StatusConflict {
		return fmt.Errorf("PUT /%s: %s", target, response.Status)
	}
	return nil
}
