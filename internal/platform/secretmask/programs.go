package secretmask

import (
	"slices"
	"strings"
)

// program describes the options of some programs whose names don't reveal that they take a secret.
type program struct {
	names    string // separated by blanks, in lower case
	separate string // options whose value is the next argument, as in "-p secret"
	attached string // options whose value follows at once, as in "-psecret"

	ignoresCase bool   // the options are in lower case, and match in any case
	afterUser   string // if set, the value is a user name, this separator and the secret
	endsAt      string // the programs that it runs, whose options aren't its own
}

var programs = []program{
	{names: "mysql mysqldump mysqladmin mysqlimport mysqlcheck mysqlshow mysqlpump mysqlbinlog mysqlsh mariadb mariadb-dump mariadb-admin " +
		"mariadb-import mariadb-check mariabackup xtrabackup 7z 7za 7zr rar unrar winrar", attached: "-p -hp"},
	{names: "sshpass", separate: "-p", attached: "-p", endsAt: "ssh scp sftp rsync"},
	{names: "curl", separate: "-u -U --user --proxy-user -su -sku -ksu -ku -sSu", attached: "-u -U --user= --proxy-user=", afterUser: ":"},
	{names: "smbclient rpcclient smbget smbcacls net", separate: "-U --user", attached: "-U --user=", afterUser: "%"},
	{names: "lftp", separate: "-u", afterUser: ","},
	{names: "mongo mongosh mongodump mongorestore mongoexport mongoimport cqlsh useradd usermod groupadd crackmapexec netexec nxc " +
		"evil-winrm login", separate: "-p"}, // "login" is a subcommand of docker, podman, helm, oc and az
	{names: "redis-cli valkey-cli", separate: "-a"},
	{names: "ldapsearch ldapadd ldapmodify ldapdelete ldapwhoami", separate: "-w", attached: "-w"},
	{names: "ldappasswd", separate: "-w -a -s"},
	{names: "sqlcmd osql bcp ipmitool mosquitto_pub mosquitto_sub zip unzip agent-auth", separate: "-P", attached: "-P"},
	{names: "openssl", separate: "-k -K"},
	{names: "ssh-keygen", separate: "-N -P"},
	{names: "snmpwalk snmpget snmpset snmpbulkwalk", separate: "-c -A -X"},
	{names: "plink pscp psftp putty", separate: "-pw"},
	{names: "psexec psexec64 paexec", separate: "-p /p", ignoresCase: true},
	{names: "schtasks taskkill tasklist systeminfo", separate: "/p /rp -p -rp", attached: "/p: /rp:", ignoresCase: true},
	{names: "xfreerdp winrs", attached: "/p: -p: /pth:", ignoresCase: true},
	{names: "certutil", separate: "-p", ignoresCase: true},
	{names: "dsadd dsmod", separate: "-pwd -p", ignoresCase: true},
	{names: "netdom", attached: "/pd: /po: /passwordd: /passwordo:", ignoresCase: true},
	{names: "mimikatz rubeus sekurlsa::pth kerberos::golden", attached: "/ntlm: /rc4: /aes128: /aes256: /krbtgt:", ignoresCase: true},
}

// programsByName indexes the table "programs".
var programsByName = func() map[string]*program {
	byName := map[string]*program{}
	for i := range programs {
		for name := range strings.FieldsSeq(programs[i].names) {
			byName[name] = &programs[i]
		}
	}
	return byName
}()

// findPredicates are options of find, which follow a directory such as /var/lib/mysql.
var findPredicates = []string{"-print", "-print0", "-printf", "-perm", "-path", "-prune"}

// findOptions returns the secrets in the options of known programs. A command may start anywhere in a
// line, and its options end with the line, or at a separator outside quotes.
func findOptions(text string) (spans []span) {
	var running []*program // named in the present command
	var quotes [2]int      // the double and the single quotes since the first of them
	for at := 0; at < len(text); {
		if isSpace(text[at]) {
			isContinued := strings.HasSuffix(strings.TrimSuffix(text[:at], "\r"), `\`)
			if text[at] == '\n' && !isContinued {
				running = nil
			}
			at++
			continue
		}
		end := wordEnd(text, at)
		word := text[at:end]
		for _, p := range running {
			if s := p.secretOf(text, at, end); s.end > s.start {
				spans = append(spans, s)
				end = max(end, s.end)
			}
		}
		quotes[0] += strings.Count(text[at:end], `"`)
		quotes[1] += strings.Count(text[at:end], `'`)
		isSeparator := word == "|" || word == "&&" || word == "||" || text[end-1] == ';'
		if isSeparator && quotes[0]%2 == 0 && quotes[1]%2 == 0 {
			running = nil
		}
		name := programName(word)
		running = slices.DeleteFunc(running, func(p *program) bool { return hasWord(p.endsAt, name) })
		if p := programsByName[name]; p != nil && !slices.Contains(running, p) {
			if len(running) == 0 {
				quotes = [2]int{}
			}
			running = append(running, p)
		}
		at = end
	}
	return spans
}

func wordEnd(text string, at int) int {
	for at < len(text) && !isSpace(text[at]) {
		at++
	}
	return at
}

// programName returns the name of the program that a word may be, such as "mysql" for COMMAND=/usr/bin/mysql.
func programName(word string) string {
	word = strings.TrimRight(word, `\"'`)
	word = word[strings.LastIndexAny(word, "/\\=(\"'`;|&")+1:]
	return strings.TrimSuffix(strings.ToLower(word), ".exe")
}

func hasWord(list, word string) bool {
	for listed := range strings.FieldsSeq(list) {
		if listed == word {
			return true
		}
	}
	return false
}

// secretOf returns the secret that the word from start to end introduces, or an empty span.
func (p *program) secretOf(text string, start, end int) span {
	if text[start] == '"' || text[start] == '\'' {
		start++
	}
	at, ok := p.valueStart(text, start, end)
	if !ok {
		return span{}
	}
	s := valueAt(text, at)
	value := text[s.start:s.end]
	if isHarmless(value) {
		return span{}
	}
	if p.afterUser == "" {
		return s
	}
	user, secret, _ := strings.Cut(value, p.afterUser)
	s.start += len(user) + len(p.afterUser)
	if quote := openingQuote.FindString(user); quote != "" {
		secret = strings.TrimSuffix(secret, quote)
	} else if openingQuote.MatchString(secret) {
		return valueAt(text, s.start)
	}
	return span{s.start, s.start + len(secret)}
}

// valueStart returns the offset of the value, if the word from start to end is one of p's options.
func (p *program) valueStart(text string, start, end int) (at int, ok bool) {
	word := text[start:end]
	isOption := func(text, option string) bool {
		return text == option || p.ignoresCase && strings.EqualFold(text, option)
	}
	for option := range strings.FieldsSeq(p.separate) {
		if isOption(strings.TrimRight(word, `"'`), option) && !strings.HasSuffix(word, `""`) {
			return len(text) - len(strings.TrimLeft(text[end:], " \t")), true
		}
	}
	for option := range strings.FieldsSeq(p.attached) {
		if len(word) > len(option) && isOption(word[:len(option)], option) && !slices.Contains(findPredicates, word) {
			return start + len(option), true
		}
	}
	return 0, false
}
