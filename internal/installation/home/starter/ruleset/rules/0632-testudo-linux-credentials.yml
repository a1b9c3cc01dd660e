# Linux: taking passwords, keys and tokens.

title: The file with the password hashes was read
id: 9abe47a1-a976-4008-8d90-35bd710f00b4
name: linux_password_hashes_read
level: medium
tags: [attack.t1003.008]
logsource: {product: linux, category: process_creation}
detection:
  reader:
    Program: [cat, tac, head, tail, less, more, nl, strings, base64, xxd, od, hexdump, cp, dd, scp, rsync, tar, zip, grep, egrep, awk, gawk, mawk, cut, sort, python, perl]
    CommandLine|re: '(?<!--exclude)[ ="'']/etc/(?:g?shadow-?|security/opasswd)(?:[ "'']|$)'
  redirected:
    Redirection: </etc/shadow
  database:
    Program: getent
    CommandLine|re: '^\S+ shadow(?: root)?$'
  tells_no_hash:
    - {Program: [grep, egrep], CommandLine|re: '^\S+ -\w*[qc]'}
    - {Program: [awk, gawk, mawk], CommandLine|re: '\$2 ?==.*\{ ?print \$1\b[^$]*$'}
  agent: # its policy scans; auditd never reports the daemon itself, which forks at its start
    - {User: root, Group: wazuh, LogonId: 4294967295}
    - {User: root, Ancestry: /var/ossec/bin/wazuh-modulesd}
  backup: # Debian's daily copy
    {Program: cp, Ancestry: /etc/cron.daily/passwd}
  condition: (reader or redirected or database) and not (tells_no_hash or agent or backup)
advice:
  means: Somebody read the hashes from which the passwords of this host's accounts can be guessed.
  check: Ask whoever uses the account whether they read the file.
  do: If not, change the passwords of all accounts on this host, and wherever else they are used.
---
title: Private SSH keys were read or searched for
id: fdd537cb-1749-4698-a43d-f9d9a2dc9786
name: linux_private_keys_read
level: medium
tags: [attack.t1552.004]
logsource: {product: linux, category: process_creation}
detection:
  reader:
    Program: [cat, tac, head, tail, less, more, nl, strings, base64, xxd, od, hexdump, cp, dd, scp, rsync, tar, zip]
    CommandLine|re: '(?<!-i )(?<!\S)\S*(?:\.ssh/(?:id_[\w*]+|\*)|/ssh_host_\w+_key)(?: |$)'
  # Copying a key into its place ends with the key's name.
  installs:
    Program: [cp, scp, rsync]
    CommandLine|re: '\.ssh/id_\w+$'
  archive:
    Program: [tar, zip]
    CommandLine|re: '^\S+ (?:-?[a-z]*c|-r)(?!.*--exclude).*/\.ssh/?(?: |$)'
  search:
    Program: [find, locate]
    CommandLine|re: ' \*?id_(?:rsa|dsa|ecdsa|ed25519|\*)'
  content_search:
    Program: [grep, egrep, rg]
    CommandLine|contains: PRIVATE KEY
    CommandLine|re: ' /(?:home|root)?/?(?: |$)'
  condition: (reader and not installs) or archive or search or content_search
advice:
  means: Somebody took or looked for the keys with which this host's users log in to other hosts.
  check: Ask whoever uses the account whether they needed the keys.
  do: If not, replace the keys, and look at the logins on the hosts that accept them.
---
title: A file with stored passwords or tokens was read
id: 0bce0bfe-7f49-411a-98d4-f3c994295a04
name: linux_stored_credentials_read
level: medium
tags: [attack.t1552.001, attack.t1555, attack.t1558.005]
logsource: {product: linux, category: process_creation}
detection:
  reader:
    Program: [cat, tac, head, tail, less, more, nl, strings, base64, xxd, od, hexdump, cp, dd, scp, rsync, tar, zip, sqlite3]
    CommandLine|contains:
      - .aws/credentials
      - .azure/accessTokens
      - .azure/msal_token_cache
      - gcloud/credentials.db
      - application_default_credentials.json
      - .git-credentials
      - .vault-token
      - /.pgpass
      - /.netrc
      - /logins.json
      - /key4.db
      - /Login Data
      - /etc/krb5.keytab
      - /tmp/krb5cc_
      - /var/lib/sss/secrets
  others_configuration:
    Program: [cat, base64, tar, zip]
    CommandLine|re: '/(?:root|home/\*)/\.(?:kube/config|docker/config\.json)'
  installs:
    Program: [cp, scp, rsync]
    CommandLine|re: '(?:\.aws/credentials|\.pgpass|\.netrc|krb5\.keytab)$'
  condition: (reader and not installs) or others_configuration
advice:
  means: Somebody read a file whose passwords or tokens open a cloud account, a database or other hosts.
  check: Ask whoever uses the account whether they needed the file.
  do: If not, revoke what the file holds, and look at where it has been used since.
---
title: Files were searched for passwords
id: 17b63af0-4821-4a12-a538-e47495241157
name: linux_passwords_searched
level: medium
tags: [attack.t1552.001, attack.t1552.003]
logsource: {product: linux, category: process_creation}
detection:
  wide_search:
    Program: [grep, egrep, rg]
    CommandLine|re|i: '^(?=.* -[a-z]*r)(?=.*(?:passw(?:or)?d(?![a-z])|secret|api_?key|AKIA)).* /(?:home|root|etc|var/www|opt|srv)?/?(?: |$)'
  names:
    Program: find
    CommandLine|re: '^\S+ /(?:home|root)?/? .*name \S*(?:\.kdbx|credentials|password|\.bash_history|\.pgpass|wallet)'
  histories:
    Program: [cat, grep, egrep, strings, tar]
    CommandLine|re|i: '/home/\*/\.\w+_history|(?:pass|secret|token).*_history'
  environments:
    Program: [cat, grep, strings]
    CommandLine|re: '/proc/(?:\*|\[0-9\]\*)/environ|/proc/\d+/environ /proc/\d+/environ'
  condition: wide_search or names or histories or environments
advice:
  means: Somebody searched large parts of the host for passwords, as intruders do to get further.
  check: Ask whoever uses the account what they were looking for.
  do: If they didn't search, change the passwords that the search would have found.
---
title: The memory of a login program or of the whole host was read
id: 338696f8-5256-458a-8775-c871012e3f95
name: linux_memory_read
level: high
tags: [attack.t1003.007, attack.t1056]
logsource: {product: linux, category: process_creation}
detection:
  tracer:
    Program: [gdb, gcore, strace, ltrace]
    CommandLine|re: '(?:pidof|pgrep)[^)]* (?:sshd|ssh-agent|sssd|gnome-keyring|sudo)'
  raw:
    Program: [dd, cat, strings, grep]
    CommandLine|re: '[ =](?:/proc/(?:\d+|\$\S+)/mem|/proc/kcore|/dev/k?mem)(?: |$)'
  condition: tracer or raw
advice:
  means: Somebody read memory in which passwords and keys lie unprotected.
  check: Find out whether an administrator was debugging.
  do: If not, disconnect the host, and change the passwords of all who have logged in to it.
---
title: The memory of a process was saved to a file
id: d68cf8e2-255b-45f6-a547-13fd254634a0
name: linux_process_dumped
level: medium
tags: [attack.t1003.007]
logsource: {product: linux, category: process_creation}
detection:
  dump:
    - Program: [gcore, procdump]
    - {Program: gdb, CommandLine|contains: [dump memory, dump binary memory, generate-core-file, ' gcore']}
  # What sshd or a shell reads includes the passwords that people type.
  recorded_input:
    Program: strace
    CommandLine|re|all: [' -\w*p ?\d', ' -e ?(?:trace=)?(?:read|write|read,write|write,read)(?: |$)', ' -o ?/(?:tmp|var/tmp|dev/shm)/\.']
  condition: dump or recorded_input
advice:
  means: Somebody copied the memory or the input of a running program, which may hold passwords and keys.
  check: Find out which program it was, and whether an administrator was debugging it.
  do: If not, delete the dump, and change the secrets that the program uses.
---
title: The host's cloud credentials were fetched by hand
id: 47a6a4c6-1716-4cde-9fe2-fc36b0e80e5a
name: linux_cloud_credentials_fetched
level: medium
tags: [attack.t1552.005]
logsource: {product: linux, category: process_creation}
detection:
  request:
    Program: [curl, wget]
    CommandLine|contains: [/iam/security-credentials, /service-accounts/default/token, /metadata/identity/oauth2/token]
  condition: request
advice:
  means: Somebody fetched the token with which this host acts in your cloud account.
  check: Find out whether one of your scripts does that, and look in the cloud's log for its use from other addresses.
  do: If none does, revoke the sessions of the host's role, and find out how the account was taken.
---
title: Network traffic or keystrokes were captured for passwords
id: c44cf170-80c1-438e-9fdc-ee025554be34
name: linux_passwords_sniffed
level: medium
tags: [attack.t1040, attack.t1056.001]
logsource: {product: linux, category: process_creation}
detection:
  tool:
    Program: [dsniff, ettercap, bettercap, arpspoof, logkeys]
  login_ports:
    Program: [tcpdump, tshark, ngrep]
    CommandLine|re: 'port (?:21|23|110|143|ftp|telnet|pop3|imap)\b| -w ?(?:/dev/shm/|(?:/var)?/tmp/\.)'
  condition: tool or login_ports
advice:
  means: Somebody recorded traffic or keys in a way that reveals other people's passwords.
  check: Find out whether an administrator was looking for a fault.
  do: If not, end the process, and change the passwords that were used in that time.
