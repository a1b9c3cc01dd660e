# Linux: pipelines that somebody types. auditd reports each of their programs by itself, and never
# the pipe, so two correlations join the programs that one shell starts at the same moment.

title: A shell reads its commands from its input
id: 58afe931-9dde-4112-a7f3-424434f3cac3
name: linux_piped_shell
level: informational
logsource: {product: linux, category: process_creation}
detection:
  shell:
    Program: [sh, bash, dash, ash, ksh, zsh, sudo]
    CommandLine|re: '^(?:\S*sudo (?:-E )?)?(?:/\S+/)?(?:ba|da|a|k|z)?sh(?: -[eix]*)*(?: -s.*)?$'
    ParentProcessId|exists: true
  condition: shell
---
title: A download goes to the output
id: 41ff24a3-18df-4c8b-ac9a-d844aa5513e0
name: linux_piped_download
level: informational
logsource: {product: linux, category: process_creation}
detection:
  curl:
    Program: curl
    CommandLine|re: '^(?!.* (?:-\w*[oOI]|--output|--remote-name|--head)\b)'
  wget:
    Program: wget
    CommandLine|re: ' -\w*O ?-(?: |$)'
  reported: {ParentProcessId|exists: true}
  condition: (curl or wget) and reported
---
title: A network tool passes its input to a port
id: e4a38e7c-9e6c-4ade-8585-0749e31a0fb3
name: linux_piped_connection
level: informational
logsource: {product: linux, category: process_creation}
detection:
  netcat:
    Program: [nc, ncat, netcat, telnet]
    CommandLine|re: '^(?!.* -\w*[zUec]\b).* \d+$'
  openssl:
    Program: openssl
    CommandLine|contains|all: [s_client, -quiet]
  reported: {ParentProcessId|exists: true}
  condition: (netcat or openssl) and reported
---
title: A download was piped into a shell
id: c3da849f-84c4-4a43-8aea-de8556ede16b
name: linux_typed_download_run
level: medium
tags: [attack.t1059.004, attack.t1105]
correlation:
  type: temporal
  rules: [linux_piped_download, linux_piped_shell]
  group-by: [_agent, _host, ParentProcessId]
  timespan: 1s
advice:
  means: Code from the network ran at once and left no file, which is how much malware is installed.
  check: Find out whether an administrator ran the installer of a product from that address.
  do: If not, disconnect the host, and look for new cron jobs, services and SSH keys.
---
title: A shell was piped to another host
id: 37003d39-e7ed-4ae0-8c89-827b15377fb0
name: linux_typed_reverse_shell
level: high
tags: [attack.t1059.004, attack.t1095]
correlation:
  type: temporal
  rules: [linux_piped_connection, linux_piped_shell]
  group-by: [_agent, _host, ParentProcessId]
  timespan: 1s
advice:
  means: Whoever is at the other address can now type commands on this host.
  check: Find out who is logged in to the account, and whether the connection is still open.
  do: Disconnect the host, end the shell, block the address, and change the passwords and keys that the host holds.
