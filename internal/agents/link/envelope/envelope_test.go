package envelope

import (
	"bytes"
	"compress/zlib"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"testudo/internal/installation/agent"
)

const exampleSecret = "0f1e2d3c4b5a69788796a5b4c3d2e1f000112233445566778899aabbccddeeff"

func exampleKey() *Key { return NewKey("007", "web-01", agent.NewSecret(exampleSecret)) }

func TestNewKey(t *testing.T) {
	k := exampleKey()
	if got := string(k.material[:]); got != "ccd95922d484314595e8a27f4aaa1e256d446ebe26cc6d2" {
		t.Error(got)
	}
	if shown := fmt.Sprintf("%v %+v %s", k, k, k); shown != "*** *** ***" {
		t.Errorf("the key shows %s", shown)
	}
}

// example is a worked example from the protocol specification. The field packed holds
// the specification's zlib stream, because Go's zlib compresses the same text to
// different bytes.
type example struct {
	name    string
	id      string
	random  uint32
	counter Counter
	message string
	packed  string
	wire    map[Cipher]string // the encrypted message in hex, without the length prefix
}

var examples = []example{
	{
		name: "start-up", id: "007", random: 1, counter: Counter{0, 1}, message: `#!-agent startup {"version":"v4.7.5"}`,
		packed: "78da334f4b4e4e3131334db134343449494a36b5344a4a3336b348314d344c31" +
			"4f4a320002430338b00271ad94157513d353f34a148a4b128b4a4a0b14aa95ca" +
			"528b8a33f3f394ac94ca4cf4ccf54c956a01642b1961",
		wire: map[Cipher]string{
			AES: "2130303721234145533a324c44ba33a05ebfac3335499b0f01dcd12933" +
				"1288f7b753f6d2b14e9eac5f9eebe21683da3e63719d07360c6632ee5e5a2387" +
				"c82c5d8ec7e53533f8c01e4473fa354077cb9e2442af2a4a4ea51358bbbde30c" +
				"e1958fc6ed9962c1c6b511dbe1",
			Blowfish: "21303037213aa3daa188027593b4a815674386f1c9e95cea57fd933487" +
				"776b09dd9a9822bf54831024a5e0fc7e125ea375b6de920fbf08d3157ebd410c" +
				"c93235bd1dcc27f290d92ca805899c39ab620a1a86962dda98e371b23db2e759eb",
		},
	},
	{
		name: "acknowledgement", random: 40000, counter: Counter{0, 5}, message: "#!-agent ack ",
		packed: "78da3330303433364b4a3535344eb630303536364f3133314d494e34344e3531" +
			"b2483531400156406c6aa5aca89b989e9a57a290989cad00000fc31021",
		wire: map[Cipher]string{
			AES: "234145533a44b67fc93fbf067e8cc4fec674e326f7ae6be0180fc1ea38" +
				"986d53419669cd1b68d2fe5bb89f76f86f3de24d2faeb5d041efae223d34ea8d" +
				"16d524f1e1fb3398e54c7152e7264013fbca9c625a873204",
			Blowfish: "3a44d07e4a6a16969115aea7e400ac28454f9cc6f9e572d66b02768943" +
				"158d777703dfad2d2f7b1719932c4cd3c4840fffe56d32dcb924a60611104afc845dd48d",
		},
	},
	{
		name: "keep-alive", id: "007", random: 21845, counter: Counter{3, 17},
		message: "#!-Linux |web-01 |5.15.0-91-generic |#101-Ubuntu SMP Tue Nov 14 13:30:08 UTC 2023 |x86_64 " +
			"[Ubuntu|ubuntu: 22.04.3 LTS (Jammy Jellyfish)] - Wazuh v4.7.5 / ab73af41699f13fdd81903b5f23d8d00\n" +
			"\"site\":rack 4\n4a8724b20dee0124ff9656783c490c4e merged.mg\n#\"_agent_ip\":192.0.2.17\n",
		packed: "78da358fc14ec3301044eff98a25bdc02166d75e3bb6afdcaa8290da8a034295" +
			"13db6d445350db9416e5e3a940cc650e4f23bd098d24931cc6362ac9da69e9a4" +
			"65abd8ea44265ca9658dff511e916a3fb9a966dd6e38c3f8959a0a09462d480b" +
			"ac1c55ebb44bfbae85714248d5b21976c701e68fcfb018123c7d9c8018487985" +
			"1e2d2c170f20512a18cfd6ac0cc3ebdf601c7ecb8394025928982de6703b0d7d" +
			"7f8169da6e2fb93b6ceedea08297f03d6ce0c4a2161aee2134b50a99c9389749" +
			"e5182d39548dce52451b118bf2d01d53e9f7a17d072e38d85a722331a6842439" +
			"6767b4a9ad6ad961cb09fab45fa728fa75312957e1faedb8ea3e4b4feeea25a4" +
			"a0baf801a32a5816",
		wire: map[Cipher]string{
			AES: "2130303721234145533a50e17528e0a16be40fdffbf1e276d641e1990e652919" +
				"e46232dace67018c64174c697552512c3638feac8da011fb347f6fb7e1f68467" +
				"7cb2d0fd442e6ca78fa61cf94ce3f122e68128ba1e286ea1ee57ef2bf1a08ca6" +
				"538cc1f5ba455c008dc0eb828a932fac72d11e7895302af77fe3a91c53b225b7" +
				"5710aa69fba932553c783925ff93a0d808deaceae95e897ffa71d67cac84ee59" +
				"534ad2039b5c4b34d43c78b50fff0088a870a371be97a6a2f182801245010b9c" +
				"c9d1613a30813a14e8b95de025503d792252070430d7bc2912efee38bc160f46" +
				"16692d32e5cddc3b6cd6ca98742e63104f603e11b717092a3cb54825225b8c0a" +
				"2e7ecbd4082c29d634b657c2e95e380f37797c1ec2b4f261b8c7dd699470e09c" +
				"e9d48dbba4bdd9ba582d",
			Blowfish: "2130303721" + "3a45b2fa48cf3ce8bccb9c102c4db88324346ee03d6a4c7a171eef" +
				"c3b0d4798d1074f270da1f71ef4866d810987358034c10b959f9bf5576a321a4" +
				"db1669216ddb9d44e182346054a03a12cb67e5d86cf3e1ac2c43e8cfcf3b0a40" +
				"995d66861b598f6d4a4a2902e721a1afbbfb632d1ca9f57e129a5b10d67eae49" +
				"8d2e2ed5c74b3a70e512ff6625d35ea3f31af501ad8a500a2855c82db142523b" +
				"36c77c2f4d5aab42ac64620a886ff7d1a84faf82646cac2b7d88cc252566df0e" +
				"635b15b2813ea0fef3ea327c3c4b97d4b52f10523884e66da546cb82fba43cd4" +
				"935c0f8e71de801f1278a136e280a9c63f44eb077004fb29c8cbc2df905face3" +
				"927901792528672609ca5727d5ccfa0241df59a8d9c6",
		},
	},
	{
		name: "event", id: "007", random: 123, counter: Counter{0, 2},
		message: "1:/var/log/syslog:Oct  1 12:00:00 web-01 sshd[99]: Connection closed by 198.51.100.7 port 51000",
		wire: map[Cipher]string{AES: "2130303721234145533ad74382f560062d46554ed1f7de9c8c69581e18" +
			"4f453179f29461a6151b0c6b91a8f1689189f05f55abf40ba34cf555570c5a2f" +
			"422c710778aebf590a0b0ce0db3bf3a3bb6fb6d8f8fa535266b9d882584d0f6e" +
			"ad9b4785bb1535cf4ee0e683fc0f46d97e2f9358c8aeffd21fc5f65e6ce9eb94" +
			"b02d555e93778fe262608f90610412b88be1b6e2f215f81fdfb756c668"},
	},
	{
		name: "push of a file", random: 1, counter: Counter{0, 6}, message: "#!-up file c0d164d9c6ab80ae3d98c24bc7e8d831 merged.mg\n",
		wire: map[Cipher]string{AES: "234145533aed6d0d4f83ef76ce8d0d1613a2f9488a18b1abd4420e06d2" +
			"a7f6a42afb68fe39275ab48dc8962200153bb53c2ee50e35f05055baa6fcc63a" +
			"a8e30df52c4107a6224092d0e4d5c64b21eb13b2341781f3ba9c4e901544abf5" +
			"c090b4c847e2b47fc86b7bcce7aeb75eb3187a3ee1de82e5"},
	},
	{
		name: "content of a file", random: 1, counter: Counter{0, 7},
		message: "#default\n!35 ar.conf\nrestart-wazuh0 - restart-wazuh - 0\n!31 agent.conf\n<agent_config>\n</agent_config>\n",
		wire: map[Cipher]string{AES: "234145533a8166bca93b2cdaab374352303961e9626e6be32971502e61" +
			"8236945740ce41eecf74ddbf3a1fb8efb160ed4634ee90850cc2a6d48bc097ac" +
			"e54342a68148d512ac29a320fbad4d9e0dd122c1601642e157640964af189497" +
			"990c98978d6a4843c5cc8d4061a3e07fad9d105e23a80ee20c8904c1566a6eac" +
			"291203078ce0eb61"},
	},
	{
		name: "end of a file", random: 1, counter: Counter{0, 8}, message: "#!-close file ",
		wire: map[Cipher]string{AES: "234145533a15dd858b98a9ef727a6fa09dca4d8218c72fe04815c9e208" +
			"1634ee49992810d687c5c708ed59e95256c0fa6d25f6b54397ad0c8f4461dba1" +
			"0152a4b466e47e9dc7eb7d45d82d60cc8f01ccce57770a69"},
	},
}

func fromHex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestExamples checks that the specification's examples decrypt correctly and encrypt
// back to the same bytes.
func TestExamples(t *testing.T) {
	k := exampleKey()
	var o Opener
	for _, e := range examples {
		for c, text := range e.wire {
			t.Run(e.name+"/"+c.String(), func(t *testing.T) {
				wire := fromHex(t, text)
				id, sealed, err := SplitID(wire)
				if err != nil || string(id) != e.id {
					t.Fatalf("id %q, %v", id, err)
				}
				m, err := o.Open(k, sealed)
				if err != nil || string(m.Text) != e.message || m.Cipher != c || m.Counter != e.counter || !m.HasCounter {
					t.Errorf("got %+v, %v", m, err)
				}
				var s sealer
				s.fill(e.counter, e.random, []byte(e.message))
				if !bytes.Equal(s.text, o.text[:len(s.text)]) {
					t.Errorf("the text is %q, want %q", s.text, o.text[:len(s.text)])
				}
				if e.packed == "" {
					return
				}
				if got := k.encrypt(nil, c, fromHex(t, e.packed)); !bytes.Equal(got, sealed) {
					t.Errorf("sealed as %x", got)
				}
			})
		}
	}
}

func TestSeal(t *testing.T) {
	k := exampleKey()
	var o Opener
	for _, size := range []int{1, 7, 8, 9, 100, minCompressSize, 900, 20000, MaxMessage} {
		message := make([]byte, size)
		for i := range message {
			message[i] = byte(i*i>>3 + i)
		}
		for _, c := range []Cipher{AES, Blowfish} {
			n := Counter{Global: 4, Local: 17}
			toAgent, err := k.Seal([]byte("kept"), c, n, message)
			if err != nil || !bytes.HasPrefix(toAgent, []byte("kept")) || len(toAgent)-4 > MaxSize {
				t.Fatalf("%d bytes: %v", size, err)
			}
			toNode, err := k.SealAs(nil, "007", c, n, message)
			if err != nil || len(toNode) > MaxSize {
				t.Fatalf("%d bytes: %d on the wire, %v", size, len(toNode), err)
			}
			_, toNode, err = SplitID(toNode)
			if err != nil {
				t.Fatal(err)
			}
			for _, sealed := range [][]byte{toAgent[4:], toNode} {
				m, err := o.Open(k, sealed)
				if err != nil || !bytes.Equal(m.Text, message) || m.Counter != n || m.Cipher != c {
					t.Errorf("%d bytes, %v: %v", size, c, err)
				}
			}
		}
	}
	for _, size := range []int{0, MaxMessage + 1} {
		if _, err := k.Seal(nil, AES, Counter{}, make([]byte, size)); !errors.Is(err, ErrSize) {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
}

func TestSplitID(t *testing.T) {
	for _, tc := range []struct {
		wire, id, sealed string
		err              error
	}{
		{"!007!#AES:x", "007", "#AES:x", nil},
		{"!7!", "7", "", nil},
		{":x", "", ":x", nil},
		{"#AES:!1!", "", "#AES:!1!", nil},
		{"", "", "", nil},
		{"!001", "", "", ErrFormat},
		{"!!:x", "", "", ErrFormat},
		{"!a01!:x", "", "", ErrFormat},
		{"! 01!:x", "", "", ErrFormat},
	} {
		id, sealed, err := SplitID([]byte(tc.wire))
		if string(id) != tc.id || string(sealed) != tc.sealed || !errors.Is(err, tc.err) {
			t.Errorf("%q: got %q, %q, %v", tc.wire, id, sealed, err)
		}
	}
}

// sealPlain encrypts plain with Blowfish, without adding a header or compressing it.
func sealPlain(k *Key, plain string) []byte {
	b := append([]byte(blowfishMark), plain...)
	b = append(b, make([]byte, (8-len(plain)%8)%8)...)
	encryptBlowfish(k.blowfishBlock(), b[1:])
	return b
}

func withSum(body string) string {
	sum := hexMD5([]byte(body))
	return string(sum[:]) + body
}

func TestOpen_LegacyForm(t *testing.T) {
	k := exampleKey()
	var o Opener
	for _, tc := range []struct {
		name, plain, text string
		err               error
	}{
		{"whole", ":" + withSum("1200000000:0042:1:syslog:text"), "syslog:text", nil},
		{"wrong sum", ":" + strings.Repeat("0", 32) + "1200000000:0042:1:text", "", ErrChecksum},
		{"no colon", ":" + withSum("1200000000:0042:text"), "", ErrFormat},
		{"short", ":" + withSum("1200"), "", ErrFormat},
		{"no sum", ":", "", ErrChecksum},
		{"neither form", "x" + withSum("1200000000:0042:1:text"), "", ErrKey},
	} {
		m, err := o.Open(k, sealPlain(k, tc.plain))
		if !errors.Is(err, tc.err) || string(m.Text) != tc.text {
			t.Errorf("%s: got %q, %v", tc.name, m.Text, err)
		}
		if err == nil && (m.Counter != Counter{1200000000, 42} || !m.HasCounter) {
			t.Errorf("%s: counter %v", tc.name, m.Counter)
		}
	}
}

// TestOpen_Bounds checks that Open rejects oversized messages, and garbage of every
// length below 100 bytes.
func TestOpen_Bounds(t *testing.T) {
	k := exampleKey()
	var o Opener
	for _, tc := range []struct {
		size int
		err  error
	}{
		{MaxSize - sumSize, nil},
		{MaxSize - sumSize + 1, ErrCompression},
		{10 * MaxSize, ErrCompression},
	} {
		body := "00001" + "0000000000:0001:" + strings.Repeat("a", tc.size-headerSize)
		s := sealer{text: []byte(withSum(body))}
		if err := s.compress(); err != nil {
			t.Fatal(err)
		}
		m, err := o.Open(k, k.encrypt(nil, AES, s.packed))
		if !errors.Is(err, tc.err) || err == nil && len(m.Text) != tc.size-headerSize {
			t.Errorf("%d bytes: %d, %v", tc.size, len(m.Text), err)
		}
	}
	for size := range 100 {
		for _, mark := range []string{aesMark, blowfishMark, ""} {
			if m, err := o.Open(k, append([]byte(mark), make([]byte, size)...)); err == nil {
				t.Errorf("%d zeros after %q are %q", size, mark, m.Text)
			}
		}
	}
	if _, err := o.Open(k, append([]byte(aesMark), make([]byte, MaxSize+16)...)); !errors.Is(err, ErrFormat) {
		t.Error(err)
	}
}

func TestMessage_IsControl(t *testing.T) {
	if text, ok := (Message{Text: []byte("#!-agent ack ")}).IsControl(); !ok || string(text) != "agent ack " {
		t.Errorf("%q, %v", text, ok)
	}
	if _, ok := (Message{Text: []byte("1:x:y")}).IsControl(); ok {
		t.Error("an event is taken for a control message")
	}
}

func TestCounter(t *testing.T) {
	for _, tc := range []struct{ text, next string }{
		{"", "0:1:"}, {"0:17:", "0:18:"}, {"3:9996:", "3:9997:"}, {"3:9997:", "4:1:"}, {"4:11:7:", "4:12:"},
	} {
		c, ok := ParseCounter(tc.text)
		if got := c.Next(); !ok || got.String() != tc.next || !got.After(c) || c.After(got) || c.After(c) {
			t.Errorf("%q: got %v, %v", tc.text, got, ok)
		}
	}
	for _, text := range []string{"x", "1", "1:2", "a:1:", "1:a:", "-1:2:", "99999999999:1:"} {
		if c, ok := ParseCounter(text); ok {
			t.Errorf("%q is read as %v", text, c)
		}
	}
}

// TestOpen_Allocations checks that Open doesn't allocate once its buffers exist.
func TestOpen_Allocations(t *testing.T) {
	k := exampleKey()
	var o Opener
	_, sealed, err := SplitID(fromHex(t, examples[2].wire[AES]))
	if err != nil {
		t.Fatal(err)
	}
	if n := testing.AllocsPerRun(100, func() {
		if _, err := o.Open(k, sealed); err != nil {
			t.Fatal(err)
		}
	}); n > 0 {
		t.Errorf("Open allocates %v times", n)
	}
}

func BenchmarkOpen(b *testing.B) {
	k := exampleKey()
	for _, e := range examples {
		for c, text := range e.wire {
			_, sealed, err := SplitID(fromHex(b, text))
			if err != nil {
				b.Fatal(err)
			}
			b.Run(strings.ReplaceAll(e.name, " ", "-")+"/"+c.String(), func(b *testing.B) {
				var o Opener
				b.ReportAllocs()
				for b.Loop() {
					if _, err := o.Open(k, sealed); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

// texts are typical events from agents.
var texts = map[string]string{
	"log-line": "1:/var/log/auth.log:Oct  1 12:00:00 web-01 sshd[4711]: Failed password for invalid user admin from 198.51.100.7 port 51000 ssh2",
	"windows": `f:EventChannel:{"Message":"An account failed to log on.\r\n\r\nSubject:\r\n\tSecurity ID:\t\tS-1-0-0\r\n\tLogon ID:\t\t0x0",` +
		`"Event":"<Event xmlns='http://schemas.microsoft.com/win/2004/08/events/event'><System><Provider Name='Microsoft-Windows-Security-Auditing' ` +
		`Guid='{54849625-5478-4994-a5ba-3e3b0328c30d}'/><EventID>4625</EventID><Version>0</Version><Level>0</Level><Task>12544</Task><Opcode>0</Opcode>` +
		`<TimeCreated SystemTime='2026-01-02T03:04:05.123456700Z'/><EventRecordID>229977</EventRecordID><Execution ProcessID='516' ThreadID='3240'/>` +
		`<Channel>Security</Channel><Computer>srv-01.example.org</Computer></System><EventData><Data Name='SubjectUserSid'>S-1-0-0</Data>` +
		`<Data Name='TargetUserName'>ADMINISTRATOR</Data><Data Name='Status'>0xc000006d</Data><Data Name='IpAddress'>198.51.100.7</Data></EventData></Event>"}`,
}

// BenchmarkInflate compares inflater with a reused compress/zlib reader.
func BenchmarkInflate(b *testing.B) {
	for name, text := range texts {
		in := compressed(b, zlib.DefaultCompression, []byte(withSum("218450000000003:0017:"+text)))
		out := make([]byte, MaxSize+slack)
		b.Run(name+"/own", func(b *testing.B) {
			var f inflater
			for b.Loop() {
				if _, ok := f.inflate(out, in); !ok {
					b.Fatal("refused")
				}
			}
		})
		b.Run(name+"/standard", func(b *testing.B) {
			source := bytes.NewReader(in)
			r, err := zlib.NewReader(source)
			if err != nil {
				b.Fatal(err)
			}
			for b.Loop() {
				source.Reset(in)
				if err := r.(zlib.Resetter).Reset(source, nil); err != nil {
					b.Fatal(err)
				}
				if _, err := io.ReadFull(r, out); !errors.Is(err, io.ErrUnexpectedEOF) {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkSeal(b *testing.B) {
	k := exampleKey()
	for _, size := range []int{13, 900} {
		message := []byte(strings.Repeat("agent ack <conf> 12", size/19+1)[:size])
		for _, c := range []Cipher{AES, Blowfish} {
			b.Run(fmt.Sprintf("%d/%v", size, c), func(b *testing.B) {
				buffer := make([]byte, 0, 2048)
				b.ReportAllocs()
				for b.Loop() {
					if _, err := k.Seal(buffer, c, Counter{}, message); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

func TestCounter_IsEarly(t *testing.T) {
	for c, want := range map[Counter]bool{{Local: 1}: true, {Local: 3}: true, {Local: 4}: false, {Global: 2e9, Local: 1}: false} {
		if c.IsEarly() != want {
			t.Errorf("%v: want %v", c, want)
		}
	}
}
