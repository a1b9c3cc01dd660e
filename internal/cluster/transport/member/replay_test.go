package member

import (
	"bytes"
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/peertest"
	"testudo/internal/testkit/recording"
)

// recorded is one frame of a recording.
type recorded struct {
	wire.Frame
	towardsMaster bool
	raw           []byte // the encoded frame
	bad           bool   // the payload could not be decrypted
}

// recordings lists the recorded connections in a folder. It skips the test if they are
// absent.
func recordings(t *testing.T, folder string) []string {
	t.Helper()
	list := recording.Glob(t, "golden/"+folder+"/*.c2s.bin")
	for i := range list {
		list[i] = strings.TrimSuffix(list[i], ".c2s.bin")
	}
	return list
}

func goldenKey(t *testing.T) *wire.Key {
	t.Helper()
	return peertest.NewKey(t, strings.TrimSpace(string(recording.Read(t, "golden/key.txt"))))
}

// readRecording reads the frames of one connection in the order they were
// seen.
func readRecording(t *testing.T, base string) (frames []recorded) {
	t.Helper()
	key := goldenKey(t)
	streams := make(map[string][]byte)
	decoders := make(map[string]*wire.Decoder)
	for _, dir := range []string{"c2s", "s2c"} {
		b := recording.Read(t, base+"."+dir+".bin")
		streams[dir], decoders[dir] = b, wire.NewDecoder(bytes.NewReader(b), key, wire.DefaultLimits())
	}
	type entry struct {
		Dir     string `json:"dir"`
		Offset  int    `json:"offset"`
		Length  int    `json:"length"`
		Command string `json:"command"`
		Bad     string `json:"decrypt_error"`
	}
	for _, line := range recording.Lines[entry](t, base+".jsonl") {
		if line.Command == "" {
			continue // this line marks the end of one direction's stream
		}
		r := recorded{towardsMaster: line.Dir == "c2s", bad: line.Bad != ""}
		r.raw = streams[line.Dir][line.Offset : line.Offset+wire.HeaderSize+line.Length]
		var err error
		if r.Frame, err = decoders[line.Dir].Next(); err != nil && !r.bad {
			t.Fatalf("%s: %v", base, err)
		}
		frames = append(frames, r)
	}
	return frames
}

// replay plays one side of a recording to our node and compares the node's answers with the
// recorded ones.
type replay struct {
	t          *testing.T
	guest      *peertest.Peer
	frames     []recorded
	fromWorker bool              // true to play the worker's side, false for the master's
	learned    map[string]string // maps the recorded IDs of tasks and uploads to our node's IDs
	seen       map[string]int    // number of requests replayed so far, by command
}

func newReplay(t *testing.T, g *peertest.Peer, base string, fromWorker bool) *replay {
	g.UseKey(goldenKey(t))
	return &replay{t: t, guest: g, frames: readRecording(t, base), fromWorker: fromWorker, learned: map[string]string{}, seen: map[string]int{}}
}

// requests returns the recorded requests of the side that the test plays. Each is
// paired with its recorded answer, or with nil if there was none.
func (r *replay) requests() (list [][2]*recorded) {
	for i := range r.frames {
		f := &r.frames[i]
		if f.towardsMaster != r.fromWorker || peertest.IsReply(f.Command) {
			continue
		}
		var answer *recorded
		for j := i + 1; j < len(r.frames) && answer == nil; j++ {
			if a := &r.frames[j]; a.towardsMaster != f.towardsMaster && a.Counter == f.Counter && peertest.IsReply(a.Command) {
				answer = a
			}
		}
		list = append(list, [2]*recorded{f, answer})
	}
	return list
}

// play sends a recorded request and returns the answer. If the request contains a
// recorded ID, play replaces it with the ID that our node assigned. Otherwise it sends
// the recorded bytes.
func (r *replay) play(f *recorded) (answer wire.Frame) {
	r.t.Helper()
	id, _, _ := strings.Cut(string(f.Payload), " ")
	raw := f.raw
	if ours, ok := r.learned[id]; ok {
		raw = r.guest.Frame(f.Counter, f.Command, ours+string(f.Payload[len(id):]))
	}
	if _, err := r.guest.Conn.Write(raw); err != nil {
		r.t.Fatalf("play %s: %v", f.Command, err)
	}
	r.seen[f.Command]++
	defer synctest.Wait() // let the node finish its work: the recorded frames were seconds apart
	for {
		a := r.guest.Next()
		if a.Counter == f.Counter && peertest.IsReply(a.Command) {
			return a
		}
		r.guest.Held = append(r.guest.Held, a)
	}
}

var (
	uuidText = regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	sidText  = regexp.MustCompile(`^[0-9]{1,10}$`)
)

// same compares our answer with the recorded one. Generated IDs differ between runs, so for
// those it only maps the recorded ID to ours.
func (r *replay) same(request, want *recorded, got wire.Frame) {
	r.t.Helper()
	text := string(got.Payload)
	switch request.Command {
	case "syn_i_w_m", "syn_m_c":
		if got.Command != "ok" || !uuidText.MatchString(text) {
			r.t.Errorf("%s was answered %s %q, want a UUID", request.Command, got.Command, text)
		}
		r.learned[string(want.Payload)] = text
		return
	case "new_str":
		if got.Command != "ok" || !sidText.MatchString(text) {
			r.t.Errorf("new_str was answered %s %q, want a number", got.Command, text)
		}
		r.learned[string(want.Payload)] = text
		return
	}
	wantText := string(want.Payload)
	if ours, ok := r.learned[wantText]; ok {
		wantText = ours
	}
	if got.Command != want.Command || !sameText(got.Command, text, wantText) {
		r.t.Errorf("%s %.80q was answered %s %.200q, recorded %s %.200q", request.Command, request.Payload, got.Command, text, want.Command, wantText)
	}
}

// sameText compares the payloads of two answers. It ignores the message of error 1000,
// which comes from the Python interpreter.
func sameText(name, got, want string) bool {
	if got == want {
		return true
	}
	if name != "err" {
		return false
	}
	a, b := errcode.Parse([]byte(got)), errcode.Parse([]byte(want))
	return a.Code == errcode.Unspecified && b.Code == a.Code && a.Class == b.Class
}

// refusedOnly checks that our node answered "unknown command".
func (r *replay) refusedOnly(request *recorded, got wire.Frame) {
	r.t.Helper()
	if want := "unknown command 'b'" + request.Command + "''"; got.Command != "err" || string(got.Payload) != want {
		r.t.Errorf("%s was answered %s %.200q, want err %q", request.Command, got.Command, got.Payload, want)
	}
}

// outside reports whether a recorded file command names a path outside the worker's
// directory. Wazuh accepts such a path, but we don't.
func outside(request *recorded, worker string) bool {
	switch request.Command {
	case "new_file", "file_upd", "file_end":
		return !bytes.HasPrefix(request.Payload, []byte("/queue/cluster/"+worker+"/"))
	}
	return false
}

// wantEnd reads the remaining frames and checks that the connection closes.
func (r *replay) wantEnd() {
	r.t.Helper()
	for {
		_, err := r.guest.Dec.Next()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			r.t.Error("the connection stays open")
		}
		if err != nil {
			return
		}
	}
}
