# Linux: shells and tunnels to outside, moving on to other hosts, and taking data out.

title: A shell was connected to another host
id: 4a844a71-8d65-4779-b560-70443c9a23e6
name: linux_reverse_shell
level: high
tags: [attack.t1059.004, attack.t1095]
logsource: {product: linux, category: process_creation}
detection:
  shell:
    Program: [sh, bash, dash, ash, ksh, zsh]
    Redirection|contains: [/dev/tcp/, /dev/udp/]
  descriptor:
    Program: [sh, bash, dash, ash, ksh, zsh]
    CommandLine|contains: [/dev/tcp/, /dev/udp/]
    CommandLine|re: 'sh(?: -i)? 0?<&\d|while read .*do \$|sh -i [&>]'
  shell_to_network:
    Program: [nc, ncat, netcat, telnet, openssl, socat]
    PipedFrom: [sh, bash, dash, ash, ksh, zsh]
    ParentCommandLine|re: 'sh(?: -i)?(?: ?[\d&]?[<>]\S* ?\S*)* ?\|'
  network_to_shell:
    Program: [sh, bash, dash, ash, ksh, zsh]
    PipedFrom: [nc, ncat, netcat, telnet]
  condition: shell or descriptor or shell_to_network or network_to_shell
advice:
  means: Whoever is at the other address can now type commands on this host.
  check: Find out which program or job started the shell, and whether the connection is still open.
  do: Disconnect the host, end the shell, block the address, and change the passwords and keys that the host holds.
---
title: A network tool handed a shell to another host
id: bfe323ed-706f-46d4-9692-6e510bedeb4b
name: linux_network_tool_shell
level: high
tags: [attack.t1059.004, attack.t1095]
logsource: {product: linux, category: process_creation}
detection:
  netcat:
    Program: [nc, ncat, netcat]
    CommandLine|re: ' (?:-[a-z]*[ec] ?|--(?:sh-)?exec[ =])\S*(?:sh|busybox)\b'
  socat:
    Program: socat
    CommandLine|re|i: '(?:exec|system):["'']?(?:/\S+/)?(?:ba|da|z|a)?sh\b'
  telnetd:
    Program: telnetd
    CommandLine|re: ' -l ?\S*sh\b'
  condition: netcat or socat or telnetd
advice:
  means: Whoever is at the other end of the connection can type commands on this host without logging in.
  check: Find out which program or job started it, and whether the connection is still open.
  do: Disconnect the host, end the process, and change the passwords and keys that the host holds.
---
title: A one-line script connected a shell to the network
id: 0e6532e3-f108-409c-81ee-d8e0bbde1b10
name: linux_script_reverse_shell
level: high
tags: [attack.t1059.006, attack.t1095]
logsource: {product: linux, category: process_creation}
detection:
  interpreter:
    Program: [python, perl, php, ruby, lua, node, nodejs, awk, gawk]
  connects:
    CommandLine|contains: [socket, fsockopen, net.connect, '(''net'')', '("net")', /inet/tcp/]
  runs:
    CommandLine|re: 'dup2|pty\.spawn|/bin/(?:ba|da|z)?sh\b|\bsh -i|popen|proc_open|child_process|subprocess\.|\|& getline'
  inline: # only Perl's -E takes code; Python's upgrade uses its own -E with the names of all modules
    CommandLine|re: '^\S+ (?:-\w+ )*(?:-[cer] |BEGIN)|^\S*perl\S* (?:-\w+ )*-E '
  condition: interpreter and connects and runs and inline
advice:
  means: A script on the command line lets somebody at another address type commands on this host.
  check: Find out which program or job started it, and whether the connection is still open.
  do: Disconnect the host, end the process, block the address, and change the passwords and keys that the host holds.
---
title: A tool opened a tunnel through the firewall
id: 572e9220-f421-41d4-a034-343460387755
name: linux_tunnel_tool_run
level: medium
tags: [attack.t1572, attack.t1090]
logsource: {product: linux, category: process_creation}
detection:
  tool:
    Program: [ngrok, frpc, gs-netcat, gsocket, iodine, dnscat, dnscat2, ligolo, ligolo-agent, revsocks, gost, tmate, proxychains, proxychains4]
  renamed:
    CommandLine|contains: [' R:socks', ' server --reverse', ' R:0.0.0.0:']
  chisel:
    Program: chisel
    CommandLine|contains: [' client ', ' server ']
  anonymous_cloudflare:
    Program: cloudflared
    CommandLine|contains: ' --url'
  socat_relay:
    Program: socat
    CommandLine|re|i: 'tcp4?-listen:\S+ tcp4?:(?!localhost|127\.)'
  condition: tool or renamed or chisel or anonymous_cloudflare or socat_relay
advice:
  means: A tunnel lets somebody outside reach this host or your network past the firewall.
  check: Ask whoever uses the account whether they need the tunnel.
  do: If not, end the process, block the address in its command, and change the account's password and keys.
---
title: SSH opened a way into the network for another host
id: d7fe9420-ab42-4d83-bc47-a148efa7e05d
name: linux_ssh_tunnel_opened
level: medium
tags: [attack.t1572, attack.t1090.001]
logsource: {product: linux, category: process_creation}
detection:
  ssh:
    Program: [ssh, autossh]
  reverse:
    CommandLine|re: ' -[46ACfgNnqTtv]*R ?\S*\d:\S+:\d+(?: |$)'
  proxy:
    CommandLine|re|all: [' -[46ACfgNnqTtv]*[RD] ?(?:\S+:)?\d+(?: |$)', ' -[46ACfgnqTtv]*N']
  condition: ssh and (reverse or proxy)
advice:
  means: An SSH connection forwards other connections, so that the firewall doesn't see them.
  check: Ask whoever uses the account whether they opened it, and whose the other host is.
  do: If nobody did, end the process, block that host, and change the account's password and keys.
---
title: A network was scanned for hosts and services
id: 67c1e4ea-ce87-4f97-b140-ae3aab4c41c3
name: linux_network_scanned
level: medium
tags: [attack.t1046, attack.t1018]
logsource: {product: linux, category: process_creation}
detection:
  mass_scanner:
    Program: [masscan, zmap, rustscan, naabu, pnscan]
  range:
    Program: [nmap, fping]
    CommandLine|re: '\.\d+(?:/[12]?\d|-\d+)\b|\.\*| -iL | -p ?-| -p ?1-65535'
  loop:
    Program: [sh, bash, dash, ash, ksh, zsh]
    CommandLine|re: 'for \w+ in .*(?:seq 1 25[45]|\{1\.\.25[45]\}).*(?:ping |nc |/dev/tcp/)'
  condition: mass_scanner or range or loop
advice:
  means: Somebody searched the network for hosts and open ports, as intruders do before they move on.
  check: Ask whoever uses the account whether they ran the scan.
  do: If not, disconnect the host, and look for logins from it on the scanned hosts.
---
title: SSH was used with a password in the command or a borrowed key
id: 5ff64fa8-1c4d-4333-824c-cf9f600d0283
name: linux_ssh_with_borrowed_credentials
level: medium
tags: [attack.t1021.004, attack.t1563.001]
logsource: {product: linux, category: process_creation}
detection:
  password:
    Program: sshpass
    CommandLine|re: '^\S+ -p'
  key:
    Program: [ssh, scp, sftp]
    CommandLine|re: ' -i ?(?:/dev/shm/|(?:/var)?/tmp/(?:\.|[^/ ]+ ))'
  agent:
    Program: [sh, bash, dash, ash, ksh, zsh, env]
    CommandLine|re: 'SSH_AUTH_SOCK=/tmp/ssh-\S+ ssh'
  condition: password or key or agent
advice:
  means: Somebody logged in to another host in the way of scripts that spread with stolen passwords and keys.
  check: Ask whoever uses the account, and look at the logins on the other host.
  do: If nobody knows it, replace that password or key, and examine both hosts.
---
title: An archive or a dump was sent to another host
id: 2d177482-59d7-489e-8203-428a7e5eb086
name: linux_data_sent_out
level: medium
tags: [attack.t1048, attack.t1567]
logsource: {product: linux, category: process_creation}
detection:
  upload:
    Program: [curl, wget]
    CommandLine|re: '(?: -\w*T ?| --upload-file | --post-file[ =]|[ =]@)(?:/etc/(?:passwd|shadow)|/dev/shm/|\S*/\.(?:ssh|aws|kube|env)|(?:/var)?/tmp/(?:\.|\S+\.(?:tar|tgz|gz|zip|7z|sql|enc)\b))'
  sharing_site:
    Program: [curl, wget]
    CommandLine|contains: [transfer.sh, //file.io, 0x0.st, bashupload.com, //temp.sh, gofile.io, pastebin.com/api]
  stream:
    Program: [nc, ncat, netcat, socat]
    PipedFrom: [tar, zip, mysqldump, pg_dump, pg_dumpall, base64]
  stream_over_http:
    Program: curl
    PipedFrom: [tar, zip, mysqldump, pg_dump, pg_dumpall, base64]
  file:
    Program: [nc, ncat, netcat]
    Redirection|re: '^<(?:/etc/|.*\.(?:tar|tgz|gz|zip|sql)$)'
  raw_socket:
    Program: [cat, tar, dd, base64]
    Redirection|startswith: '>/dev/tcp/'
    CommandLine|re: ' (?!/dev/null)'
  hidden_copy:
    Program: [scp, rsync, rclone]
    CommandLine|re: ' (?:/dev/shm/|(?:/var)?/tmp/\.)\S+ \S+:| mega\w*:'
  bare_address:
    Program: [curl, scp]
    CommandLine|re|all:
      - '(?:@|://)(?!(?:10|127|192\.168|172\.(?:1[6-9]|2\d|3[01]))\.)\d+\.\d+\.\d+\.\d+'
      - '^\S*curl .*(?:-T |--upload-file |[ =]@)(?!-|\S+\.json)|^\S*scp .* ?/tmp/\S+\.(?:tar|tgz|gz|zip|7z|sql) '
  condition: bare_address or upload or sharing_site or stream or stream_over_http or file or raw_socket or hidden_copy
advice:
  means: Data left this host by a way that backups rarely take and thieves often do.
  check: Look at the file and the address in the command, and ask whoever uses the account.
  do: If nobody knows it, block the address, and find out what the data held and whom you must tell.
---
title: Data was packed into a hiding place
id: 514e43b0-260c-4c67-87c9-2c4ae188b372
name: linux_data_staged
level: medium
tags: [attack.t1074.001, attack.t1560.001]
logsource: {product: linux, category: process_creation}
detection:
  packer:
    Program: [tar, zip, 7z, 7za, rar, mysqldump, pg_dump, pg_dumpall, mongodump]
  hiding_place:
    - CommandLine|re: '^\S+ (?:-?[a-z]*c[a-z]*|a|-r\w*)(?: -\S+)* (?:/dev/shm/|(?:/var)?/tmp/\.)\w'
    - CommandLine|re: '^\S+ (?:-?[a-z]*c[a-z]*|a|-r\w*)(?: -\S+)* (?:/dev/shm/\.|(?:/var)?/tmp/\S+ (?:.* )?/(?:home|root)/?(?: |$))'
    - Redirection|startswith: ['>/dev/shm/', '>/tmp/.', '>/var/tmp/.']
  condition: packer and hiding_place
advice:
  means: Somebody collected data in a temporary or hidden file, as thieves do before they send it out.
  check: Look at what the archive holds, and ask whoever uses the account.
  do: If nobody knows it, disconnect the host, and look in the firewall's log for large uploads.
