package envelope

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"path"
	"strings"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/recording"
)

// recorded is one message in a recording of real agent traffic.
type recorded struct {
	Dir         string `json:"dir"`
	Length      int    `json:"length"`
	Prefix      string `json:"prefix"`
	KeyID       string `json:"key_id"`
	Numbers     string `json:"random_and_counters"`
	Message     string `json:"message"`
	Base64      string `json:"message_base64"`
	Undecodable string `json:"undecodable"`
	Clear       string `json:"clear"`
}

// text returns the message without its header (random number and counters).
func (r recorded) text(t *testing.T) string {
	t.Helper()
	message := r.Message
	if r.Base64 != "" {
		b, err := base64.StdEncoding.DecodeString(r.Base64)
		if err != nil {
			t.Fatal(err)
		}
		message = string(b)
	}
	return message[headerSize:]
}

// keysOf returns the keys of a recorded connection by agent id. The entry "" holds the
// first agent's key.
func keysOf(t *testing.T, connection string) map[string]*Key {
	t.Helper()
	scenario := connection[:strings.LastIndexByte(connection, '-')]
	var lines []string
	if scenario == "golden/agent/agent" {
		lines = strings.Split(string(recording.Read(t, "golden/agent/client.keys")), "\n")
	} else {
		type head struct {
			Keys []string `json:"keys"`
		}
		lines = recording.Lines[head](t, scenario+".manager.jsonl")[0].Keys
	}
	keys := make(map[string]*Key)
	for _, line := range lines {
		key, counts, err := agent.ParseKey(strings.TrimSpace(line))
		if err != nil {
			t.Fatal(err)
		}
		if counts {
			keys[key.Text] = NewKey(key.Text, key.Name, key.Secret)
			if keys[""] == nil {
				keys[""] = keys[key.Text]
			}
		}
	}
	return keys
}

// TestOpen_Recordings decrypts every recorded message in both directions and checks
// that it survives a round trip through SealAs and Open.
func TestOpen_Recordings(t *testing.T) {
	for _, name := range recording.Glob(t, "golden/agent/*.c2s.bin") {
		connection := strings.TrimSuffix(name, ".c2s.bin")
		t.Run(path.Base(connection), func(t *testing.T) {
			wire := map[string][]byte{"c2s": recording.Read(t, name), "s2c": recording.Read(t, connection+".s2c.bin")}
			keys := keysOf(t, connection)
			var o Opener
			for i, r := range recording.Lines[recorded](t, connection+".jsonl") {
				rest := wire[r.Dir]
				if len(rest) >= 4 && int(binary.LittleEndian.Uint32(rest)) == r.Length { // skip the TCP length prefix
					rest = rest[4:]
				}
				message := rest[:r.Length]
				wire[r.Dir] = rest[r.Length:]
				checkRecorded(t, &o, keys, i, r, message)
			}
			for direction, rest := range wire {
				if len(rest) > 0 {
					t.Errorf("%s: %d bytes are left", direction, len(rest))
				}
			}
		})
	}
}

func checkRecorded(t *testing.T, o *Opener, keys map[string]*Key, i int, r recorded, message []byte) {
	t.Helper()
	if r.Clear != "" {
		if string(message) != r.Clear {
			t.Errorf("message %d is %q", i, message)
		}
		return
	}
	id, sealed, err := SplitID(message)
	if err != nil {
		t.Fatalf("message %d: %v", i, err)
	}
	key := keys[string(id)]
	if id == nil {
		key = keys[r.KeyID]
	}
	if r.Undecodable != "" {
		for id, key := range keys {
			if _, err := o.Open(key, sealed); !errors.Is(err, ErrKey) {
				t.Errorf("message %d with the key of %s: %v", i, id, err)
			}
		}
		return
	}
	got, err := o.Open(key, sealed)
	if err != nil {
		t.Fatalf("message %d: %v", i, err)
	}
	text := r.text(t)
	if string(got.Text) != text || !strings.HasSuffix(r.Prefix, map[Cipher]string{AES: aesMark, Blowfish: blowfishMark}[got.Cipher]) {
		t.Errorf("message %d is %q, want %q", i, got.Text, text)
	}
	numbers := appendDigits(nil, got.Counter.Global, globalSize)
	numbers = appendDigits(append(numbers, ':'), got.Counter.Local, localSize)
	if !got.HasCounter || r.Numbers[randomSize:headerSize-1] != string(numbers) {
		t.Errorf("message %d: counter %v, want %s", i, got.Counter, r.Numbers)
	}

	// Encrypting the same plaintext must reproduce the recorded bytes.
	plain, ok := o.decrypt(key, got.Cipher, sealed[len(map[Cipher]string{AES: aesMark, Blowfish: blowfishMark}[got.Cipher]):])
	if !ok {
		t.Fatal("cannot be decrypted again")
	}
	if again := key.encrypt(nil, got.Cipher, bytes.TrimLeft(plain, "!")); !bytes.Equal(again, sealed) {
		t.Errorf("message %d is sealed as %x, want %x", i, again, sealed)
	}
	again, err := key.SealAs(nil, string(id), got.Cipher, got.Counter, []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	_, again, err = SplitID(again)
	if err != nil {
		t.Fatal(err)
	}
	if got, err := o.Open(key, again); err != nil || string(got.Text) != text {
		t.Errorf("message %d, sealed again, is %q, %v", i, got.Text, err)
	}
}

// TestOpen_Refusals checks the errors for recorded messages that Wazuh rejected.
func TestOpen_Refusals(t *testing.T) {
	want := map[string]error{
		"no method":            ErrFormat,
		"random ciphertext":    ErrKey,
		"random Blowfish":      ErrKey,
		"key of another agent": ErrKey,
		"wrong checksum":       ErrChecksum,
		"damaged zlib":         ErrCompression,
		"no leading marks":     ErrKey,
		"id with letters":      ErrFormat,
		"no second mark":       ErrFormat,
	}
	type step struct {
		What string   `json:"what"`
		Name string   `json:"name"`
		Sent string   `json:"sent_hex"`
		Keys []string `json:"keys"`
		TCP  string   `json:"tcp"`
	}
	keys := make(map[string]*Key)
	var o Opener
	for _, s := range recording.Lines[step](t, "golden/agent/refusals.manager.jsonl") {
		for _, line := range s.Keys {
			key, _, err := agent.ParseKey(line)
			if err != nil {
				t.Fatal(err)
			}
			keys[key.Text] = NewKey(key.Text, key.Name, key.Secret)
		}
		if s.What != "case" {
			continue
		}
		wire, err := hex.DecodeString(s.Sent)
		if err != nil {
			t.Fatal(err)
		}
		id, sealed, err := SplitID(wire)
		key := keys[string(id)]
		if err == nil && key != nil && len(sealed) > 0 {
			_, err = o.Open(key, sealed)
		}
		if !errors.Is(err, want[s.Name]) || err == nil && s.TCP == "closed" && key != nil && len(sealed) > 0 {
			t.Errorf("%s: got %v, want %v", s.Name, err, want[s.Name])
		}
		delete(want, s.Name)
	}
	if len(want) > 0 {
		t.Errorf("not recorded: %v", want)
	}
}
