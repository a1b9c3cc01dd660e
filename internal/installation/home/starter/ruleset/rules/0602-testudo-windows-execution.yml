# Windows: fetching and running code. The file 0600 explains the patterns.

title: PowerShell runs code straight from the network
id: 1f3a7fe9-8bdc-4666-b050-d71c41223c42
name: windows_download_run
level: medium
tags: [attack.t1059.001, attack.t1105]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  runs:
    CommandLine|contains: [Invoke-Expression, 'iex ', iex(, iex$, ' iex', '|iex', 'scriptblock]::Create', 'Assembly]::Load(']
  what_it_fetches:
    CommandLine|re|i:
      - '(\biex|invoke-expression|scriptblock\]::create|assembly\]::load)\b[^;|]{0,99}(download(string|data)|invoke-(webrequest|restmethod)|\b(iwr|irm|curl|wget)\b)'
      - '(download(string|data)|invoke-(webrequest|restmethod)|\b(iwr|irm|curl|wget|resolve-dnsname)\b)[^;]{0,250}\| *(iex|invoke-expression)\b'
      - '(\$\w+) *=[^;]{0,60}(download(string|data)|invoke-(webrequest|restmethod)|\b(iwr|irm)\b).{0,250}(\biex|invoke-expression|::load)[ (]+\1\b'
      - 'xmlhttp.{0,250}(\biex|invoke-expression)\b[^;]{0,30}responsetext'
  into_shell:
    CommandLine|re|i: '\bcurl[.exe"]* [^;|&]*\| *(cmd|powershell|pwsh)\b'
  # These makers tell their users to install in this way. A second address ends the exception.
  installer:
    CommandLine|re|i: '^(?!.*://.*://).*(https://|irm )((community\.)?chocolatey\.org|get\.scoop\.sh|aka\.ms|dot\.net|astral\.sh)([/ ''"]|$)'
  condition: (runs and what_it_fetches or into_shell) and not installer
advice:
  means: A command fetched code from the network and ran it without saving it, as most malware begins.
  check: Look at the address in the command, and ask the user whether they were installing something from it.
  do: If not, disconnect the host, block the address, and change the user's password.
---
title: A Windows tool is misused to download a file
id: 113cf1af-82b5-4eaa-a8f0-ff9fcd18bebf
name: windows_tool_downloads
level: medium
tags: [attack.t1105, attack.t1197]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  downloads:
    CommandLine|re|i:
      - '[-/](urlcache|verifyctl)\b[^;|&]*(https?|ftp):'
      - 'certutil[^;|&]*https?:[^;|&]* [-/]urlcache'
      - 'bitsadmin[^;|&]*[-/](transfer|addfile)\b[^;|&]*https?:'
      - 'mpcmdrun[^;|&]*-downloadfile'
      - '/lockscreenurl:http'
      - 'certreq[^;|&]*[-/]post\b[^;|&]*https?:'
      - '\bfinger[.exe"]* +\S+@\S+ *[|>]'
  # Administrators test their certificate authority like this.
  revocation_list:
    CommandLine|re|i: '^\S*certutil[^:]*(:\\[^:]*)?https?://\S+\.(crl|crt|cer)"?( +(delete|\S+\.(crl|crt|cer)))?$'
  condition: downloads and not revocation_list
advice:
  means: A tool that is meant for something else downloaded a file, which gets past many filters.
  check: Look at the address and the saved file, and ask the user whether they know them.
  do: If not, disconnect the host, block the address, and find out whether the file was started.
---
title: A command downloads a program from an unusual address or into an unusual folder
id: 76b9acd9-3d9d-4a30-9c98-171da8d6f87c
name: windows_program_downloaded
level: medium
tags: [attack.t1105]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  saves:
    CommandLine|re|i:
      - '\.downloadfile(async)?\('
      - 'start-bitstransfer'
      - '\b(invoke-webrequest|invoke-restmethod|iwr |irm |curl|wget)[^;|&]*(-outf|-[fsklv]*o |--output|--remote-name|> *\S+\.\w)'
  from_bare_address:
    CommandLine|re|i: '(https?|ftp)://(?!10\.|127\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.|169\.254\.|168\.63\.)\d+\.\d+\.\d+\.\d+'
  from_drop_site:
    CommandLine|contains: [pastebin.com, paste.ee, transfer.sh, temp.sh/, gofile.io, cdn.discordapp.com, .trycloudflare.com, .ngrok]
  into_shared_folder:
    CommandLine|re|i:
      - '(\\users\\public|env:public|%public%|\\programdata|env:programdata|\\perflogs|\\windows\\tasks|appdata%?|\\roaming)\\[-\w.]+\.(exe|dll|ps1|bat|vbs|js|hta|scr)\b'
  unencrypted_into_temp:
    CommandLine|re|i: 'http://[^;|&]{0,200}(\\temp|env:te?mp|%te?mp%)\\[-\w.]+\.(exe|dll|ps1|bat|vbs|js|hta|scr)\b'
  # An installer would get options, such as /quiet.
  hidden_or_started:
    CommandLine|re|i:
      - ' -w hidden '
      - '(\\temp|env:te?mp|%te?mp%)\\[-\w]+\.exe\W*[;&] *(start-process |start |& )?\S+\.exe\W*$'
  condition: saves and (1 of from_* or into_shared_folder or unencrypted_into_temp or hidden_or_started)
advice:
  means: A command downloaded a file in a way that installers and administrators rarely use.
  check: Look at the address and the saved file, and ask the user whether they know them.
  do: If not, disconnect the host, block the address, and find out whether the file was started.
---
title: A Windows tool is misused to run a script from the network or its command line
id: 8aa91202-bb08-4a64-96e3-4f82ab8c40c6
name: windows_tool_runs_remote_code
level: high
tags: [attack.t1218.005, attack.t1218.007, attack.t1218.010, attack.t1218.011, attack.t1220]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  runs:
    CommandLine|re|i:
      - 'mshta[.exe"]* +\W?(https?:|ftp:|vbscript:|javascript:|about:|\\\\\d)'
      - 'regsvr32[^;|&]*([-/]i:\W?(https?:|ftp:|\\\\)|[-/]i:[^;|&]*scrobj)'
      - 'rundll32[^;|&]*(javascript:|vbscript:|runhtmlapplication)'
      - 'wmic [^;|&]*/format: *\W?(https?:|\\\\)'
      - 'msiexec[^;|&]*[-/](i|package) *\W?(http://|https://([\d.]+[:/]|\S+\.(png|jpg|gif|txt|dat)\b))'
      - 'script:https?:'
      - 'hh\.exe"? +\W?http'
      - 'syncappvpublishingserver\S* +"?n; *\S'
  from_share:
    CommandLine|contains: ['32 \\\\', '32 "\\\\', '.exe \\\\', '.exe "\\\\', '.exe" \\\\', '/s \\\\']
    CommandLine|re|i: '(rundll32|regsvr32)[.exe"]* +(/s +)?"?\\\\([\d.]+|\S+@\w+)\\'
  condition: runs or from_share
advice:
  means: A trusted part of Windows was told to run foreign code, so that virus scanners and allow lists don't object.
  check: Look at the address or script in the command, and ask the user what they opened at that time.
  do: Unless it is your own, disconnect the host, block the address, and change the user's password.
---
title: A script or library runs from a folder that everybody can write to
id: 8d755ada-b6be-4aff-b6f6-72eca5f1b0f8
name: windows_script_from_open_folder
level: medium
tags: [attack.t1059.005, attack.t1059.007, attack.t1218, attack.t1127.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  by_loader:
    CommandLine|contains: [wscript, mshta, rundll32, regsvr32, InstallUtil, RegAsm, RegSvcs, cmstp, odbcconf, pcalua, call create]
    CommandLine|re|i:
      - '(wscript|mshta|rundll32|regsvr32|installutil|regasm|regsvcs|cmstp|odbcconf|pcalua|call create)[.exe"]* [^;|&]{0,60}(\\users\\public(\\\w+)?|\\programdata|\\perflogs|\\windows\\tasks|\\appdata\\\w+|%appdata%)\\[^\\" ]+\.\w'
      - '(wscript|mshta|rundll32|regsvr32|installutil|regasm|regsvcs|cmstp|odbcconf|pcalua|call create)[.exe"]* [^;|&]{0,60}(\\temp|%te?mp%|\\downloads)\\([^\\]+\.(zip|rar|7z)[^\\]*\\)?[^\\"]+\.(vb[se]|jse?|wsf|hta|dll|ocx|cpl|inf|sct|dat|png|jpg|txt|exe)\b'
      - '(wscript|mshta)[.exe"]* [^;|&]{0,60}\\appdata\\[^;|&]{0,99}\.(vb[se]|jse?|wsf|hta)\b'
      - 'rundll32[.exe"]* [^;|&]{0,60}\\(appdata|programdata)\\[^,]{0,99}(\.dll"?, ?#|\.(dat|png|jpg|txt|bin|log)"?,)'
      - 'rundll32[.exe"]* +"?[^ ,]*\\appdata\\roaming\\'
  # Installers, builds and management agents run these from Temp all day, so Temp counts only if they hide.
  by_interpreter:
    CommandLine|contains: [.ps1, .bat, .cmd, cscript, MSBuild]
    CommandLine|re|i:
      - '( -f | -file | /c |(cscript|msbuild)[.exe"]* (/\S+ ){0,3})"?c:\\(users\\public\\|(programdata|perflogs|windows\\tasks|users\\[^\\]+\\appdata\\roaming)\\[^\\" ]+\.)(?![^ ]*exe\b)'
      - ' -w hidden [^;|&]*\\(temp|appdata|programdata)\\[^;|&]*\.ps1'
      - ' -windowstyle hidden [^;|&]*\\appdata\\[^;|&]*\.ps1'
      - 'cscript[^;|&]*(//e:\w+ [^;|&]*\\(temp|appdata)\\|\\appdata\\[^;|&]*\.(jse?|wsf)\b)'
  # Windows opens documents and pictures through rundll32.exe.
  opens_document:
    CommandLine|re|i: '^\S+ +"?[^,]*(shell32\.dll"?, ?OpenAs_RunDLL|PhotoViewer\.dll"?, ?ImageView_Fullscreen) [^;|&]*$'
  # Other rules report what is set up to run later.
  for_later:
    Image|endswith: [\schtasks.exe, \reg.exe, \sc.exe]
  condition: 1 of by_* and not opens_document and not for_later
advice:
  means: A script or library was started from a place where mail attachments and intruders' files land.
  check: Ask the user whether they opened an attachment or installed something at that time.
  do: If the file is unknown, disconnect the host, keep the file as evidence, and run a full virus scan.
---
title: A program runs from a folder in which none belongs
id: 0a683619-43af-47f0-83b1-720af1effceb
name: windows_program_in_odd_folder
level: medium
tags: [attack.t1036, attack.t1204.002]
logsource: {product: windows, category: process_creation}
detection:
  odd_folder:
    Image|contains:
      - :\Users\Public\
      - :\PerfLogs\
      - :\$Recycle.Bin\
      - :\Windows\Tasks\
      - :\Windows\Fonts\
      - :\Windows\debug\
      - :\Windows\Help\
      - :\Windows\tracing\
      - \spool\drivers\color\
  beside_folders:
    Image|re|i: '(:\\programdata|\\appdata\\roaming)\\[^\\]+$'
  poses_as_document:
    Image|endswith: [.pdf.exe, .doc.exe, .docx.exe, .xls.exe, .xlsx.exe, .jpg.exe, .png.exe, .txt.exe, .pdf.scr, .docx.scr]
  condition: odd_folder or beside_folders or poses_as_document
advice:
  means: A program was started from a place, or under a name, that intruders choose to hide it.
  check: Look at the file's maker and signature, and ask the user where it came from.
  do: If nobody knows it, disconnect the host, keep the file as evidence, and run a full virus scan.
---
title: PowerShell runs a concealed command
id: a31c0c04-0894-4aaf-9327-ebb7681befb1
name: windows_encoded_powershell
level: medium
tags: [attack.t1059.001, attack.t1027.010]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  powershell:
    - CommandLine|contains: [powershell, pwsh]
    - OriginalFileName: [PowerShell.EXE, pwsh.dll]
  encoded:
    CommandLine|contains|windash: [' -e ', ' -ec ', ' -en']
    CommandLine|re|i: '\s[-/–]e(c|n[a-z]*)? +\W?[a-z\d+/]{12}'
  # Ansible, Puppet and editors encode their commands too, but spell the option out and hide no window.
  sign_abbreviated:
    CommandLine|re|i: '\s[-/–](e|ec|en|enc|enco|encod) +\W?[a-z\d+/]{12}'
  sign_hidden:
    CommandLine|re|i: '\s[-/–]w[a-z]* +(h[a-z]*|1)\b'
  sign_fetches_code:
    CommandLine|wide|base64offset|contains: [IEX (, IEX(, iex (, iex(, Net.WebClient, DownloadString, Sockets.TCPClient, 'http://']
  management:
    ParentImage|startswith: [C:\Windows\CCM\, C:\Program Files (x86)\Microsoft Intune Management Extension\, C:\Packages\Plugins\]
  condition: powershell and encoded and 1 of sign_* and not management
advice:
  means: PowerShell got its command in an encoded form that hides it from people and filters.
  check: Decode the Base64 text, or read the host's script blocks of that time, and look at the parent program.
  do: If no tool of yours sent it, disconnect the host, and change the user's password.
---
title: A command unpacks or disguises its code
id: aee3daf9-cf32-4446-a84e-8f527729b31d
name: windows_code_disguised
level: medium
tags: [attack.t1027, attack.t1140, attack.t1620]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  runs_decoded:
    CommandLine|re|i:
      - '(\biex|invoke-expression|assembly\]::load)\b[^;|]{0,200}frombase64string'
      - 'frombase64string[^;]*\| *(iex|invoke-expression)\b'
      - 'frombase64string.{0,400}(\biex|invoke-expression|assembly\]::load)[ (]+[$\[]'
      - '(\biex|invoke-expression)\b[^;|]{0,200}(gzipstream|deflatestream)'
      - '(\biex|invoke-expression)\b[^;|]{0,40}(\[char(\[\])?\]|-join\b)'
      - '\[char(\[\])?\][^;]{0,200}\| *(iex|invoke-expression)\b'
      - '(\biex|invoke-expression)\b[ (]+(gp hk|get-itemproperty )'
  spells_iex:
    CommandLine|contains: ['env:comspec[4', 'shellid[1]+', 'pshome[4]+', 'pshome[21]+', '\*mdr\*', "('i'+'e", "('ie'+'x"]
  broken_up:
    CommandLine|contains: [p^o^w, p^ow, po^w, pow^er, power^s, c^e^r, h^t^t, w^h^o, i`e`x, n`e`w, d`o`w, down`l]
  decodes_file:
    CommandLine|re|i: 'certutil[^;|&]* [-/]decode(hex)? (?![^;|&]*\.(cer|crt|der|pem|pfx|p7b|crl)\W?$)'
  condition: runs_decoded or spells_iex or broken_up or decodes_file
advice:
  means: A command hid its real content, as malware does to get past virus scanners.
  check: Read the host's next script blocks and processes, and ask the user whether they know the command.
  do: If they don't, disconnect the host, and change the user's password.
---
title: A command puts machine code into a running program
id: cbe3e970-e8a3-41c7-ae19-af252f3c749a
name: windows_code_injected
level: high
tags: [attack.t1055, attack.t1620]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  reserves_memory:
    CommandLine|contains: [VirtualAlloc, NtAllocateVirtualMemory, WriteProcessMemory]
  runs_it:
    CommandLine|contains: [CreateThread, CreateRemoteThread, QueueUserAPC, GetDelegateForFunctionPointer]
  tool:
    CommandLine|contains: [/INJECTRUNNING, Invoke-Shellcode, Invoke-ReflectivePEInjection, Invoke-DllInjection, Invoke-PSInject]
  virtual_applications:
    ParentImage: C:\Windows\System32\AppVClient.exe
  condition: (reserves_memory and runs_it or tool) and not virtual_applications
advice:
  means: A command loaded code directly into memory, where it leaves no file for a virus scanner to find.
  check: Find out whether you have ordered a penetration test that covers this host.
  do: If not, disconnect the host, change the passwords that were used on it, and reinstall it.
---
title: A document starts a shell or script
id: df839eda-2821-485f-8736-820c6b14469a
name: windows_document_starts_shell
level: medium
tags: [attack.t1204.002, attack.t1566.001]
logsource: {product: windows, category: process_creation}
detection:
  reader:
    ParentImage|endswith:
      - \WINWORD.EXE
      - \EXCEL.EXE
      - \POWERPNT.EXE
      - \OUTLOOK.EXE
      - \ONENOTE.EXE
      - \MSPUB.EXE
      - \MSACCESS.EXE
      - \EQNEDT32.EXE
      - \AcroRd32.exe
      - \Acrobat.exe
  shell:
    Image|endswith:
      - \cmd.exe
      - \powershell.exe
      - \pwsh.exe
      - \wscript.exe
      - \cscript.exe
      - \mshta.exe
      - \regsvr32.exe
      - \certutil.exe
      - \bitsadmin.exe
      - \curl.exe
      - \schtasks.exe
      - \WMIC.exe
      - \msdt.exe
  condition: reader and shell
advice:
  means: An open document or mail started a command, as harmful macros and attachments do.
  check: Ask the user which file they had open, and whether it is one of your own with macros.
  do: If it came from outside, disconnect the host, change the user's password, and delete the mail from all mailboxes.
---
title: A web server starts a shell
id: c39286f4-3d84-4ebb-9baa-6b1683143c7c
name: windows_web_server_starts_shell
level: high
tags: [attack.t1505.003, attack.t1190]
logsource: {product: windows, category: process_creation}
detection:
  by_server:
    - ParentImage|endswith: [\w3wp.exe, \UMWorkerProcess.exe, \httpd.exe, \nginx.exe, \php-cgi.exe]
    - ParentImage|re|i: '\\tomcat[^\\]*\.exe$'
  shell:
    Image|endswith:
      - \cmd.exe
      - \powershell.exe
      - \pwsh.exe
      - \wscript.exe
      - \cscript.exe
      - \mshta.exe
      - \certutil.exe
      - \bitsadmin.exe
      - \whoami.exe
      - \net.exe
      - \nltest.exe
      - \systeminfo.exe
  rotates_logs:
    CommandLine|re|i: '^\S+ /c "*[^&|]*rotatelogs\.exe[^&|]*$'
  condition: by_server and shell and not rotates_logs
advice:
  means: The web server ran a command, which usually means that somebody controls it through a web shell or a flaw.
  check: Ask the site's developers whether it runs this command, and read the access log of that second.
  do: If not, take the site offline, look for new files in its folders, and install its updates.
---
title: A database server starts a shell
id: 7160ca20-b0f3-4590-8597-d156b4680cd6
name: windows_database_starts_shell
level: medium
tags: [attack.t1505.001, attack.t1059.003]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  by_server:
    ParentImage|endswith: [\sqlservr.exe, \mysqld.exe]
    Image|endswith: [\cmd.exe, \powershell.exe, \pwsh.exe]
  is_allowed_to:
    CommandLine|re|i: 'sp_configure\W+xp_cmdshell\W+1'
  condition: by_server or is_allowed_to
advice:
  means: Somebody ran a Windows command from inside the database, or made that possible.
  check: Ask the database's administrator whether a job of theirs runs this command.
  do: If not, change the passwords of the database's administrators, and turn xp_cmdshell off.
