package secretmask

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"
)

// withSecrets lists texts whose secrets are marked with « and ». Each secret contains "sesame".
var withSecrets = []string{
	`mysqldump --password=«sesame» shop`, `mysqldump --password «sesame» shop`, `tool --db-password=«"open sesame"» -v`,
	`tool --password=«a&b<"sesame» next`, `tool --token «-9sesame»`, `tool --password=«'cut sesame»`, `tool --password=«'a'"'"'sesame» x`,
	`sudo: ann : TTY=pts/0 ; PWD=/root ; USER=root ; COMMAND=/usr/bin/mysql -u root -p«sesame» shop`,
	`mysql -e "select 1 ; select 2" -p«'open sesame'»`, "mysql -u ann \\\n -p«sesame»", `"C:\Program Files\MySQL\mysql.exe" -p«sesame»`,
	`wmic /node:srv2 /user:corp\ann /password:«sesame» process`, `wmic /PASSWORD:«"open sesame"» process`, `cmdkey /add:a /pass:«sesame»`,
	`net user ann «sesame» /add`, `C:\Windows\system32\net1  user /add "ann b" «"open sesame"»`, `"net.exe" user ann «sesame»`,
	`net use Z: \\srv\c$ «sesame» /user:ann`, `net use \\srv\ipc$ /user:corp\ann «sesame»`,
	`sshpass -p «sesame» ssh -p 22 db`, `sshpass -p«sesame» scp a b`, `curl -s -u ann:«sesame» https://example.com`,
	`curl --user "ann:«open sesame»" x`, `curl -uann:«sesame» x`, `curl -u ann:«'open sesame'» x`, `smbclient -U ann%«sesame» //a/b`,
	`git clone https://ann:«se@sesame»@example.com/a`, `psql postgres://ann:«sesame»@db/shop`, `GET /a?x=1&api_key=«sesame»&y=2 HTTP/1.1`,
	`curl -H "Authorization: Bearer «sesame»" x`, `curl -H 'Authorization: «sesame»' x`, `Proxy-Authorization: Basic «sesame==»`,
	`curl -H "X-Api-Key: «sesame»" x`, `curl -H "PRIVATE-TOKEN: «sesame»" x`, `curl -H "Cookie: «id=sesame; b=2»" x`,
	`PGPASSWORD=«sesame» psql`, `export MYSQL_PWD=«sesame»; id`, `sh -c 'AWS_SECRET_ACCESS_KEY=«sesame»'`, `DB_PASS=«sesame»`,
	`Server=db;Password=«sesame»;Database=shop`, `Uid=ann;Pwd=«sesame»;`, `$password = «"open sesame"»`, "> db_password: «sesame»\n> port: 1",
	`$p = ConvertTo-SecureString «'open sesame'» -AsPlainText -Force`, `ConvertTo-SecureString -AsPlainText -Force -String «"sesame"»`,
	`«"sesame"» | ConvertTo-SecureString -AsPlainText`, `New-Thing -Password «sesame»`, `sc create a obj= ann password= «sesame»`,
	`echo «'ann:sesame'» | chpasswd`, `echo «sesame» | sudo -S id`, `htpasswd -bc file ann «sesame»`, `docker login -u ann -p «sesame» r`,
	`redis-cli -a «sesame» ping`, `ldapsearch -D cn=a -w «sesame»`, `sqlcmd -U sa -P «sesame»`, `7z a -p«sesame» a.7z`,
	`PsExec64.exe \\srv -u ann -P «sesame» cmd`, `schtasks /create /RU ann /RP «sesame»`, `sqlplus ann/«sesame»@db`,
	`openssl rsa -passin pass:«sesame»`, `CREATE USER a IDENTIFIED BY «'sesame'»;`, `psexec.py corp/ann:«sesame»@10.0.0.1`,
	`aws configure set aws_secret_access_key «sesame»`, `https://hooks.slack.com/«services/sesame»`,
	`use gh` + `p_«A1sesame0123456789012345»`, `use xox` + `b-«1-2-sesame0123»`, `use ey` + `J«sesame01234.sesame01234.x»`,
	"-----BEGIN RSA PRIVATE" + " KEY-----\n«sesame\nsesame»\n-----END RSA", `> ann:$6$«salt$sesame01234567890123456789»:19000:`,
	`curl -d '{"user":"ann","password":"«open \"sesame»"}' -u a:«sesame»`, `curl -d "{\"password\":«\"open sesame\"»}"`,
	`{"args":["sshpass","-p","«open sesame»","ssh"],"log":"a\nmysql -p«sesame»\tb"}`, `app: {"cut":"tool --password=«sesame»`,
	`{"win":{"commandLine":"wmic /password:«\\\"open sesame\\\"» x"}}`, `{"execve":{"a0":"mysql","a1":"--password","a2":"«sesame»"}}`,
	`type=EXECVE msg=audit(1.1:2): argc=4 a0="sshpass" a1="-p" a2="«sesame»" a3="ssh"`,
	"audit.execve.a0: mysql\naudit.execve.a1: -p«sesame»\n",
}

var unmark = strings.NewReplacer("«", "", "»", "").Replace

// masked replaces the marked secrets.
func masked(marked string) string {
	for {
		before, rest, isMarked := strings.Cut(marked, "«")
		if !isMarked {
			return marked
		}
		_, after, _ := strings.Cut(rest, "»")
		marked = before + Mask + after
	}
}

func TestText_MasksKnownForms(t *testing.T) {
	for _, marked := range withSecrets {
		text := unmark(marked)
		got := Text(text)
		// Where two forms overlap, the mask may also cover a part of the context.
		if want := masked(marked); got != want && !strings.Contains(marked, "pass:«") || strings.Contains(got, "sesame") {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		if !HasMask(got) || HasMask(text) {
			t.Errorf("the mask in %s isn't recognised", got)
		}
		record, _ := json.Marshal(map[string]string{"full_log": text})
		if got := Text(string(record)); strings.Contains(got, "sesame") || !json.Valid([]byte(got)) {
			t.Errorf("got %s", got)
		}
	}
}

var ordinary = []string{
	`sshd[9]: Failed password for root from 203.0.113.7 port 22 ssh2`, `Accepted password for ann`, `passwd[7]: password changed for ann`,
	`pam_unix(passwd:chauthtok): password changed for ann`, `Access denied for user 'a'@'b' (using password: YES)`,
	`ann : 3 incorrect password attempts ; TTY=pts/0 ; PWD=/home/ann ; USER=mysql ; COMMAND=/bin/cp -pr a b`, `ann ALL=(ALL) NOPASSWD: ALL`,
	`mysql -u root -p shop`, `pg_dump --no-password shop`, `docker login --password-stdin r`, `tool --password --verbose`, `ssh -p 22 db`,
	`find /var/lib/mysql -perm 777 -print`, `useradd eve; mkdir -p /home/eve/.ssh`, `grep -r "password=" /etc`, `cat /etc/passwd /etc/shadow`,
	`net user ann /add`, `net user ann * /domain`, `net use Z: \\srv\share /persistent:yes`, `net localgroup administrators ann /add`,
	`curl -u ann https://example.com:8443/a@b`, `Failed to set password: permission denied`, `invalid token: expired`, `bypass=1 spf=pass`,
	`sk-ecdsa-sha2-nistp256@openssh.com`, `sha256 ` + strings.Repeat("AB12", 16), `Authorization: failed for ann`, `[core:notice] [pid 1] a`,
	`{"data":{"pwd":"/root","elevatedToken":"%%1842","passwordLastSet":"today","key":"testudo-process"}}`,
	`type=SYSCALL msg=audit(1.1:2): a0=55D0 a1=1 key="x" type=EXECVE msg=audit(1.1:2): argc=3 a0="ssh" a1="-p" a2="22"`,
}

func TestText_KeepsOrdinaryLogs(t *testing.T) {
	for _, text := range ordinary {
		if got := Text(text); got != text || NewMasker(text) != nil {
			t.Errorf("%s\nbecomes %s", text, got)
		}
	}
}

func TestText_DecodesAuditdAndPowerShell(t *testing.T) {
	x := func(text string) string { return fmt.Sprintf("%X", text) }
	const execve = `type=EXECVE msg=audit(1.1:2): argc=3 `
	padding := strings.Repeat("a", maxProctitle-len("git\x00\x00https://ann:ses"))
	script := base64.StdEncoding.EncodeToString([]byte(strings.Join(strings.Split("net user ann sesame", ""), "\x00") + "\x00"))
	for _, marked := range []string{
		execve + `a0="mysql" a1=` + x("--password=") + "«" + x("open sesame") + `» a2="shop"`,
		execve + `a0="sshpass" a1="-p" a2=«` + x(` open "sesame"; x`) + `» a3="ssh"`,
		execve + `a0="sh" a1="-c" a2=` + x("PGPASSWORD=") + "«" + x("sesame") + "»" + x(" psql -h db"),
		execve + `a0="curl" a1="-H" a2=` + x("Authorization: Bearer ") + "«" + x("sesame") + "»",
		execve + `a0="sh" a1="-c" a2_len=9 a2[0]=` + x("tool --pass") + ` type=EXECVE msg=audit(1.1:2): a2[1]=` + x("word ") + "«" + x("sesame") + "»",
		`type=PROCTITLE msg=audit(1.1:2): proctitle=` + x("mysql\x00-p") + "«" + x("open sesame") + "»" + x("\x00shop"),
		`proctitle=` + x("git\x00"+padding+"\x00https://ann:") + "«" + x("ses") + "»",
		`type=USER_CMD msg='cwd="/" cmd=` + x("mysqldump --password ") + "«" + x("sesame") + "» res=success'",
		`{"execve":{"a0":"sshpass","a1":"-p","a2":"«` + x("open sesame") + `»"}}`, `{"execve":{"a0":"sshpass","a1":"-p","a2":"«2020»"}}`,
		`powershell.exe -NoP -enc «` + strings.TrimRight(script, "=") + "»",
	} {
		if got, want := Text(unmark(marked)), masked(marked); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestMasker_FindsRepeatedSecrets(t *testing.T) {
	m := NewMasker(`{"full_log":"argc=3 a0=\"mysql\" a1=\"-proot\" a2=` + fmt.Sprintf("%X", "--token=open sesame") + `"}`)
	const part = `{"title":"root ran open sesame","line":"mysql --token=open sesame shop","other":"reopen sesames"}`
	const want = `{"title":"root ran ***","line":"mysql --token=*** shop","other":"reopen sesames"}`
	if got := m.Text(part); got != want {
		t.Errorf("got %s", got)
	}
}

// An agent chooses the text, so no text may take quadratic time.
func TestText_IsFastOnRepetitiveText(t *testing.T) {
	for _, piece := range []string{"password=", "mysql -p", `curl -u "`, "[", `["`, `{"a":`, " argc=1 a1=41", "net user ", `sshpass -p \`, "sc password= "} {
		began := time.Now()
		Text(strings.Repeat(piece, (128<<10)/len(piece)))
		if took := time.Since(began); took > 20*time.Second {
			t.Errorf("%q takes %v", piece, took)
		}
	}
}

func FuzzText(f *testing.F) {
	for _, text := range append(ordinary, withSecrets...) {
		f.Add(unmark(text))
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := Text(text); got != text && !strings.Contains(got, Mask) {
			t.Errorf("changed without a mask: %q", got)
		}
		record, _ := json.Marshal(map[string]any{"a": text, "b": strings.Fields(text), "c": "tool --password=sesame"})
		for _, got := range []string{Text(string(record)), NewMasker(string(record)).Text(string(record))} {
			if !json.Valid([]byte(got)) || strings.HasSuffix(got, `sesame"}`) {
				t.Errorf("got %s", got)
			}
		}
		if trimmed := strings.TrimSpace(text); json.Valid([]byte(text)) && trimmed[0] == '{' && !json.Valid([]byte(Text(text))) {
			t.Errorf("not JSON: %s", Text(text))
		}
	})
}

func BenchmarkNewMasker(b *testing.B) {
	const record = `{"timestamp":"2026-05-14T08:02:11.000+0000","rule":{"level":5,"description":"sshd: authentication failed.","id":"5760",` +
		`"groups":["syslog","sshd","authentication_failed"]},"agent":{"id":"007","name":"web-01"},` +
		`"full_log":"May 14 08:02:11 web-01 sshd[9]: Failed password for root from 203.0.113.7 port 22 ssh2",` +
		`"data":{"srcip":"203.0.113.7","dstuser":"root"},"location":"/var/log/auth.log"}`
	for b.Loop() {
		NewMasker(record)
	}
}
