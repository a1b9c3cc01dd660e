# Windows: becoming permanent. The file 0600 explains the patterns.

title: A command schedules a task that starts something unusual
id: d37640db-5e49-4d8c-a83c-510a90514764
name: windows_task_suspicious
level: medium
tags: [attack.t1053.005]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  schedules:
    CommandLine|re|i:
      - 'schtasks[^;|&]* [-/](create|change)\b'
      - 'new-scheduledtaskaction'
  # Only what the task starts counts, not the folder of its definition or log.
  unusual_action:
    CommandLine|re|i:
      - '(/tr|-tr|-execute|-argument) [^;|&>]{0,120}(\\users\\public|\\appdata|\\temp|\\perflogs|\\windows\\tasks|%(te?mp|appdata|public)%|env:(te?mp|appdata|public))\\[^"]{0,80}\.(exe|dll|bat|cmd|ps1|vb[se]|jse?|hta|scr)\b'
      - '(/tr|-tr|-execute|-argument) [^;|&>]{0,120}\\programdata\\((microsoft\\)?[^\\]+\.(exe|dll|bat|cmd|ps1|vbs|js)\b|(?!chocolatey|microsoft\\windows defender)[^ ]+\.(exe|dll|vbs|js)\b)'
      - '(/tr|-tr|-execute) \W*(\S+\\)?(mshta|regsvr32|rundll32|certutil|bitsadmin)\b'
      - '(/tr|-tr|-argument) [^;|&]{0,99}-w (hidden|1)\b(?! -e)'
  condition: schedules and unusual_action
advice:
  means: A new scheduled task starts a program from an open folder or in a hidden way, so that it returns after each restart.
  check: Open the task in Task Scheduler, and find out who needs it.
  do: If nobody does, disconnect the host, delete the task, and keep its program as evidence.
---
title: A command sets up a service that starts something unusual
id: b814bbc6-50df-448b-a6cd-96ba5b8208d5
name: windows_service_suspicious
level: medium
tags: [attack.t1543.003, attack.t1574.011]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  unusual_program:
    CommandLine|contains: [binPath=, -BinaryPathName, ImagePath, ServiceDll, command=]
    CommandLine|re|i:
      - '(binpath=|-binarypathname|(imagepath|servicedll)[^;|&]{0,30}(/d|-value))[^;|&]{0,30}(\\(users|temp|perflogs|tasks|programdata)|%te?mp%)\\[^"]{0,80}\.(exe|dll|sys|bat|ps1)\b'
      - '(binpath=|-binarypathname|imagepath[^;|&]{0,30}(/d|-value)) *\W*(\S+\\)?(cmd|comspec|powershell|pwsh|mshta|rundll32|regsvr32|wscript|net)[.exe"%]* '
      - '\bsc[.exe"]* +failure [^;|&]*command= *[^;|&]*(\\users\\|\\temp\\|\\programdata\\)'
  # The first hides a service from everybody, the second lets everybody create services.
  permissions:
    CommandLine|re|i:
      - 'sdset [^|&]*\(D;;DCLCWPDTSD'
      - 'sdset +scmanager [^|&]*;KA;;;WD'
  condition: unusual_program or permissions
advice:
  means: A service was made to start a shell or a program from an open folder, which then runs with all rights.
  check: Look the service up in Services, and find out who installed it.
  do: If nobody knows it, disconnect the host, disable the service, and keep its program as evidence.
---
title: A command makes something unusual start at each login
id: e566b9f2-7c7a-462d-9c9f-4f33fe4eef48
name: windows_autostart_added
level: medium
tags: [attack.t1547.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  run_key:
    CommandLine|re|i: '(\badd|-itemproperty|\bsp) [^;|&]*\\(currentversion|explorer)\\run(once|onceex)?\b'
  unusual_value:
    CommandLine|re|i:
      - '(/d|-value) [^;|&]{0,99}(\\users\\public|\\programdata|\\temp|\\appdata|\\perflogs|\\windows\\tasks|%(te?mp|\w*appdata|public)%|env:(te?mp|\w*appdata|public))\\(?!local\\(microsoft|programs)\\)'
      - '(/d|-value) +\W*(\S+\\)?(powershell|pwsh|mshta|wscript|cscript|rundll32|regsvr32)\b'
  startup_folder:
    CommandLine|re|i:
      - '(copy|move|copy-item|move-item|\bcp) [^;|&]*\.(exe|bat|cmd|vb[se]|jse?|hta|ps1|scr)\W? [^;|&]*\\programs\\startup\b'
      - '(>|out-file|set-content|-outfile)[^;|&]{0,150}\\programs\\startup\\[^\\]+\.(exe|bat|cmd|vb[se]|jse?|hta|ps1|scr)\b'
      - 'createshortcut\([^;]{0,120}\\startup\\.{0,99}targetpath *=[^;]{0,60}(\\(public|appdata|programdata|temp)\\|powershell|wscript)'
  condition: run_key and unusual_value or startup_folder
advice:
  means: A script, or a program from an open folder, will start whenever the user logs in.
  check: Look at the entry under Startup in Task Manager, and ask the user whether they know it.
  do: If not, disconnect the host, remove the entry, and keep its program as evidence.
---
title: A command hooks a program into Windows
id: b2b6902c-888c-4a35-8730-fcd93b62f471
name: windows_hook_added
level: medium
tags: [attack.t1546, attack.t1547.004, attack.t1547.005, attack.t1037.001, attack.t1197]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  writes:
    CommandLine|re|i: '\breg[.exe"]* +add\b|(set|new)-itemproperty'
  hook:
    CommandLine|re|i:
      - 'image file execution options\\[^;|&]{0,80}\bdebugger\b'
      - 'silentprocessexit\\[^;|&]{0,80}monitorprocess'
      - '\\winlogon\W* +(/v |-name )?\W?(shell|userinit)\b'
      - '\\lsa\W* +(/v |-name )?\W?(security|authentication|notification) packages'
      - '(hkcu|hkey_current_user):?\\software\\classes\\clsid\\[^;|&]*inprocserver32[^;|&]*\.dll'
      - '(userinitmprlogonscript|\bappinit_dlls|appcertdlls|office test\\special)[^;|&<]{0,60} (/d|-value) '
      - 'scrnsave\.exe[^;|&]*\\(users|programdata|temp)\\'
  other_hook:
    CommandLine|re|i:
      - '/setnotifycmdline'
      - 'netsh[.exe"]* +add +helper'
      - '(add-content|>>) +(-path +)?\$profile\b[^;|&]{0,99}(\\users\\public\\|\\programdata\\|\\temp\\|start-process)'
  condition: writes and hook or other_hook
advice:
  means: Windows will start a further program at each login, or in place of another program.
  check: Look at the program that the command names, and find out whether an administrator set it up.
  do: If not, disconnect the host, restore the setting, and keep the program as evidence.
---
title: A shell is put on the login screen
id: 1d17e48d-e790-480e-a593-8dbbe85edeeb
name: windows_login_screen_shell
level: high
tags: [attack.t1546.008]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  replaces_helper:
    CommandLine|re|i: '\b(x?copy|copy-item|move|move-item|ren|rename|takeown|mklink)[.exe"]* [^;|&]*\b(sethc|utilman|osk|magnify|narrator|displayswitch|atbroker)\.exe'
  is_replaced:
    Image|endswith: [\sethc.exe, \utilman.exe, \osk.exe, \Magnify.exe, \Narrator.exe, \DisplaySwitch.exe, \AtBroker.exe]
    OriginalFileName: [Cmd.Exe, PowerShell.EXE, Taskmgr.exe, EXPLORER.EXE]
  runs_as_its_debugger:
    ParentImage|endswith: \winlogon.exe
    Image|endswith: [\cmd.exe, \powershell.exe]
    CommandLine|contains: [sethc.exe, utilman.exe, osk.exe, Magnify.exe, Narrator.exe]
  condition: replaces_helper or is_replaced or runs_as_its_debugger
advice:
  means: An accessibility tool of the login screen is replaced, so that anybody gets a shell with all rights without a password.
  check: Press Shift five times at the login screen, and ask whether an administrator was resetting a lost password.
  do: Close Remote Desktop to this host, repair the files with sfc /scannow, and look for new accounts.
---
title: A command makes WMI start a program by itself
id: 365972de-015e-43ad-9e04-1c423185f2d8
name: windows_wmi_subscription_command
level: medium
tags: [attack.t1546.003]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  subscribes:
    CommandLine|re|i:
      - '(set-wmiinstance|new-ciminstance|\[wmiclass\])[^;|&]{0,120}(commandlineeventconsumer|activescripteventconsumer|__filtertoconsumerbinding|__eventfilter)'
      - '(commandlineeventconsumer|activescripteventconsumer|__filtertoconsumerbinding|__eventfilter) +create\b'
  compiles:
    CommandLine|contains: mofcomp
    CommandLine|re|i: 'mofcomp[^;|&]*\\(users|temp)\\[^;|&]*\.mof'
  condition: subscribes or compiles
advice:
  means: Windows' management service will start a command when some event happens, which few people ever look for.
  check: List the subscriptions on the WMI tab of Microsoft's Autoruns, and find out who needs this one.
  do: If nobody does, disconnect the host, and delete the subscription and its program.
---
title: A command creates or enables an account
id: d63efc7a-60c3-4b55-88d5-17176dfcf11a
name: windows_account_added
level: medium
tags: [attack.t1136.001, attack.t1136.002, attack.t1078.001, attack.t1564.002]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  by_script_or_registry:
    CommandLine|re|i:
      - '\bnew-localuser +[-"''$\w]'
      - '\benable-localuser +(-name +)?\W?(guest|administrator)\b'
      - '(\badd|-itemproperty) [^;|&]*specialaccounts\\userlist'
  by_net:
    CommandLine|contains: [/add, /active]
    CommandLine|re|i:
      - '\bnet1?[.exe"]* +users? ([^;|&]* )?/add\b'
      - '\bnet1?[.exe"]* +users? +\W?(guest|administrator|defaultaccount)\b[^;|&]*/active:y'
  condition: by_net or by_script_or_registry
advice:
  means: Somebody made an account from the command line, as intruders do to come back later.
  check: Find out who asked for the account.
  do: If nobody did, disable it, and change the password of the user who ran the command.
---
title: A command gives an account an administrator's rights or remote access
id: 8cef3aa5-3007-4188-9a72-be6eed2cc839
name: windows_administrator_added
level: medium
tags: [attack.t1098.007, attack.t1098.004]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  adds:
    CommandLine|re|i:
      - '\bnet1?[.exe"]* +(local)?group (?=[^;|&]*/add?\b)[^;|&]*\b((?<!-v )administra|\w+.admins\b|remote (desktop|management)|backup op|dnsadmins)'
      - 'add-localgroupmember [^;|&]{0,80}((?<!-v )administra|s-1-5-32-544|remote (desktop|management))'
      - 'add-ad(principal)?groupmember(ship)? [^;|&]{0,80}((domain|enterprise|schema) admins|\badministrators|dnsadmins)'
      - '(>|add-content|set-content|out-file)[^;|&]{0,80}administrators_authorized_keys'
  condition: adds
advice:
  means: An account or key can now administer this host or the domain, or log in from afar.
  check: Find out who approved these rights.
  do: If nobody did, take them away again, and change the password of the user who ran the command.
---
title: A command writes a web shell
id: e446f2e1-594f-4873-8580-76ce5d86f0d4
name: windows_web_shell_command
level: high
tags: [attack.t1505.003]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  page:
    CommandLine|contains: [.asp, .ashx, .php, .jsp]
  runs_requests:
    CommandLine|re|i: '\b(eval|execute|system|shell_exec|passthru|exec|process\.start) *\(.{0,30}(request[.\[(]|\$_(get|post|request)\b)'
  into_exchange:
    CommandLine|re|i: '(copy|move|>|out-file|set-content|-filepath)[^;|&]*\\(httpproxy\\\w+\\auth|aspnet_client)\\[^;|&]*\.as[ph]x'
  condition: page and runs_requests or into_exchange
advice:
  means: A page was written through which anybody who knows its address can run commands on the server.
  check: Open the file in an editor, and search the access log for its name.
  do: Take the site offline, keep the file as evidence, and find out how the user who wrote it got in.
---
title: Something unusual is registered to start by itself
id: 6aee9d16-b04b-4117-90ed-0afe91f11a6e
name: windows_autostart_value
level: medium
tags: [attack.t1547.001, attack.t1543.003, attack.t1546.015]
logsource: {product: windows, category: registry_set}
detection:
  run_key:
    TargetObject|contains: [\CurrentVersion\Run\, \CurrentVersion\RunOnce\, \CurrentVersion\RunOnceEx\, \Explorer\Run\]
  service:
    TargetObject|endswith: [\ImagePath, \ServiceDll]
  other_key:
    - TargetObject|endswith: \SCRNSAVE.EXE
    - TargetObject|startswith: HKU\
      TargetObject|endswith: \InprocServer32\(Default)
  # Chat programs and updaters start from folders of their own below AppData and ProgramData.
  open_folder:
    Details|re|i:
      - '(\\users\\public|\\perflogs|\\windows\\tasks|\$recycle\.bin|%public%)\\'
      - '(\\programdata|\\appdata\\(roaming(\\microsoft)?|local)|%appdata%|\\temp|%te?mp%)\\[^\\]+\.(exe|dll|scr|bat|cmd|ps1|vb[se]|jse?|hta)\b'
      - '\\(appdata|programdata)\\.*(\.(vb[se]|jse?|hta|ps1|scr)\b|\\(svchost|lsass|csrss|winlogon)\.exe)'
  script:
    Details|re|i: '\b(mshta|wscript|comspec)\b|(powershell|pwsh).* -(e|ec|enc\w*|w\w* +hidden|nop|c) |javascript:|scrobj'
  set_by_script:
    Image|endswith: [\reg.exe, \powershell.exe, \pwsh.exe, \wscript.exe, \cscript.exe, \mshta.exe]
    Details|contains: [\AppData\, \ProgramData\]
  condition: (run_key or service or other_key) and (open_folder or script or set_by_script)
advice:
  means: A script, or a program from an open folder, will start with Windows or at each login.
  check: Look the entry up in Microsoft's Autoruns, and find out who needs it.
  do: If nobody does, disconnect the host, remove the entry, and keep its program as evidence.
---
title: A program is hooked into Windows through the registry
id: 398ff0c2-15fd-40f9-aba6-b64ec039a6b6
name: windows_hook_value
level: medium
tags: [attack.t1546.010, attack.t1546.012, attack.t1547.004, attack.t1547.005, attack.t1037.001]
logsource: {product: windows, category: registry_set}
detection:
  hook:
    TargetObject|endswith:
      - \Winlogon\Shell
      - \Winlogon\Userinit
      - \Environment\UserInitMprLogonScript
      - \CurrentVersion\Windows\Load
      - \Windows\AppInit_DLLs
      - \Session Manager\AppCertDlls\\*
      - \Office test\Special\Perf\\*
      - \Image File Execution Options\\*\Debugger
      - \SilentProcessExit\\*\MonitorProcess
      - \Lsa\Security Packages
      - \Lsa\Authentication Packages
      - \Lsa\Notification Packages
  default_value:
    Details: ['', (Empty), explorer.exe, 'C:\Windows\system32\userinit.exe,', C:\Windows\system32\userinit.exe]
  windows_itself:
    Image: [C:\Windows\System32\lsass.exe, C:\Windows\System32\services.exe, C:\Windows\System32\poqexec.exe]
  condition: hook and not default_value and not windows_itself
advice:
  means: Windows will load a further program at each login, or in place of another program.
  check: Look the entry up in Microsoft's Autoruns, and find out whether an administrator set it up.
  do: If not, disconnect the host, restore the value, and keep the program as evidence.
---
title: A script or program is put where it starts by itself
id: 18ab4ad9-edc7-4db9-aab4-ecbf9716ba4a
name: windows_autostart_file
level: medium
tags: [attack.t1547.001, attack.t1137, attack.t1546.008, attack.t1546.013]
logsource: {product: windows, category: file_event}
detection:
  startup_folder:
    TargetFilename|contains: \Programs\Startup\
  runnable:
    TargetFilename|endswith: [.exe, .scr, .bat, .cmd, .ps1, .vbs, .vbe, .js, .jse, .wsf, .hta, .jar, .dll]
  # Installers and users put shortcuts and add-ins there, so these count only if a script wrote them.
  office_folder:
    TargetFilename|contains: [\Word\STARTUP\, \Excel\XLSTART\]
  by_script:
    Image|endswith: [\powershell.exe, \pwsh.exe, \wscript.exe, \mshta.exe, \rundll32.exe, \cmd.exe]
  of_system:
    TargetFilename|endswith:
      - :\Windows\System32\WindowsPowerShell\v1.0\profile.ps1
      - :\Windows\System32\sethc.exe
      - :\Windows\System32\utilman.exe
      - :\Windows\System32\osk.exe
      - :\Windows\System32\Magnify.exe
      - :\Windows\System32\Narrator.exe
  condition: startup_folder and runnable or by_script and (startup_folder or office_folder or of_system)
advice:
  means: A new file will run at each login, or whenever a common program starts.
  check: Look at the file, and ask the user whether they put it there.
  do: If not, disconnect the host, and move the file away as evidence.
---
title: A web server writes a page that it can run
id: 4b5981d8-7456-4e1a-b79e-f0fb18a361cc
name: windows_web_shell_file
level: high
tags: [attack.t1505.003]
logsource: {product: windows, category: file_event}
detection:
  page:
    TargetFilename|endswith: [.asp, .aspx, .ashx, .asmx, .jsp, .php]
  by_server:
    Image|endswith: [\w3wp.exe, \UMWorkerProcess.exe, \MSExchangeMailboxReplication.exe, \sqlservr.exe, \certutil.exe]
  # Deployments copy pages with a shell too, but not into these folders.
  by_shell:
    Image|endswith: [\cmd.exe, \powershell.exe, \httpd.exe, \php-cgi.exe]
    TargetFilename|contains: [\aspnet_client\, \HttpProxy\, \TEMPLATE\LAYOUTS\, \uploads\, \upload\, \images\]
  compiled:
    TargetFilename|contains: \Temporary ASP.NET Files\
  condition: page and 1 of by_* and not compiled
advice:
  means: A new page appeared outside a deployment, and may be a web shell that runs an intruder's commands.
  check: Open the file in an editor, and search the access log for its name.
  do: If the site's developers don't know it, take the site offline, keep the file as evidence, and install the site's updates.
---
title: WMI is set up to run a command or script by itself
id: 70b18448-2f0d-4285-b2b5-a4ecfd2b4744
name: windows_wmi_subscription
level: medium
tags: [attack.t1546.003]
logsource: {product: windows, category: wmi_event}
detection:
  consumer:
    Type|contains: [Command Line, CommandLine, Script]
  binding:
    Consumer|contains: [CommandLineEventConsumer, ActiveScriptEventConsumer]
  removed:
    Operation|contains: Deleted
  condition: (consumer or binding) and not removed
advice:
  means: Windows' management service will start a command when some event happens, which few people ever look for.
  check: List the subscriptions on the WMI tab of Microsoft's Autoruns, and find out who needs this one.
  do: If nobody does, disconnect the host, and delete the subscription and its program.
