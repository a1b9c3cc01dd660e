# Windows: hiding behind other names, and inside other programs. The file 0600 explains the patterns.

title: A program poses as a part of Windows
id: 832a4acd-7631-4ef4-a00a-f14868cbe151
name: windows_system_name_misused
level: high
tags: [attack.t1036.005]
logsource: {product: windows, category: process_creation}
detection:
  system_name:
    Image|endswith:
      - \svchost.exe
      - \lsass.exe
      - \csrss.exe
      - \smss.exe
      - \services.exe
      - \winlogon.exe
      - \wininit.exe
      - \spoolsv.exe
      - \taskhostw.exe
      - \dllhost.exe
      - \RuntimeBroker.exe
  system_folder:
    - Image: C:\Windows\System32\svchost.exe # the commonest process needs no pattern
    - Image|re|i: '^c:\\windows\\sys(tem32|wow64)\\[^\\]+$'
  # Containers, updates and the setup of a new Windows have system folders of their own.
  other_system_folder:
    Image|re|i: '^(?!.*\\(users|temp)\\).*(\\windows|systemroot%?)\\(sys(tem32|wow64)|winsxs\\[^\\]+)\\[^\\]+$'
  misspelt:
    Image|endswith: [\svch0st.exe, \scvhost.exe, \svhost.exe, \svchosts.exe, \lsas.exe, \lsasss.exe, \csrs.exe, \expl0rer.exe]
  condition: system_name and not (system_folder or other_system_folder) or misspelt
advice:
  means: A program has the name of a part of Windows, but isn't that part.
  check: Look at the file's maker and signature.
  do: Disconnect the host, keep the file as evidence, and run a full virus scan.
---
title: A powerful tool runs under another name
id: 9c0b9e47-402e-41fa-9c0d-486b3baf33a8
name: windows_tool_renamed
level: medium
tags: [attack.t1036.003]
logsource: {product: windows, category: process_creation}
detection:
  tool:
    OriginalFileName:
      - AdFind.exe
      - bitsadmin.exe
      - CertUtil.exe
      - Cmd.Exe
      - cscript.exe
      - MSHTA.EXE
      - ntdsutil.exe
      - PowerShell.EXE
      - procdump
      - psexec.c
      - rclone.exe
      - reg.exe
      - REGSVR32.EXE
      - RUNDLL32.EXE
      - schtasks.exe
      - VSSADMIN.EXE
      - wevtutil.exe
      - wmic.exe
      - wscript.exe
  own_name:
    - Image|fieldref|endswith: OriginalFileName
    - Image|re|i: '\\(procdump|psexec)(64a?)?\.exe$'
  # Another rule reports these.
  on_login_screen:
    Image|endswith: [\sethc.exe, \utilman.exe, \osk.exe, \Magnify.exe, \Narrator.exe, \DisplaySwitch.exe, \AtBroker.exe]
  condition: tool and not own_name and not on_login_screen
advice:
  means: Somebody renamed a well-known tool, so that rules and allow lists don't recognise it.
  check: Read its command line, and find out whether an installed program brought this copy along.
  do: If not, disconnect the host, and change the user's password.
---
title: A command hides a program
id: fa4822cf-ee42-4098-a31f-8e20f1a9cd89
name: windows_program_hidden
level: medium
tags: [attack.t1564.001, attack.t1564.004, attack.t1036.003]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  in_stream:
    CommandLine|contains: ['.txt:', '.log:', '.jpg:', '.png:', '.doc:', '.docx:', '.pdf:', '.dat:', '.ini:']
    CommandLine|re|i: '(\.txt|\.log|\.jpg|\.png|\.docx?|\.pdf|\.dat|\.ini):[-\w]+\.(exe|dll|vbs|js|ps1|bat|hta)\b'
  by_attribute:
    CommandLine|contains: attrib
    CommandLine|re|i: 'attrib[.exe"]* (?=[^;|&]*\+h)[^;|&]*\\(users\\public|programdata|appdata|temp)\\[^;|&]*\.(exe|dll|vbs|js|ps1|bat)\b'
  as_copy:
    CommandLine|contains: [copy, 'cp c:', 'cp $']
    CommandLine|re|i: '\b(copy|copy-item|cp) [^;|&]*\\(cmd|powershell|certutil|rundll32|mshta)\.exe\W? [^;|&]*\\(users|programdata|temp)\\'
  condition: in_stream or by_attribute or as_copy
advice:
  means: A program was put where Explorer doesn't show it, or given a harmless name.
  check: Look at the file that the command names, and ask the user whether they know it.
  do: If not, disconnect the host, keep the file as evidence, and run a full virus scan.
---
title: A program starts its code inside another
id: 9cabd6bc-7718-4e8f-b994-ab2abd5bd9d0
name: windows_remote_thread
level: high
tags: [attack.t1055]
logsource: {product: windows, category: create_remote_thread}
detection:
  from_script:
    SourceImage|endswith: [\powershell.exe, \pwsh.exe, \wscript.exe, \cscript.exe, \mshta.exe, \rundll32.exe, \regsvr32.exe, \WINWORD.EXE, \EXCEL.EXE]
  from_open_folder:
    SourceImage|contains: [':\Users\', ':\ProgramData\', ':\PerfLogs\', \Temp\]
  into_windows:
    TargetImage|startswith: C:\Windows\
  # Ctrl-C and debuggers work through such threads.
  signal:
    StartFunction: [CtrlRoutine, DbgUiRemoteBreakin, RtlpQueryProcessDebugInformationRemote]
  defender:
    SourceImage|startswith: C:\ProgramData\Microsoft\Windows Defender\
  condition: (from_script or from_open_folder and into_windows) and not signal and not defender
advice:
  means: A script or an unknown program now runs hidden inside a trusted one.
  check: Look at the source program in the alert, and find out whether it is a debugger or a tool of yours.
  do: If not, disconnect the host, change the passwords that were used on it, and reinstall it.
---
title: A running program is exchanged for another
id: 77eac225-7b8c-4a0d-af0b-e8877b9bd131
name: windows_process_hollowed
level: medium
tags: [attack.t1055.012]
logsource: {product: windows, category: process_tampering}
detection:
  replaced:
    Type: Image is replaced
  # Browsers, editors and Git cause this event by the way they start their helpers.
  installed:
    Image|re|i: '^c:\\(program files|users\\[^\\]+\\appdata\\local\\(programs|microsoft|google|mozilla firefox)\\|windows\\system32\\wbem\\wmiadap\.exe)'
  condition: replaced and not installed
advice:
  means: The code in a process differs from its file, as when malware hides behind a trusted name.
  check: Look at the process that started it, and at its connections.
  do: If you can't explain them, disconnect the host, and run a full virus scan.
---
title: An unusual or vulnerable driver is loaded
id: 8b0e1a1a-472d-440c-913e-89cf51b0549d
name: windows_driver_suspicious
level: medium
tags: [attack.t1068, attack.t1014]
logsource: {product: windows, category: driver_load}
detection:
  from_open_folder:
    ImageLoaded|contains: [':\Users\Public\', ':\Windows\Temp\', ':\PerfLogs\', \Downloads\, \Desktop\]
  misused:
    ImageLoaded|endswith: [\mimidrv.sys, \RTCore64.sys, \gdrv.sys, \dbutil_2_3.sys, \mhyprot2.sys, \truesight.sys, \zam64.sys, \zamguard64.sys]
  condition: from_open_folder or misused
advice:
  means: A driver was loaded that lets a program do anything, such as ending the virus scanner.
  check: Find out whether a hardware tool of yours brought it along.
  do: If not, disconnect the host, and reinstall it.
