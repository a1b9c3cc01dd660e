# Windows: exploring the host and the network. The file 0600 explains the patterns.

title: A program tells about the host or its users
id: 9667339b-f666-4eb6-b3ea-3efc44d074f4
name: windows_exploring_program
level: informational
tags: [attack.t1033, attack.t1082]
logsource: {product: windows, category: process_creation}
detection:
  program:
    Image|endswith:
      - \ARP.EXE
      - \cmdkey.exe
      - \dsquery.exe
      - \klist.exe
      - \net.exe
      - \NETSTAT.EXE
      - \nltest.exe
      - \quser.exe
      - \qwinsta.exe
      - \systeminfo.exe
      - \tasklist.exe
      - \whoami.exe
  # Inventory and monitoring run them all day, under the computer's account.
  machine:
    - User|endswith: $
    - User|startswith: NT AUT
    - LogonId: '0x3e7'
  condition: program and not machine
---
title: Somebody explores the host with many commands
id: 4977a595-e758-41b6-af85-3bbb983d1fe8
name: windows_host_explored
level: medium
tags: [attack.t1033, attack.t1082, attack.t1087]
correlation:
  type: value_count
  rules: [windows_exploring_program]
  group-by: [Computer, User]
  timespan: 5m
  condition: {field: Image, gte: 6}
advice:
  means: One user asked in quick succession who and what is on this host, as intruders do when they arrive.
  check: Ask the user whether they were looking for a fault.
  do: If not, disable the account, and find out from where it logged in.
---
title: One command line explores the host
id: 38437e0a-898e-42ba-acbb-c64907da947f
name: windows_exploring_chain
level: medium
tags: [attack.t1033, attack.t1082, attack.t1087]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  asks_for_rights:
    CommandLine|re|i: 'whoami[^;|&]{0,60}[;&]'
  asks_for_accounts:
    CommandLine|re|i: '[;&] *(net1? +(user|group|localgroup|view)|nltest)\b'
  condition: all of asks_*
advice:
  means: A single command asked who the user is and which other accounts exist, as intruders do when they arrive.
  check: Ask the user whether the command is theirs, and look at the program that started it.
  do: If not, disconnect the host, and change the user's password.
---
title: A network scanner runs
id: 08072a76-121d-4b56-9e1d-8b6a5d5adddd
name: windows_network_scanned
level: medium
tags: [attack.t1046, attack.t1135]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  program:
    Image|endswith: [\netscan.exe, \fscan.exe, \fscan64.exe, \masscan.exe, \nbtscan.exe, \kportscan3.exe, \Snaffler.exe, \SharpShares.exe]
  portable_scanner:
    Image|contains: [\advanced_ip_scanner, \advanced_port_scanner, \nmap.exe]
  installed:
    Image|startswith: C:\Program Files
  script:
    - CommandLine|contains: [Invoke-Portscan, Invoke-ShareFinder, Find-DomainShare]
    - CommandLine|re|i: '\b1\.\.(25[45]|1024|65535)\b.{0,150}(tcpclient|-port +(445|3389))'
  condition: program or portable_scanner and not installed or script
advice:
  means: Somebody searched the network for hosts, open ports or shares.
  check: Ask the user whether they were taking stock of the network.
  do: If not, disconnect the host, disable the account, and look for its logins on other hosts.
