# Windows: turning off defences and logs. The file 0600 explains the patterns.

title: A command turns off Microsoft Defender
id: 2f4147da-316d-4dad-bad0-e6ca9fde2037
name: windows_defender_off
level: high
tags: [attack.t1562.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  turns_off:
    CommandLine|re|i:
      - '-disable(realtime|behavior|ioav|script|blockatfirst|intrusion)\w*[ :]+(\$true|1\b|true)'
      - 'set-mppreference [^;|&]{0,99}-(drtm|dbm|dioavp|dscrptsc)[ :]+(\$true|1\b)'
      - 'set-mppreference [^;|&]{0,99}(threatdefaultaction +(allow|6|9)|(-mapsreporting|folderaccess|networkprotection) +(0|disabled))\b'
      - 'disable(antispyware|antivirus|realtimemonitoring|behaviormonitoring|onaccessprotection|ioavprotection)\b[^;|&]{0,40}(/d|-value) +\W?(0x)?0*1\b'
      - '(/d|-value) +1 [^;|&]{0,40}disable(antispyware|realtimemonitoring)'
      - 'tamperprotection\b[^;|&]{0,40}(/d|-value) +\W?[04]\b'
      - 'mpcmdrun[^;|&]*-removedefinitions +-all'
      - '(uninstall-windowsfeature|remove-windowsfeature|disable-feature|disable-windowsoptionalfeature)[^;|&]{0,40}windows-defender'
      - 'schtasks(?=[^;|&]*/(disable|delete))[^;|&]*\\windows defender\\'
  condition: turns_off
advice:
  means: Somebody turned off the virus scanner or a part of it, as intruders do before they start their tools.
  check: Ask the user in the alert whether they did it, and why.
  do: If not, disconnect the host, turn Defender and its tamper protection on, and run a full scan.
---
title: A command hides files from Microsoft Defender
id: 3626a100-4076-4bc6-87c2-f6e2207a460b
name: windows_defender_exclusion
level: medium
tags: [attack.t1562.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  excludes:
    CommandLine|re|i:
      - '(add|set)-mppreference [^;|&]{0,60}-exclusion(path|process|extension)'
      - 'msft_mppreference +call +(add|set) +exclusion'
      - '(\badd|-itemproperty) [^;|&]*\\windows defender\\exclusions\\'
  # Makers of databases and backup programs ask for exclusions too, but not for these.
  too_wide:
    CommandLine|re|i:
      - 'exclusion[^;|&]{0,99}([a-z]:\\?\*?(["'', ]|$)|\\(users|temp|programdata|perflogs|windows)\b|\$env:|%\w+%|\$home|\$pwd)'
      - 'exclusionextension[^;|&]{0,40}\b(exe|dll|ps1|bat|vbs|js|scr)\b'
      - 'exclusionprocess[^;|&]{0,80}\b(powershell|pwsh|cmd|rundll32|regsvr32|mshta|wscript|svchost|explorer)\b'
  condition: excludes and too_wide
advice:
  means: The virus scanner no longer looks at a folder, a program or a type of file.
  check: Find out whether an administrator added the exclusion for a program of yours.
  do: If not, remove it with Remove-MpPreference, and run a full scan.
---
title: A command stops or removes a security program
id: dc9b7445-7c1d-4522-ab52-e3e905a0ae3d
name: windows_security_program_stopped
level: medium
tags: [attack.t1562.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  service:
    CommandLine|re|i:
      - '\b((net1?|sc)[.exe"]* +(\\\\\S+ +)?(stop|delete|pause)|(stop|remove)-service)( +-name| +-force)* +\W?(windefend|wdnissvc|sense|wscsvc|mpssvc|eventlog|sysmon\w*|wazuh\w*|csfalcon\w*|sentinelagent|sophos\w*|sepmasterservice|mbamservice|ekrn|windows (defender|event log))\b'
      - '\b(config|set-service( +-name)?) +\W?(windefend|wdnissvc|sense|wscsvc|mpssvc|eventlog|sysmon\w*|wazuh\w*|csfalcon\w*|sentinelagent|sophos\w*)\b[^;|&]{0,30}disabled'
      - '\\services\\(windefend|sense|mpssvc|eventlog|sysmon\w*|wazuhsvc)\W* +(/v|-name) +\W?start\b[^;|&]{0,30}(/d|-value) +4'
      - 'get-service +(-name +)?\W?(windefend|sense|eventlog|sysmon\w*|wazuh\w*)\W* *\| *stop-service'
  process:
    CommandLine|re|i: '(taskkill|stop-process|pskill|pssuspend)[^;|&]{0,30}\b(msmpeng|mssense|sysmon(64)?|wazuh-agent|csfalcon\w*|sentinelagent|ekrn|savservice)\b'
  removal:
    CommandLine|re|i:
      - 'sysmon(64)?[.exe"]* +[-/](u\b|c +--)'
      - 'fltmc[.exe"]* +(unload|detach) +\W?(sysmon|wdfilter|csagent|sentinel)'
      - 'product +where [^;|&]*(wazuh|defender|sophos|crowdstrike|sentinel|eset|symantec|mcafee|antivirus)[^;|&]*call +uninstall'
      - '(edrsandblast|edrsilencer|edrkillshifter|backstab\.exe|invoke-phant0m)'
  # An administrator restarts the agent after a change.
  restart:
    CommandLine|re|i: '^[^;|&]*stop(-service)? +wazuh\w* *[;&]+ *(net start|sc start|start-service) +wazuh\w*"?$'
  # The agent restarts itself with exactly this command, as the system, whenever its settings change.
  agent_restarts:
    CommandLine|re|i: '^(\S+ /c )?\S+\\system32\\net\.exe +stop Wazuh$'
    LogonId: '0x3e7'
  agent_upgrades:
    Path: C:\Program Files*\ossec-agent\\*upgrade.ps1
  condition: (service or process or removal) and not (restart or 1 of agent_*)
advice:
  means: Somebody stopped a virus scanner, a log or the agent, so that what follows may go unseen.
  check: Find out whether an administrator was updating or repairing that program.
  do: If not, disconnect the host, start the program again, and change the password of the user who ran the command.
---
title: A command turns off the firewall
id: fa741b0a-9f4e-4fe2-bf19-93c6b63c78a8
name: windows_firewall_off
level: medium
tags: [attack.t1562.004]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  turns_off:
    CommandLine|re|i:
      - 'netsh[.exe"]* +adv\w* +set +\w+ +(state +off|firewallpolicy +allowinbound)'
      - 'netsh[.exe"]* +firewall +set +opmode +(mode *= *)?disable'
      # Ansible's module has this line with a variable, also when it turns the firewall on.
      - 'set-netfirewallprofile (?!-name \$profile )[^;|&]{0,80}(-enabled[ :]+\W?(false|0)|-defaultinboundaction +allow)'
      - 'enablefirewall\b[^;|&]{0,40}(/d|-value) +\W?(0x)?0+\b'
  opens_for_intruder:
    CommandLine|contains: firewall
    CommandLine|re|i:
      - '(firewall +add|new-netfirewallrule) [^;|&]*program[= ][^;|&]{0,30}\\(users\\public|temp|perflogs)\\'
      - '(firewall +add|new-netfirewallrule) [^;|&]*localport[= ]+(4444|1337|31337)\b'
  condition: turns_off or opens_for_intruder
advice:
  means: The host's firewall no longer keeps connections out, or lets a suspicious program in.
  check: Ask the user in the alert whether they were looking for a network fault.
  do: Restore the firewall, and if nobody knows of the change, disconnect the host.
---
title: A command clears an event log
id: b04aaa9e-ac6b-46b0-8d82-a22ba9fa41a2
name: windows_log_cleared
level: high
tags: [attack.t1070.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  clears:
    CommandLine|re|i:
      - 'wevtutil[.exe"]* +(cl|clear-log) '
      # Ansible's module for logs has the excepted line, whatever its task.
      - '\bclear-eventlog +(?!-logname \$name\b)[-"''$\w]'
      - '\bremove-eventlog +(-logname +)?\W?(security|system|application)\b'
      - '(\bcall +cleareventlog|\.cleareventlog\(|\.clearlog\()'
      - '\b(del|erase|remove-item|rm) [^;|&]{0,40}\\winevt\\logs\\(?!archive-)'
  condition: clears
advice:
  means: Somebody erased one of Windows' logs, as intruders do to hide what they did.
  check: Ask the user in the alert whether they did it, and read this host's earlier alerts.
  do: If not, disconnect the host, and change that user's password.
---
title: A command turns off logging
id: 9a37f2b1-af96-4bc7-8240-874094326ac9
name: windows_logging_off
level: medium
tags: [attack.t1562.002, attack.t1562.006, attack.t1562.010]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  turns_off:
    CommandLine|re|i:
      - 'auditpol[.exe"]* +([-/](clear|remove)|[^;|&]*success:disable)'
      - 'wevtutil[.exe"]* +(sl|set-log) +(?!\S*/(debug|analytic))[^;|&]*[-/]e(nabled)?:false'
      - '(enablescriptblocklogging|enablemodulelogging|processcreationincludecmdline_enabled|etwenabled)\b[^;|&]{0,40}(/d|-value) +\W?(0x)?0+\b'
      - '(\badd|new-item) [^;|&]*\\control\\minint'
      - 'logman[.exe"]* +(stop|delete|update) [^;|&]*(eventlog-|sysmon|defender)'
      - 'appcmd[^;|&]*dontlog:\W?true'
      - 'complus_etwenabled *= *\W?0'
  # Version 2 knows neither script block logging nor the virus scanner.
  old_powershell:
    CommandLine|contains: [' -v 2', ' -ver']
    CommandLine|re|i: 'powershell[.exe"]* +(-\w+ +)?-v(ersion|er)? +2(\.0)?\b'
  condition: turns_off or old_powershell
advice:
  means: Windows no longer records something that the rules need to see an intruder.
  check: Find out whether an administrator changed the logging, and why.
  do: If not, turn it on again, and change the password of the user who ran the command.
---
title: A script blinds the virus scanner or PowerShell's log
id: 9e549c48-f2a5-44e4-b052-c27bb8a80872
name: windows_amsi_bypassed
level: high
tags: [attack.t1562.001, attack.t1562.006]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  tampers:
    CommandLine|contains:
      - AmsiUtils
      - \*iUtils
      - amsiInitFailed
      - AmsiScanBuffer
      - amsiContext
      - Invoke-AmsiBypass
      - "'Amsi'+"
      - "'Am'+'si"
      - PSEtwLogProvider
      - cachedGroupPolicySettings
  removes_scanner:
    CommandLine|re|i: '(delete|remove-item) [^;|&]*\\amsi\\providers'
  condition: tampers or removes_scanner
advice:
  means: A script changed PowerShell so that the virus scanner or the log can't see what runs next.
  check: Find out whether you have ordered a penetration test that covers this host.
  do: If not, disconnect the host, and change the passwords that were used on it.
---
title: A command erases or falsifies traces
id: b3ae99b3-e0c2-45c3-aa18-5aba9eca8953
name: windows_traces_erased
level: medium
tags: [attack.t1070.003, attack.t1070.004, attack.t1070.006]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  erases:
    CommandLine|re|i:
      - 'usn +deletejournal'
      - '\b(del|erase|rm|remove-item|clear-content) [^;|&]{0,140}(consolehost_history|historysavepath)'
      - '-historysavestyle +savenothing'
      - '\b(del|erase|rm|remove-item) [^;|&]{0,40}\\prefetch\\[^;|&]*\.pf\b'
      - 'delete [^;|&]*\\(terminal server client\\(default|servers)|explorer\\runmru)'
  backdates:
    CommandLine|re|i: '\.(exe|dll|aspx|ps1|sys)\W*\)\.(creation|lastwrite)time(utc)? *=[^=]'
  condition: erases or backdates
advice:
  means: Somebody removed or changed records that show what was done on this host.
  check: Ask the user in the alert why, and read this host's earlier alerts.
  do: If there is no good reason, disconnect the host, and change that user's password.
---
title: A command makes Windows start without its defences
id: b90aacfb-325e-4c23-b235-4f5f133085bc
name: windows_boot_weakened
level: medium
tags: [attack.t1562.009, attack.t1553.006]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  weakens:
    CommandLine|re|i:
      - 'bcdedit[^;|&]*[-/]set [^;|&]*(safeboot|(testsigning|nointegritychecks) +(on|yes)|disable_integrity_checks)'
      - 'vulnerabledriverblocklistenable\b[^;|&]{0,40}(/d|-value) +\W?0\b'
  condition: weakens
advice:
  means: At its next start the host will run without its virus scanner, or accept drivers that nobody has signed.
  check: Find out whether an administrator is repairing the host or testing a driver.
  do: If not, disconnect the host, and undo the setting before it restarts.
---
title: A defence is turned off in the registry
id: b68815ea-6218-496d-a1c0-17d253c8b625
name: windows_defence_value
level: medium
tags: [attack.t1562.001, attack.t1562.002, attack.t1562.004, attack.t1112]
logsource: {product: windows, category: registry_set}
detection:
  off_by_one:
    TargetObject|endswith:
      - \Windows Defender\DisableAntiSpyware
      - \Windows Defender\DisableAntiVirus
      - \Real-Time Protection\DisableRealtimeMonitoring
      - \Real-Time Protection\DisableBehaviorMonitoring
      - \Real-Time Protection\DisableOnAccessProtection
      - \Real-Time Protection\DisableIOAVProtection
      - \Security\VBAWarnings
    Details: DWORD (0x00000001)
  off_by_zero:
    TargetObject|endswith:
      - \Features\TamperProtection
      - \Settings\AmsiEnable
      - \System\EnableLUA
      - \System\ConsentPromptBehaviorAdmin
      - Profile\EnableFirewall
      - \EnableScriptBlockLogging
      - \ProcessCreationIncludeCmdLine_Enabled
      - \.NETFramework\ETWEnabled
      - \SpecialAccounts\UserList\\*
    Details: DWORD (0x00000000)
  off_as_service:
    TargetObject|endswith: [\EventLog\Start, \Sysmon\Start, \Sysmon64\Start, \SysmonDrv\Start, \WazuhSvc\Start, \WinDefend\Start, \Sense\Start, \mpssvc\Start]
    Details: DWORD (0x00000004)
  off_for_files:
    TargetObject|contains: \Windows Defender\Exclusions\
  # Group Policy writes its values again at each refresh.
  policy:
    Image: C:\Windows\System32\svchost.exe
    TargetObject|contains: \Policies\
  # Defender's own channel reports what its service writes.
  defender:
    Image|startswith: [C:\ProgramData\Microsoft\Windows Defender\Platform\, C:\Program Files\Windows Defender\]
  condition: 1 of off_* and not policy and not defender
advice:
  means: A program turned off the virus scanner, the firewall, a log or a warning, or hid an account.
  check: Look at the value and the program in the alert, and find out whether an administrator ran it.
  do: If not, restore the value, disconnect the host, and run a full virus scan.
---
title: Sysmon is stopped or gets an unusual configuration
id: 3365882a-dde2-4525-967d-8e9c6ba24784
name: windows_sysmon_stopped
level: medium
tags: [attack.t1562.001]
logsource: {product: windows, category: sysmon_status}
detection:
  stopped:
    State: Stopped
  unusual_configuration:
    - Configuration|contains: [\Users\Public\, \Temp\, ' -c --']
    - Configuration: [Default, Defaults]
  condition: stopped or unusual_configuration
advice:
  means: Sysmon no longer reports what happens on this host, or reports less.
  check: Find out whether an administrator was updating Sysmon.
  do: If not, disconnect the host, and install Sysmon with your configuration again.
---
title: Sysmon's configuration changes
id: 96a6d3d6-d8bb-41ae-8ef7-5c356caf3dd1
name: windows_sysmon_configured
level: low
tags: [attack.t1562.001]
logsource: {product: windows, category: sysmon_status}
detection:
  configured:
    EventID: 16
  unusual_configuration:
    - Configuration|contains: [\Users\Public\, \Temp\, ' -c --']
    - Configuration: [Default, Defaults]
  condition: configured and not unusual_configuration
