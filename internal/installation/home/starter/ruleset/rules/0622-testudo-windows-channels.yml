# What Windows' own channels show of an intruder on any host, where no XML rule alerts. Services
# are in 0430-testudo-windows-system.xml, and new tasks in 0420-testudo-windows-changes.xml.
#
# Agents send the events 4656, 4663 and 5145 after both steps of docs/detect.md. These steps don't
# collect the channels of the task scheduler and the firewall.

title: A tool for remote commands used an administrative share
id: 0758b2a9-cfaf-4976-aefd-baaedfeb670e
name: windows_remote_command_over_share
level: medium
tags: [attack.t1021.002, attack.t1570]
logsource: {product: windows, service: security}
detection:
  share:
    EventID: 5145
    ShareName|endswith: [\ADMIN$, \C$, \IPC$]
  tool:
    - RelativeTargetName|startswith: [__output, RemCom_communicaton, PAExec-]
    - RelativeTargetName|endswith: -stdin
    - RelativeTargetName|re: '^__1\d{9}\.\d+$'
  program_written:
    ShareName|endswith: \ADMIN$
    RelativeTargetName|re|i: '^(?:temp\\)?[^\\]+\.(?:exe|dll|bat|ps1)$'
    AccessList|contains: '%%4417'
  condition: share and (tool or program_written)
advice:
  means: Somebody runs commands on this computer from another one, with the rights of an administrator.
  check: Find out whether an administrator or a deployment tool works from that address.
  do: If not, disconnect both computers, and change the account's password.
---
title: An unusual program read the memory that holds passwords
id: f960e518-8a45-459e-91e8-b085420cb07f
name: windows_lsass_memory_audited
level: high
tags: [attack.t1003.001]
logsource: {product: windows, service: security}
detection:
  read:
    EventID: [4656, 4663]
    ObjectName|endswith: \lsass.exe
    AccessList|contains: '%%4484' # read from the process's memory
  reader:
    - ProcessName|contains: [\Users\Public\, \Temp\, \Downloads\, \Desktop\, \procdump]
    - ProcessName|endswith: \rundll32.exe
  condition: read and reader
advice:
  means: The program may have copied the passwords of everybody who is logged on.
  check: Find out whether it is an installer or a diagnostic tool that an administrator started.
  do: If not, disconnect the computer, and change the passwords of everybody who has logged on to it.
---
title: A scheduled task ran a program from a place where everybody can write
id: 0dcf28ed-2f72-4b68-bb6e-06d8e6018f52
name: windows_task_ran_public_file
level: medium
tags: [attack.t1053.005]
logsource: {product: windows, service: taskscheduler}
detection:
  action:
    EventID: 200
    ActionName|contains: [\Users\Public\, \Windows\Temp\, \Windows\Tasks\, \PerfLogs\, \$Recycle.Bin\, \AppData\Local\Temp\]
  condition: action
advice:
  means: Intruders keep their programs in such places, and let a task start them again and again.
  check: Find out whether the task belongs to an installation that is still under way.
  do: If not, disconnect the computer, and delete the task and the program.
---
title: Windows' firewall was turned off
id: 6b0e44eb-f004-4a20-827e-6daa9be84c2d
name: windows_firewall_profile_off
level: medium
tags: [attack.t1562.004]
logsource: {product: windows, service: firewall-as}
detection:
  turned_off:
    EventID: [2003, 2082]
    SettingType: 1
    SettingValue: '00000000'
  condition: turned_off
advice:
  means: Other computers can now reach every service of this one.
  check: Find out whether an administrator did it, or another firewall was installed.
  do: If not, turn it on again, and see who was logged on.
