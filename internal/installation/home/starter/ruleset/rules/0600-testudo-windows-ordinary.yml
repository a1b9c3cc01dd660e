# What the rules for Windows hosts, in the files 0601 to 0610, have in common.
#
# Rules with the service "commands" judge the command lines of processes and PowerShell's script
# blocks alike. They go by the text, so they also see a command inside "cmd /c". In their patterns:
#
#   [.exe"]*   ends a program's name, with or without .exe and a quote
#   [^;|&]*    stays within one command
#   \W?        is a quote, if there is one
#
# A "contains" above a pattern repeats the pattern's rare words, so that most events never reach it.

title: Text that only mentions a command
id: 30d21a2e-e0b1-43de-ac9f-9147c2f558e3
name: windows_mere_mention
logsource: {product: windows, category: process_creation, service: commands}
filter:
  rules: any
  viewer:
    Image|endswith:
      - \findstr.exe
      - \find.exe
      - \where.exe
      - \grep.exe
      - \rg.exe
      - \git.exe
      - \notepad.exe
      - \notepad++.exe
      - \Code.exe
      - \WINWORD.EXE
      - \EXCEL.EXE
      - \Acrobat.exe
      - \chrome.exe
      - \msedge.exe
      - \firefox.exe
  # A tool that is merely renamed to git.exe lies elsewhere.
  installed:
    Image|re|i: '^c:\\(windows\\(system32\\|syswow64\\)?\w+\.exe$|program files|users\\[^\\]+\\appdata\\local\\programs\\)'
  # Each pattern spans the whole text, so that no second command can follow.
  only_prints_or_searches:
    CommandLine|re|i:
      - '^\S*cmd[.exe"]* +/c +"?(echo|rem|findstr|git commit) [^&|<>]*$'
      - '^(\S*(powershell|pwsh)[.exe"]* [-\w ]*"?)?(write-(host|output|warning)|echo|git commit -a?m) +(''[^'']*''|"[^"$]*")"?\s*$'
      - '^(\S*(powershell|pwsh)[.exe"]* [-\w ]*"?)?get-(help|command) +[-\w*]+( -\w+)?"?\s*$'
      - '^select-string( -path)?( \S*[\\.][\w*]+)? -pattern (''[^'']*''|"[^"$]*"|[-\w]+)( -path \S+)?\s*$'
  searches_for_passwords:
    CommandLine|re|i: '(findstr|select-string)\b.*passw'
  condition: (viewer and installed or only_prints_or_searches) and not searches_for_passwords
---
title: Scripts that are a part of Windows or its management
id: d55b0619-b710-4458-bf51-fbcf3d310ced
name: windows_own_script
logsource: {product: windows, category: process_creation, service: commands}
filter:
  rules: any
  # PowerShell logs a module's whole text when it loads it, with all that nobody calls.
  own_script:
    Path|startswith:
      - C:\Windows\System32\WindowsPowerShell\v1.0\Modules\
      - C:\Program Files\WindowsPowerShell\Modules\\*\DSCResources\
      - C:\ProgramData\Microsoft\Windows Defender Advanced Threat Protection\
  condition: own_script
---
title: The second process of a "net" command
id: d490c4dd-7630-4c5c-b217-645fb5e2fd6c
name: windows_net_repeats
logsource: {product: windows, category: process_creation, service: commands}
filter:
  rules: any
  # net.exe hands its command on to net1.exe, and has been judged already.
  repetition:
    Image: [C:\Windows\System32\net1.exe, C:\Windows\SysWOW64\net1.exe]
    ParentImage: [C:\Windows\System32\net.exe, C:\Windows\SysWOW64\net.exe]
  condition: repetition
