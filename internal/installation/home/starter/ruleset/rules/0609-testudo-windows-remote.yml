# Windows: moving on to other hosts, and shells and tunnels to outside. The file 0600 explains the patterns.

title: A command starts a program on another host
id: e9c3d765-d17d-4acb-981e-f6a43b4be964
name: windows_remote_execution
level: medium
tags: [attack.t1047, attack.t1021.002, attack.t1021.003, attack.t1021.006, attack.t1569.002]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  by_wmi:
    CommandLine|re|i:
      - '/node:[^;|&]*process +call +create'
      - 'invoke-(wmi|cim)method(?=[^;|&]*-computername)(?=[^;|&]*win32_process)[^;|&]*\bcreate\b'
  by_service_or_task:
    CommandLine|re|i:
      - '\bsc[.exe"]* +\\\\\S+ +(create|config [^;|&]*binpath)'
      - 'schtasks(?=[^;|&]{0,200} [-/]s +[\w\\$%])[^;|&]{0,200} [-/]create\b'
  by_dcom:
    CommandLine|contains: [.ExecuteShellCommand(, MMC20.Application, 9BA05972-F6A8-11CF-A442-00A0C90A8F39]
  # Administrators use PsExec and winrs too, mostly for a named program, and without a password.
  by_remote_shell:
    CommandLine|re|i:
      - '(psexec|paexec)(64)?[.exe"]* (?=[^;|&]*(\\\\|@))[^;|&]*( -[cp] |\bcmd[.exe"]*$|\b(powershell|rundll32|whoami)\b|\\(temp|public|programdata)\\)'
      - '(psexec|paexec)(64)?[.exe"]* [^;|&]*-(s|si|is|sid) [^;|&]*\b(cmd|powershell)\b'
      - 'winrs[.exe"]* +[^;|&]*[-/]r(emote)?:[^;|&]*( [-/]p(assword)?:|\b(cmd|powershell|whoami)\b)'
  by_psexec_here:
    ParentImage|endswith: \PSEXESVC.exe
    Image|endswith: [\cmd.exe, \powershell.exe]
  by_wmi_here:
    ParentImage|endswith: \WmiPrvSE.exe
    CommandLine|re|i: '/c +"?(whoami|nltest|net1? +(user|group))\b[^>]*$'
  by_tool:
    CommandLine|re|i: '\b(invoke-(wmiexec|smbexec|psexec|dcom)|sharpwmi|sharprdp|evil-winrm|(wmi|smb|at|dcom|ps)exec\.py)\b'
  by_remoting:
    CommandLine|contains: Invoke-Command
    CommandLine|re|i: 'invoke-command [^;|&]*-computername [^;|&]{0,99}\{ *(start-process |& )?\W?c:\\(users\\public|programdata|windows\\temp)\\[-\w]+\.exe\W*\}'
  condition: 1 of by_*
advice:
  means: Somebody ran a program on another host or with the system's rights, as intruders do to spread.
  check: Find out whether an administrator was working on that host at the time.
  do: If not, disable the account, and disconnect both hosts.
---
title: A command reaches for another host's system drive
id: 5681a63a-1c60-4e03-b121-e7ad913d6454
name: windows_program_spread
level: medium
tags: [attack.t1570, attack.t1021.002]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  copies:
    CommandLine|re|i: '(copy|copy-item|move|\bcp)[.exe"]* [^;|&]*\.(exe|dll|bat|ps1|vbs)\W? [^;|&]*\\\\[^\\ ]+\\(admin\$|c\$\\(windows|users\\public|programdata|perflogs))'
  connects_with_password:
    CommandLine|re|i: '\bnet[.exe"]* +use [^;|&]*\\(admin|c)\$"? +(/u\w*:\S+ +[^/*&;| ]|[^/*&;| ]\S* +/u)'
  condition: copies or connects_with_password
advice:
  means: Somebody put a program on another host's administrative share, or opened it with a written-out password, as intruders do to spread.
  check: Ask the user whether they were distributing software.
  do: If not, disable the account, disconnect both hosts, and look for the file on your other hosts.
---
title: An attack tool runs commands here from another host
id: 769fcbf7-8aaf-491f-bc30-02df534183ea
name: windows_remote_tool_arrived
level: high
tags: [attack.t1047, attack.t1569.002, attack.t1021.003]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  # Impacket and its relatives fetch a command's output from a share or a temporary file.
  collects_output:
    CommandLine|re|i:
      - '> *\\\\(127\.0\.0\.1|localhost|%computername%)\\(admin|c)\$\\'
      - '/q /c .* 1> *\\windows\\temp\\\w{6} 2>&1'
      - '/c .* > %?(windir%|c:\\windows)\\temp\\[a-z]{8}\.tmp 2>&1'
  condition: collects_output
advice:
  means: Somebody on another host runs commands here with an administrator's password or its hash.
  check: Find the source address and the account in this host's network logins of that second.
  do: Unless it is a scanner of yours, disable the account, and disconnect both hosts.
---
title: A command opens or takes over Remote Desktop
id: d61b0476-25dd-464c-963f-7c079e1bcf83
name: windows_remote_desktop_opened
level: medium
tags: [attack.t1021.001, attack.t1563.002]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  opens:
    CommandLine|re|i:
      - 'fdenytsconnections\b[^;|&]{0,40}(/d|-value) +\W?(0x)?0+\b'
      - '(/d|-value) +0 [^;|&]{0,40}fdenytsconnections'
      - 'setallowtsconnections[ (]+1'
      - 'rdp-tcp[^;|&]{0,20}userauthentication\b[^;|&]{0,40}(/d|-value) +\W?0\b'
  takes_over:
    CommandLine|re|i:
      - 'tscon[.exe"]* +\d+ +/dest:rdp'
      - 'mstsc[^;|&]*/noconsentprompt'
  condition: opens or takes_over
advice:
  means: Somebody allowed Remote Desktop from the command line, or entered another user's session without asking.
  check: Find out whether an administrator needed this.
  do: If not, turn Remote Desktop off, and change the password of the user who ran the command.
---
title: Remote Desktop is turned on in the registry
id: 38de8369-8888-42bc-9f51-e66d6388f3ad
name: windows_remote_desktop_value
level: medium
tags: [attack.t1021.001, attack.t1112]
logsource: {product: windows, category: registry_set}
detection:
  allowed:
    TargetObject|endswith: \fDenyTSConnections
    Details: DWORD (0x00000000)
  settings_or_policy:
    Image|startswith: [C:\Windows\System32\SystemProperties, C:\Windows\System32\SystemSettings, C:\Windows\System32\svchost.exe]
  condition: allowed and not settings_or_policy
advice:
  means: A program allowed Remote Desktop, without Windows' settings or a policy.
  check: Look at the program in the alert, and find out whether an administrator ran it.
  do: If not, turn Remote Desktop off, and read this host's logins since then.
---
title: A command hands a shell to another computer
id: 972ca0a2-deea-40cc-9086-b702c9c259c4
name: windows_reverse_shell
level: high
tags: [attack.t1059, attack.t1095]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  socket:
    CommandLine|contains: [Sockets.TCPClient, Sockets.TcpListener, Sockets.UDPClient]
  # A test of a port opens a socket too, but runs nothing that it reads.
  runs_input:
    CommandLine|re|i: '\b(iex|invoke-expression)\b|redirectstandardinput|getstream\(\).{0,60}0\.\.65535'
  netcat:
    CommandLine|re|i:
      - '\d( -e | --exec )\W?(\S+\\)?(cmd|powershell|pwsh)\b'
      - '( -e | --exec )\W?(\S+\\)?(cmd|powershell|pwsh)[.exe"]* +[\w.]+ \d+\b'
      - '\b(ncat|nc64|nc\.exe)[^;|&]* -[lvnp]*[ec] '
      - 'socat[^;|&]*exec:'
  interpreter:
    CommandLine|re|i: '(python|node|ruby|perl)\w*[.exe"]* +-[ce] .*(socket|connect).*(subprocess|spawn|popen|dup2)'
  tool:
    CommandLine|contains: [Invoke-PowerShellTcp, Invoke-ConPtyShell, 'powercat -', Start-Dnscat2]
  condition: socket and runs_input or netcat or interpreter or tool
advice:
  means: Somebody at another address can now type commands on this host.
  check: Look at the address in the command, and at the program that started it.
  do: Disconnect the host, block the address, and change the passwords that were used on the host.
---
title: A command opens a tunnel into the network
id: 8a930333-aeaa-4656-b021-3e3a4652841e
name: windows_tunnel_opened
level: medium
tags: [attack.t1572, attack.t1090]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  # A local forward, -L, is an administrator's everyday tool.
  reverse_ssh:
    CommandLine|re: '(?i:\b(plink|ssh\.exe|ssh )[^;|&]*)(?<= )-[fNTCq]*R *[\w.:]*\d'
  forwards_port:
    CommandLine|re|i: 'portproxy +(add|set) +v[46]'
  tool:
    - CommandLine|re|i:
        - 'ngrok[.exe"]* +(tcp|http|start|authtoken|config add-authtoken|service)\b'
        - 'cloudflared[-\w.]*"? +(tunnel [^;|&]*(--url|--token)|service install)'
        - '\bclient [^;|&]*\br:(socks|[\d.]+:)'
        - '-connect +\S+ +-ignore-cert'
        - '\bcode[.exe"]* +tunnel\b'
        - '--socksport +\d'
    - Image|endswith: [\chisel.exe, \frpc.exe, \revsocks.exe, \gost.exe, \iox.exe, \tor.exe]
  condition: reverse_ssh or forwards_port or tool
advice:
  means: A tunnel lets somebody outside reach this host or your network, past the firewall.
  check: Ask the user whether they opened it, and who is at the other end.
  do: If not, end the program, block its address, and disconnect the host.
---
title: A remote control program is set up unattended
id: bce898bb-9162-4326-9577-c712c30b8195
name: windows_remote_control_installed
level: medium
tags: [attack.t1219]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  sets_up:
    CommandLine|re|i:
      - '(anydesk|rustdesk)[^;|&]* --(install|silent-install|set-password|password)\b'
      - '--start-with-win\b'
      - 'meshagent[^;|&]* -fullinstall'
  condition: sets_up
advice:
  means: A program for remote control was installed or given a password without any window.
  check: Find out whether your own support uses this program.
  do: If not, disconnect the host, remove the program, and change the password of the user who installed it.
---
title: An attack tool opens its channel
id: 27bf92e8-1c01-4da0-a30e-bd8a036dbfc3
name: windows_attack_pipe
level: high
tags: [attack.t1559, attack.t1134.001, attack.t1569.002]
logsource: {product: windows, category: pipe_created}
detection:
  default_name:
    - PipeName|startswith: [\postex_, \gruntsvc, \lsadump, \cachedump, \wceservicepipe, \RemCom_, \csexecsvc]
    - PipeName|re|i: '^\\((msagent_|status_)[\da-f]{2,4}|MSSE-\d+-server)$'
  # A name that ends like a pipe of Windows tricks a service into connecting.
  imitation:
    PipeName|re|i: '.\\pipe\\(spoolss|epmapper|srvsvc)$'
  condition: default_name or imitation
advice:
  means: A program uses a named pipe that is known from attack tools such as Cobalt Strike.
  check: Look at the program in the alert, and find out whether a penetration test or a deployment tool of yours runs it.
  do: If not, disconnect the host, change the passwords that were used on it, and reinstall it.
---
title: PsExec runs a command here
id: 2c22bce0-7f63-4373-846e-fb9e3e08e14e
name: windows_psexec_pipe
level: low
tags: [attack.t1569.002]
logsource: {product: windows, category: pipe_created}
detection:
  service:
    EventID: 17
    PipeName: [\PSEXESVC, \PAExec*]
  condition: service
---
title: A program connects to outside that has no reason to
id: a653e54b-b990-4705-927a-c78e175ad216
name: windows_odd_connection
level: medium
tags: [attack.t1071, attack.t1571]
logsource: {product: windows, category: network_connection}
detection:
  odd_program:
    - Image|endswith: [\cmstp.exe, \InstallUtil.exe, \mshta.exe, \RegAsm.exe, \RegSvcs.exe, \regsvr32.exe, \System32\notepad.exe]
    - Image|startswith: C:\Users\Public\
  odd_port:
    DestinationPort: [1337, 4444, 31337]
  inbound:
    Initiated: 'false'
  inside:
    DestinationIp|cidr: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16, 127.0.0.0/8, 169.254.0.0/16, 100.64.0.0/10, '::1', 'fc00::/7', 'fe80::/10']
  condition: 1 of odd_* and not inbound and not inside
advice:
  means: A program that needs no network, or a port that attack tools use, connected to the internet.
  check: Look up who owns the address, and what started the program.
  do: If you know neither, disconnect the host, and block the address.
