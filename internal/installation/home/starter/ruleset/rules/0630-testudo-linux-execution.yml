# Linux: fetching and running code, and commands of servers' accounts.
# The fields Program, Redirection and PipedFrom are described in docs/reference/sigma.md.

title: A download was run without being saved
id: 43dbf744-d6eb-4ca9-9c61-8495961c57d7
name: linux_download_run
level: medium
tags: [attack.t1059.004, attack.t1105]
yields_to: 98063
logsource: {product: linux, category: process_creation}
detection:
  interpreter:
    Program: [sh, bash, dash, ash, ksh, zsh, python, perl, php, ruby]
    PipedFrom: [curl, wget]
  without_script:
    CommandLine|re: '^\S+(?: -[eivx]*)*(?: -s| -s .*| - .*| /dev/stdin.*)?$'
  substitution:
    Program: [sh, bash, dash, ash, ksh, zsh, eval, source, .]
    CommandLine|re: '^\S+(?: -\w+)* "?(?:\$\(|<\(|`) ?(?:curl|wget) '
  one_liner:
    Program: [python, php, perl, ruby]
    CommandLine|re: '\b(?:exec|eval) ?\(.*(?:urlopen|requests\.get|file_get_contents\(.http)'
  condition: (interpreter and without_script) or substitution or one_liner
advice:
  means: Code from the network ran at once and left no file, which is how much malware is installed.
  check: Find out whether an administrator ran the installer of a product from that address.
  do: If not, disconnect the host, and look for new cron jobs, services and SSH keys.
---
title: A file was downloaded from a bare address or into a hiding place
id: 4438b963-eac6-4007-b208-36848fad2c79
name: linux_suspicious_download
level: medium
tags: [attack.t1105]
logsource: {product: linux, category: process_creation}
detection:
  downloader:
    Program: [curl, wget, tftp, ftpget]
  hiding_place:
    CommandLine|re: '(?: -\w*[oOP] ?| --output[\w-]*[ =])(?:/dev/shm|(?:/var)?/tmp/\.\w)'
  unencrypted_program:
    CommandLine|contains: http://
    CommandLine|re: '(?: -\w*[oO] ?| --output[\w-]*[ =])(?:/var)?/tmp/[\w-]+(?:\.(?:sh|elf|bin|py|pl|so|ko))?(?: |$)'
  bare_address:
    CommandLine|re: '(?:://| )\d+\.\d+\.\d+\.\d+(?::\d+)?/\S'
  saves:
    - CommandLine|re: '^\S*curl .*(?<= )(?:-\w*O|(?:-\w*o|--output) (?!/dev/null))'
    - CommandLine|re: '^\S*wget (?!.*(?:O ?-|/dev/null|--spider))'
    - CommandLine|re: '\.(?:sh|elf|py|pl)(?: |$)'
  own_network:
    CommandLine|re: '://(?:localhost|(?:10|127|192\.168|169\.254|168\.63|172\.(?:1[6-9]|2\d|3[01]))\.[\d.]+)[:/]'
  piped_to_shell: # linux_download_run reports it
    ParentCommandLine|re: '\| ?(?:sudo )?(?:/\S+/)?(?:ba|da)?sh\b'
  condition: downloader and (hiding_place or (unencrypted_program or bare_address and saves) and not own_network) and not piped_to_shell
advice:
  means: Somebody fetched a file in the way in which intruders bring their tools onto a host.
  check: Look at the address and the file in the command, and ask whoever uses the account.
  do: If nobody knows it, keep a copy of the file, end its processes, and block the address.
---
title: Encoded text was decoded and run as code
id: b6463c58-c44d-4e1c-be40-4c033bc82b83
name: linux_decoded_code_run
level: high
tags: [attack.t1140, attack.t1027, attack.t1059]
logsource: {product: linux, category: process_creation}
detection:
  interpreter:
    Program: [sh, bash, dash, ash, ksh, zsh, python, perl, php]
    PipedFrom: [base64, base32, xxd, rev, openssl, uudecode]
  without_script:
    CommandLine|re: '^\S+(?: -[eisvx]*)*$'
  substitution:
    Program: [sh, bash, dash, ash, ksh, zsh, eval]
    CommandLine|re: '^\S+(?: -\w+)* "?(?:\$\(|<\(|`)[^)]*base64 (?:-d|--decode)'
  one_liner:
    Program: [python, php, perl, ruby]
    CommandLine|re: '\b(?:exec|eval|system) ?\([^;]*(?:b64decode|base64_decode|decode_base64|decode64|fromhex)'
  condition: (interpreter and without_script) or substitution or one_liner
advice:
  means: A command hid its real content by encoding it, as intruders do to get past filters.
  check: Decode the text without running it, and see whether one of your own tools wrote it.
  do: If not, disconnect the host, and undo what the decoded commands did.
---
title: A program ran from memory or from a hidden temporary file
id: ab3b9869-d60f-4c70-93ee-0f6928f68929
name: linux_hidden_program_run
level: medium
tags: [attack.t1564.001, attack.t1620]
logsource: {product: linux, category: process_creation}
detection:
  image:
    Image|startswith: [/dev/shm/, /run/shm/, /dev/mqueue/, /run/lock/, '/memfd:', /tmp/., /var/tmp/.]
  made_executable:
    Program: chmod
    CommandLine|re: ' (?:[ua]?\+x|0?7[0-7][57]) (?:/dev/shm/|(?:/var)?/tmp/\.)[^/ ]+$'
  known:
    Image|startswith: ['/memfd:runc_cloned', '/memfd:crun_cloned', '/memfd:liblxc', '/memfd:lxc', /tmp/.mount_, /tmp/.ansible, /tmp/.venv/, /tmp/.tmp]
  condition: (image or made_executable) and not known
advice:
  means: A program was put where no software is installed and where people rarely look.
  check: Look at the file, if it is still there, and at the account that used it.
  do: If nobody knows it, keep a copy, end its processes, and find out how the account was taken.
---
title: A program ran directly from a temporary directory
id: 7a626dd5-f773-42e9-86f4-2fbc6d61b355
name: linux_temporary_program_run
level: medium
tags: [attack.t1059, attack.t1105]
logsource: {product: linux, category: process_creation}
detection:
  image:
    Image|startswith: [/tmp/, /var/tmp/]
    # Installers and builds have a directory of their own, or a name with a dot.
    Image|re: '^(?:/var)?/tmp/[\w-]+(?:\.elf)?$'
  generated:
    Image|re: '/(?:tmp\w{6,8}|install\w*|setup\w*|conftest|rustup-init)$'
  just_downloaded:
    Image|startswith: [/tmp/, /var/tmp/]
    ParentCommandLine|re: '(?:curl|wget) .*(?:http://|chmod )'
  hidden: # linux_hidden_program_run reports it
    Image|contains: /tmp/.
  condition: (image and not generated) or (just_downloaded and not hidden)
advice:
  means: A program ran from a directory that every account can write to, where intruders put their tools.
  check: Look at the file, and ask whoever uses the account.
  do: If nobody knows it, keep a copy, end its processes, and find out how the file got there.
---
title: A one-line script opened a terminal with a shell
id: f37065ae-9115-40ae-82c3-bd0fd853fc8a
name: linux_terminal_spawned
level: high
tags: [attack.t1059.006, attack.t1059.004]
logsource: {product: linux, category: process_creation}
detection:
  python:
    Program: python
    CommandLine|contains|all: [pty, '.spawn(']
  script:
    Program: script
    CommandLine|contains: /dev/null
    CommandLine|re: ' -\w*c (?:/\S+/)?(?:ba|da|z)?sh(?: -i)?(?: /dev/null)?$'
  connects: # linux_script_reverse_shell reports it
    CommandLine|contains: socket
  condition: (python or script) and not connects
advice:
  means: Somebody turned a bare connection into a full terminal, a usual first step after a break-in.
  check: Find out which program started it, and which network connections the account has open.
  do: Disconnect the host, end the account's processes, and update the service through which they came.
---
title: The account of a web server or database looked around the host
id: f1f49d95-0cb7-4d1c-bcfb-5dfdbfe015c5
name: linux_service_account_explores
level: medium
tags: [attack.t1505.003, attack.t1033, attack.t1082]
logsource: {product: linux, category: process_creation}
detection:
  service:
    - User: [www-data, apache, httpd, nginx, wwwrun, http, postgres, mysql, redis, mongodb, '33', '48', '26', '27']
    - User|startswith: tomcat
  looks_around:
    - Program: [whoami, w, who, last, lastlog, ifconfig, arp]
    - {Program: id, CommandLine|re: '^\S+$'}
    - {Program: uname, CommandLine|endswith: ' -a'}
    - {Program: [cat, head, tail, less, more, getent], CommandLine|endswith: [passwd, /etc/group, /etc/issue, /etc/crontab, /wp-config.php, .env]}
    - {Program: ps, CommandLine|endswith: [' aux', ' auxf', ' -ef']}
    - {Program: ip, CommandLine|endswith: [' a', ' addr', ' neigh']}
    - {Program: [netstat, ss], CommandLine|re: ' -\w*p'}
    - {Program: ls, CommandLine|re: ' /(?:home|root)?/?$'}
    - {Program: sudo, CommandLine|endswith: ' -l'}
  administrator:
    - ParentImage|endswith: /sudo
    - {LogonId|gte: 1000, LogonId|lt: 4294967295}
  condition: service and looks_around and not administrator
advice:
  means: A server's account asked who and where it is, as intruders do once they can run commands through the server.
  check: Look in the server's log for the requests of that second, and for new files in its directories.
  do: If no application explains it, take the service offline, remove the planted files, and update it.
---
title: The account of a web server or database opened a shell or fetched a file
id: 108c83be-95e8-45da-9fbe-f2dc76c1b900
name: linux_service_account_shell
level: high
tags: [attack.t1505.003, attack.t1190]
logsource: {product: linux, category: process_creation}
detection:
  service:
    - User: [www-data, apache, httpd, nginx, wwwrun, http, postgres, mysql, redis, mongodb, '33', '48', '26', '27']
    - User|startswith: tomcat
  tool:
    - {Program: [sh, bash, dash, ash, ksh, zsh], CommandLine|re: '^\S+ -l?il?$'}
    - {Program: [nc, ncat, netcat, socat], CommandLine|re: '^(?!.* -\w*[zUec]\b).* \d+$'}
    - {Program: [curl, wget], CommandLine|re: ' (?:-\w*[oOP] ?)(?:/var)?/tmp\b'}
    - {Program: chmod, CommandLine|re: ' (?:[ua]?\+x|777) (?:/var)?/tmp/'}
  administrator:
    - ParentImage|endswith: /sudo
    - {LogonId|gte: 1000, LogonId|lt: 4294967295}
  root_shell:
    Program: [sh, bash, dash, ash, ksh, zsh, su]
    ParentImage|endswith: /sudo
    ParentUser: [www-data, apache, nginx, wwwrun, tomcat]
    CommandLine|re: '^\S+(?: -[il]?)?$'
  condition: (service and tool and not administrator) or root_shell
advice:
  means: A server's account did what only a person at a keyboard needs, so somebody probably controls the server.
  check: Look in the server's log for the requests of that second, and for new files in its directories.
  do: Take the service offline, remove the planted files, update it, and change the passwords that it knows.
---
title: A tool for breaking into systems ran
id: 98d08611-866b-42df-86f3-fcd2fcfdd0ee
name: linux_intruder_tool_run
level: high
tags: [attack.t1588.002, attack.t1110.002, attack.t1068]
logsource: {product: linux, category: process_creation}
detection:
  tool:
    - Program: [john, unshadow, hashcat, hydra, medusa, patator, sqlmap, msfconsole, msfvenom, crackmapexec, netexec, nxc, evil-winrm, kerbrute, fscan, 3snake, lse.sh, responder.py]
    - Program|startswith: [linpeas, linenum, linux-exploit-suggester, linuxprivchecker, unix-privesc-check, pspy, mimipenguin, lazagne, secretsdump, impacket-, pwnkit, dirtycow, dirtypipe, deepce]
  condition: tool
advice:
  means: A program ran that cracks passwords or searches for ways to take over hosts.
  check: Find out whether somebody has ordered a security test of this host.
  do: If not, disconnect the host, and change the passwords and keys that it holds.
