# Windows: gaining rights. The file 0600 explains the patterns.

title: A program gets an administrator's rights without the usual question
id: 09b8ed97-6bda-4870-a536-73fd07fd6566
name: windows_uac_bypassed
level: high
tags: [attack.t1548.002]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  prepares:
    CommandLine|re|i:
      - '(\badd|(new|set)-item\w*) [^;|&]*(hkcu|hkey_current_user):?\\software\\classes\\(ms-settings|mscfile|exefile|folder)\\(shell|curver)'
      - '(\badd|(new|set)-item\w*) [^;|&]*(hkcu|hkey_current_user):?\\environment\W* +(/v|-name) +\W?windir'
  # Windows elevates these programs unasked, and they start no shell by themselves.
  succeeds:
    ParentImage|endswith: [\fodhelper.exe, \ComputerDefaults.exe, \eventvwr.exe, \sdclt.exe, \WSReset.exe, \slui.exe, \CompMgmtLauncher.exe]
    Image|re|i: '\\(cmd|powershell|pwsh|mshta|wscript|cscript)\.exe$|\\(users|programdata|temp)\\'
  imitates_system_folder:
    Image|startswith: C:\Windows \
  condition: prepares or succeeds or imitates_system_folder
advice:
  means: Somebody used a trick to get past User Account Control, which only malware needs to do.
  check: Look at the program that is to be started, and ask the user what they opened at that time.
  do: Disconnect the host, change the user's password, and take the administrator's rights from everyday accounts.
---
title: The registry is prepared to get an administrator's rights without the usual question
id: 21ef49fa-20e9-4de9-8d8a-752e07bb13ca
name: windows_uac_bypass_value
level: high
tags: [attack.t1548.002]
logsource: {product: windows, category: registry_set}
detection:
  of_user:
    TargetObject|startswith: HKU\
    TargetObject|contains:
      - \ms-settings\shell\open\command
      - \mscfile\shell\open\command
      - \exefile\shell\runas\command
      - \exefile\shell\open\command
      - Classes\Folder\shell\open\command
      - \Environment\windir
  condition: of_user
advice:
  means: A program prepared a trick to get past User Account Control, which only malware needs to do.
  check: Look at the program in the value, and at the one that wrote it.
  do: Disconnect the host, delete the key, and change the user's password.
---
title: A tool for taking over the host runs
id: 7ec30954-9981-4460-856e-748653c458a2
name: windows_escalation_tool
level: high
tags: [attack.t1068, attack.t1134.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  program:
    - CommandLine|re|i: '\b((juicy|rogue|sweet|god|bad|efs|rotten)potato|printspoofer|roguewinrm|winpeas|sharpup|akagi)[-\w]*(\.exe|\.bat|\.ps1|"? +-)'
    - CommandLine|re|i: 'seatbelt[.exe"]* +-group'
    - OriginalFileName: [GodPotato.exe, SweetPotato.exe, winPEAS.exe, SharpUp.exe, Seatbelt.exe]
  script:
    CommandLine|contains:
      - PowerUp.ps1
      - PowerSploit
      - Invoke-AllChecks
      - Invoke-PrivescCheck
      - Invoke-ServiceAbuse
      - Invoke-TokenManipulation
      - Invoke-Nightmare
      - Invoke-MS16
      - Write-HijackDll
  # A service writes to the intruder's pipe, and so lends its rights.
  borrows_system_rights:
    CommandLine|re|i: '/c +echo +\w+ *> *\\\\\.\\pipe\\'
  condition: program or script or borrows_system_rights
advice:
  means: A program ran that looks for ways to get all rights on this host, or uses one.
  check: Find out whether you have ordered a penetration test that covers this host.
  do: If not, disconnect the host, change the passwords that were used on it, and reinstall it.
---
title: A command turns off the limits on administrators' rights
id: 6eeb8da0-e141-4bc6-9f85-5889c5a107e3
name: windows_uac_off
level: medium
tags: [attack.t1548.002, attack.t1112]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  sets:
    CommandLine|re|i:
      - '(enablelua|consentpromptbehavioradmin)\b[^;|&]{0,40}(/d|-value) +\W?(0x)?0+\b'
      - '(/d|-value) +0 [^;|&]{0,40}(enablelua|consentpromptbehavioradmin)'
      - '(alwaysinstallelevated|localaccounttokenfilterpolicy)\b[^;|&]{0,40}(/d|-value) +\W?(0x)?0*1\b'
  condition: sets
advice:
  means: Programs or remote logins now get an administrator's rights without anybody being asked.
  check: Find out whether an administrator changed the setting, and why.
  do: If not, restore it, and change the password of the user who ran the command.
