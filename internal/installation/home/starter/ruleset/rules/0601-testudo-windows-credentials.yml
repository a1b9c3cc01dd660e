# Windows: taking passwords and their hashes. The file 0600 explains the patterns.

title: A command copies the memory that holds Windows' passwords
id: 88b5d49a-f8df-46ba-b88b-c028743174b0
name: windows_lsass_dumped
level: high
yields_to: 98725
tags: [attack.t1003.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  dumps:
    CommandLine|re|i:
      - 'comsvcs[.dl"]*[ ,]+(minidump|#[-+0]*24)'
      - '(procdump|createdump|dumpminitool|sqldumper|tttracer)[^;|&]*\blsass\b'
      - '\s[-/]m[ampt] [^;|&]*\blsass\b'
      - 'sqldumper[.exe"]* +\d+ +0 +0x0*110'
      - '\blsass\w*\.(dmp|dump)\b'
      - 'get-process +(-name +)?\W?lsass\b.{0,200}(procdump|dump\b)'
  tool:
    CommandLine|contains: [/fullmemdmp, Out-Minidump, nanodump, SharpDump, SafetyKatz, HandleKatz, dumpert, PPLdump, lsassy]
  own_code:
    CommandLine|contains|all: [MiniDumpWriteDump, lsass]
  condition: dumps or tool or own_code
advice:
  means: Somebody copied the memory of LSASS, which holds the passwords and keys of everybody who is logged in.
  check: Ask the user in the alert whether a support case required this dump.
  do: If not, disconnect the host, and change the password of every account that has logged in to it since its last start.
---
title: A command copies the registry files with the password hashes
id: ba926dc5-aaa2-478c-ad23-9e815fb74fe9
name: windows_password_hives_copied
level: high
yields_to: 98725
tags: [attack.t1003.002, attack.t1003.004]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  from_registry:
    CommandLine|re|i:
      - '\bsave +\W?(hklm|hkey_local_machine)\\+(sam|security|system)\\?["'' ]'
      - '\bexport +\W?(hklm|hkey_local_machine)\\+(sam|security)\b'
      - 'regedit[^;|&]* [-/]e [^;|&]*hkey_local_machine\\(sam|security)\b'
  from_disk:
    CommandLine|re|i:
      - 'shadowcopy\d+\\windows\\system32\\config\\(sam|security|system)\b'
      - '(copy|esentutl|\bcp )[^;|&]*\\config\\(regback\\)?(sam|security)(["'', ]|$)'
  condition: 1 of from_*
advice:
  means: Somebody copied a part of the registry from which the passwords of local accounts and services can be recovered.
  check: Find out whether a backup script or an administrator ran the command, and where the copy went.
  do: If not, disconnect the host, and change the passwords of its local administrators and service accounts wherever they are used.
---
title: A tool for stealing passwords runs
id: 94104c00-ca71-48f9-a9d0-f91be6506b82
name: windows_password_tool
level: high
yields_to: 98725
tags: [attack.t1003, attack.t1555, attack.t1550.002]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  # These commands give Mimikatz away under any name.
  mimikatz_command:
    CommandLine|contains:
      - 'sekurlsa::'
      - 'lsadump::'
      - kerberos::golden
      - kerberos::ptt
      - kerberos::list
      - privilege::debug
      - token::elevate
      - dpapi::masterkey
      - dpapi::cred
      - dpapi::chrome
      - vault::cred
      - misc::memssp
      - misc::skeleton
      - crypto::capi
  script:
    CommandLine|contains:
      - Invoke-Mimikatz
      - -DumpCreds
      - Invoke-PowerDump
      - Get-PassHashes
      - Get-GPPPassword
      - Get-VaultCredential
      - Invoke-SessionGopher
      - Invoke-Inveigh
      - Invoke-TheHash
  program:
    - CommandLine|re|i: '\b(mimikatz|pypykatz|lazagne|secretsdump|gsecdump|pwdump\d?|fgdump|sharpdpapi|sharpchrome|inveigh)(\.exe|\.py|"? +[-\w]|$)'
    - OriginalFileName: [mimikatz.exe, SharpDPAPI.exe, SharpChrome.exe, Inveigh.exe]
    - Image|endswith: [\mimikatz.exe, \lazagne.exe, \wce.exe, \Responder.exe, \WebBrowserPassView.exe, \netpass.exe, \mailpv.exe]
  condition: mimikatz_command or script or program
advice:
  means: A program ran whose only purpose is to steal passwords.
  check: Find out whether you have ordered a penetration test that covers this host.
  do: If not, disconnect the host, and change the passwords of all accounts that were used on it, administrators first.
---
title: A command reads saved passwords
id: 5146ae66-d083-4cc8-93f4-b01ff5142eb1
name: windows_saved_passwords_read
level: medium
tags: [attack.t1555.003, attack.t1555.004, attack.t1552.002]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  of_browsers:
    CommandLine|re|i:
      - '\\user data\\[^\\]+\\(login data|(network\\)?cookies)'
      - '\\profiles\\[^\\]+\\(logins\.json|key[34]\.db)'
      - '(protecteddata\]::unprotect.{0,300}\\local state|\\local state.{0,300}protecteddata\]::unprotect)'
  of_windows:
    CommandLine|re|i:
      - 'vaultcmd[.exe"]* +[-/]listcreds'
      - 'passwordvault.{0,200}retrieve(all|password)'
      - 'krshowkeymgr'
      - 'wlan +(show|export) +profile[^;|&]*key *= *clear'
      - '(copy|\bcp )[^;|&]*\\microsoft\\(credentials|protect)\b'
  in_registry:
    CommandLine|re|i:
      - '(query|get-itemproperty)[^;|&]*winlogon[^;|&]*defaultpassword'
      - 'query[^;|&]*\\(putty\\sessions|winscp 2\\sessions|winvnc\d|tightvnc\\server)'
  condition: 1 of of_* or in_registry
advice:
  means: Somebody read the passwords that a browser, Windows or another program has saved.
  check: Ask the user whether they were moving a profile or looking up a password of their own.
  do: If not, change the passwords that were saved on this host, and end their open sessions.
---
title: A command searches files or the registry for passwords
id: 76601807-b6e7-4377-a651-cdb4f20129f7
name: windows_password_search
level: medium
tags: [attack.t1552.001, attack.t1552.002, attack.t1552.006]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  searches:
    CommandLine|re|i:
      - '(findstr|select-string)[^;|&]*\bcpassword'
      - 'findstr(?=[^;|&]* [-/][a-z]{0,4}s[a-z]{0,4} )[^;|&]*\bpassw(ord|d)?s?\b'
      - '-recurse[^;|&]*\| *(select-string|sls) [^;|&]{0,30}\bpassw'
      - '(historysavepath|consolehost_history)[^;&]{0,60}\bpassw'
      - 'query +\W?hk[^;|&]* [-/]f +\W?pass'
      - '\b(dir|where|get-childitem|gci)[.exe"]* (?=[^;|&]*(/s|/r|-recurse)\b)[^;|&]{0,80}(\*\.kdbx|\*pass\*|\*password|id_rsa)'
      - '\b(type|get-content|more) [^;|&]{0,40}\\panther\\(unattend\\)?unattend(ed)?\.xml'
  condition: searches
advice:
  means: Somebody searched the host or a share for passwords that were left in files or settings.
  check: Ask the user whether this was an audit of their own.
  do: If not, disable the account, repeat the search yourself, and change each password that it finds.
---
title: A command weakens the protection of passwords
id: 39a655e7-cd72-4301-8e48-aa980e3a9e74
name: windows_password_protection_weakened
level: high
tags: [attack.t1112, attack.t1003.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  sets:
    CommandLine|re|i:
      - '(uselogoncredential|dsrmadminlogonbehavior)\b[^;|&]{0,40}(/d|-value|\W) +\W?(0x)?0*[12]\b'
      - '(/d|-value) +1 [^;|&]{0,40}uselogoncredential'
      - '(runasppl|lsacfgflags|nolmhash|disablerestrictedadmin)\b[^;|&]{0,40}(/d|-value) +\W?(0x)?0+\b'
      - '(/d|-value) +0 [^;|&]{0,40}(runasppl|disablerestrictedadmin)'
      - 'delete [^;|&]*\\lsa\W? +/v +\W?runasppl'
  condition: sets
advice:
  means: Somebody changed a setting so that passwords become easier to steal or to reuse.
  check: Find out whether an administrator changed it for an old program.
  do: If not, undo the setting, disconnect the host, and change the passwords of those who have logged in since.
---
title: A registry change weakens the protection of passwords
id: ced1d88a-890d-44ac-933c-c287993a925f
name: windows_password_protection_value
level: high
tags: [attack.t1112, attack.t1003.001]
logsource: {product: windows, category: registry_set}
detection:
  turned_on:
    TargetObject|endswith: [\WDigest\UseLogonCredential, \Lsa\DsrmAdminLogonBehavior]
    Details: [DWORD (0x00000001), DWORD (0x00000002)]
  turned_off:
    TargetObject|endswith: [\Lsa\RunAsPPL, \Lsa\NoLMHash, \Lsa\DisableRestrictedAdmin]
    Details: DWORD (0x00000000)
  # Security templates are written again at each refresh.
  policy:
    Image: [C:\Windows\System32\services.exe, C:\Windows\System32\svchost.exe]
  condition: turned_on or turned_off and not policy
advice:
  means: A program changed a setting so that passwords become easier to steal or to reuse.
  check: Find out whether an administrator or a policy changed it for an old program.
  do: If not, undo the setting, disconnect the host, and change the passwords of those who have logged in since.
---
title: A script records keys or the screen
id: 8a12553a-4b57-4606-8e74-c3ee3208857a
name: windows_input_recorded
level: medium
tags: [attack.t1056.001, attack.t1113]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  records:
    CommandLine|contains: [GetAsyncKeyState, SetWindowsHookEx, Get-Keystrokes, Get-TimedScreenshot, .CopyFromScreen(]
  condition: records
advice:
  means: A script can record what the user types or sees, including passwords.
  check: Read the script, and ask the user whether they know it.
  do: If they don't, disconnect the host, and change the passwords that were typed on it.
---
title: A program reads the memory that holds Windows' passwords
id: 473a7c72-6085-4a2c-b911-c3d29ec7ded7
name: windows_lsass_read
level: high
tags: [attack.t1003.001]
logsource: {product: windows, category: process_access}
detection:
  lsass:
    TargetImage|endswith: \lsass.exe
  # The right 0x10 reads memory. 0x40 and 0x80 lead to it through a copied handle or process.
  may_read:
    GrantedAccess|re|i: '([13579bdf].|[48c]0)$'
  writes_dump:
    CallTrace|contains: [dbgcore.dll, dbghelp.dll]
  windows_itself:
    SourceImage:
      - C:\Windows\System32\csrss.exe
      - C:\Windows\System32\lsass.exe
      - C:\Windows\System32\MRT.exe
      - C:\Windows\System32\services.exe
      - C:\Windows\System32\svchost.exe
      - C:\Windows\System32\wininit.exe
      - C:\Windows\Sys*\msiexec.exe
      - C:\Windows\Sys*\wbem\WmiPrvSE.exe
      - C:\Windows\Sysmon.exe
      - C:\Windows\Sysmon64.exe
  # Virus scanners, and the agents of monitoring and inventory.
  installed:
    SourceImage|startswith: [C:\Program Files, C:\ProgramData\Microsoft\Windows Defender, C:\WindowsAzure\, C:\Windows\CCM\]
  lists_processes:
    SourceImage|endswith: [\Taskmgr.exe, \tasklist.exe, \perfmon.exe, \procexp64.exe, \powershell.exe]
    GrantedAccess: ['0x1410', '0x101410']
  condition: lsass and may_read and (writes_dump or not (windows_itself or installed or lists_processes))
advice:
  means: A program opened the memory of LSASS, which holds the passwords and keys of everybody who is logged in.
  check: Look at the source program in the alert, and find out whether it is a security or support tool of yours.
  do: If not, disconnect the host, and change the password of every account that has logged in to it since its last start.
---
title: A file with stolen credentials appears
id: f4fed15b-1c70-4219-bc48-6b50e17e6439
name: windows_credential_file
level: high
tags: [attack.t1003]
logsource: {product: windows, category: file_event}
detection:
  dump:
    TargetFilename|re|i: '\\lsass[^\\]*\.(dmp|dump|zip|bin)$'
  of_tool:
    TargetFilename|endswith: [.kirbi, \mimilsa.log, \kiwissp.log, \sam.hiv, \sam.hive, \sam.save, _BloodHound.zip]
  directory_copy:
    TargetFilename|endswith: \ntds.dit
    TargetFilename|contains: [\Temp\, \Users\, \ProgramData\, \PerfLogs\, \Active Directory\]
  condition: dump or of_tool or directory_copy
advice:
  means: A file was written that holds password hashes, login tickets or a map of the domain.
  check: Find out whether an administrator made it for a support case or a backup.
  do: If not, disconnect the host, keep the file as evidence, and change the passwords of your administrators.
