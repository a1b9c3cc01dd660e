# Windows: destroying backups and data, stealing data, and mining. The file 0600 explains the patterns.

title: A command deletes shadow copies or backups
id: 47df1f8d-756a-4e8d-b9c8-13ece16f6942
name: windows_backups_deleted
level: high
yields_to: 98724
tags: [attack.t1490]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  shadow_copies:
    CommandLine|re|i:
      - '\bdelete\W+shadows\b'
      - '\bshadowcopy\b[^;|&]{0,80}\bdelete\b'
      - 'win32_shadowcopy.{0,120}(\.delete\(|remove-(wmiobject|ciminstance)|\brwmi\b)'
      # Windows drops the copies that no longer fit.
      - 'resize +shadowstorage[^;|&]*maxsize=(\d{1,3}mb|1%)'
  backups:
    CommandLine|re|i:
      - 'wbadmin[.exe"]* +delete +(catalog|backup|systemstatebackup)'
      - '\b(remove-wbbackupset|remove-wbcatalog)\b'
      - '\b(del|erase) (?=[^;|&]*/s\b)[^;|&]*\*\.(vhdx?|vbk|vib|bkf|wbcat)\b'
      - 'get-vbrbackup *\| *remove-vbrbackup'
  # Backup jobs drop their oldest copy, or the one that they have just used.
  retention:
    CommandLine|re|i: '^(?!.*(delete.*delete|[/ ]all\b)).*(/oldest|/shadow=|-deleteoldest|-keepversions:[1-9])'
  condition: (shadow_copies or backups) and not retention
advice:
  means: Somebody deleted the shadow copies or backups, as ransomware does before it encrypts.
  check: Find out at once whether a backup program or an administrator ran the command.
  do: If not, disconnect the host, and make sure that your other backups are offline and intact.
---
title: A command turns off Windows' recovery
id: 0fec0630-32f2-4eac-810b-36919ec264a9
name: windows_recovery_off
level: high
yields_to: 98724
tags: [attack.t1490]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  turns_off:
    CommandLine|re|i:
      - 'recoveryenabled +(no|off|0|false)\b'
      - 'bootstatuspolicy +ignoreallfailures'
      - 'disable-computerrestore'
      - 'schtasks(?=[^;|&]*/(disable|delete))[^;|&]*\\systemrestore\\'
      - '\bdisablesr\b[^;|&]{0,40}(/d|-value) +\W?1'
  condition: turns_off
advice:
  means: Windows can no longer repair or restore itself, which ransomware arranges before it encrypts.
  check: Find out at once whether an administrator was preparing an image or a kiosk.
  do: If not, disconnect the host, and make sure that your backups are offline and intact.
---
title: A command forces backup or database services to stop
id: e1e0ce71-967b-4b96-8fe3-2a528789aadf
name: windows_backup_service_stopped
level: medium
tags: [attack.t1489]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  # A plain stop is ordinary maintenance.
  forces:
    CommandLine|re|i:
      - '\bstop +\W?(veeam|backupexec|acronis|acrsch|gxvss|wbengine|vss\b|sqlwriter)[^;|&]* /y\b'
      - '\b(config|set-service( +-name)?) +\W?(veeam|backupexec|acronis|wbengine|vss\b)[^;|&]{0,50}disabled'
      - '(taskkill|stop-process)[^;|&]{0,30}\b(veeam|sqlservr|sqlwriter|oracle\.exe|beserver)'
      - '\bstop +[^;|&]+ /y *&+ *net +stop +[^;|&]+ /y *&+ *net +stop '
      - 'get-service [^;|&]*(veeam|backup)[^;|&]*\| *stop-service[^;|&]*-force'
  condition: forces
advice:
  means: Backups or databases were stopped by force, as ransomware does to get at their files.
  check: Find out at once whether an administrator is updating them.
  do: If not, disconnect the host, and make sure that your backups are offline and intact.
---
title: A command wipes or locks data
id: 5c2a719a-ae94-4ec6-b8a1-e4c99789dd0d
name: windows_drive_wiped
level: medium
tags: [attack.t1485, attack.t1486, attack.t1561]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  wipes:
    CommandLine|re|i:
      - '\bcipher[.exe"]* +[-/]w\b'
      - '\bsdelete(64)?[.exe"]* ([^;|&]* )?[-/][srp] '
      - '\bformat(\.com)?"? +[a-z]: [^;|&]*/y\b'
      - '\b(rmdir|rd|del) /[sqf][ /sqf]+ "?[a-z]:\\(users\\?)?(\*(\.\*)?)?"?( |$)'
      - '(write|dd[.exe"]* [^;|&]*of=)[^;|&]{0,20}\\\\\.\\physicaldrive'
  locks:
    CommandLine|re|i:
      - 'manage-bde[^;|&]* -(forcerecovery|fr)\b'
      - 'manage-bde[^;|&]* -on [^;|&]*-(pw|password)\b'
      - '-recurse\b.{0,400}createencryptor.{0,400}(remove-item|::delete|\.locked)'
  condition: wipes or locks
advice:
  means: Data was erased beyond recovery, or encrypted with a key that you may not have.
  check: Find out at once whether an administrator is retiring or encrypting this drive.
  do: If not, disconnect the host without restarting it, and make sure that your backups are offline and intact.
---
title: A ransom note appears
id: b174cebc-acf3-42d9-b8a8-4a2a32f252ee
name: windows_ransom_note
level: high
tags: [attack.t1486]
logsource: {product: windows, category: file_event}
detection:
  note:
    TargetFilename|re|i:
      - '\\[^\\]*(how.?to.?(decrypt|(restore|recover).?(your.?|my.?)?(files|data))|(decrypt|restore|recover).?(my|your).?files)[^\\]*\.(txt|html?|hta)$'
      - '\\[^\\]*(readme.?(for|to)?.?decrypt|decrypt.?instruction)[^\\]*\.(txt|html?|hta)$'
  condition: note
advice:
  means: A file was written that is named like the demand of ransomware, so files are probably being encrypted.
  check: Open the note in an editor, and try some documents in the same folder.
  do: Disconnect the host and your backups at once, and disable the account that wrote the note.
---
title: A command packs files as thieves do
id: dbf235f5-a735-4ebd-890e-1c7ac110df4b
name: windows_data_packed
level: medium
tags: [attack.t1560.001, attack.t1074.001]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  packs:
    CommandLine|contains: [Compress-Archive, '7z a ', '7za a ', 'rar a ', '.exe a ', '.exe" a ', tar -c, tar -a, tar.exe -c, tar.exe -a, tar.exe" -c]
  # Backups are packed with a password too, but not into these folders.
  into_open_folder:
    CommandLine|re|i: '(\\users\\public(\\\w+)?|env:public|\\programdata|\\perflogs|\\windows\\te?mp|\\windows\\tasks|\$recycle\.bin)\\[^\\" ]+\.(zip|7z|rar|tgz|tar)\b'
  with_password:
    CommandLine|re|i: ' -p\S.*(\\temp\\[^\\]+\.(7z|zip|rar)| -v\d+m)| -v\d+m.* -p\S|\\temp\\[^\\]+\.(7z|zip|rar).* -p\S'
  with_hidden_names:
    CommandLine|re|i: ' a [^;|&]*-hp\S'
  logs_for_support:
    CommandLine|re|i: '^[^;|&,]*\\(logs?|logfiles)\b[^;|&,]*$'
  condition: packs and (into_open_folder and not logs_for_support or 1 of with_*)
advice:
  means: Files were packed into an out-of-the-way folder or under a password, as is done before they are stolen.
  check: Ask the user what the archive holds, and whether it has left the host.
  do: If they don't know it, disconnect the host, keep the archive as evidence, and disable the account.
---
title: A command sends files to outside
id: 21eb5c6f-71d2-4c62-8eae-c87c27113094
name: windows_data_uploaded
level: medium
tags: [attack.t1567.002, attack.t1048]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  # Backups use rclone too, but an installed one, and not with these services.
  rclone:
    CommandLine|re|i: '(rclone|\.exe)[.exe"]* +(copy|sync|move) [^;|&]* \W?[-\w]{2,}:'
  rclone_sign:
    - CommandLine|re|i: '\bmega\w*:|--(multi-thread-streams|ignore-existing|no-check-certificate|auto-confirm|config[ =]\S*\\(public|temp)\\)'
    - Image|contains: [\Users\, \Temp\, \PerfLogs\]
    - Image|re|i: '\\programdata\\(?!chocolatey)'
  uploads:
    CommandLine|re|i:
      - '\bcurl[.exe"]* ([^;|&]* )?(-t |--upload-file|(-f|--form|-d|--data-binary) +\W?(\w+=)?@)'
      - '(-infile |\.upload(file|data)\(|-transfertype +upload|-body [^;|&]{0,30}(readallbytes|get-content))'
  to_outside:
    - CommandLine|re|i: '(https?|ftps?)://(?!10\.|127\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.)\d+\.\d+\.\d+\.\d+'
    - CommandLine|contains: [transfer.sh, temp.sh/, //file.io, gofile.io, bashupload.com, 0x0.st, api.telegram.org, discord.com/api, dropboxapi.com]
    - CommandLine|re|i: '(\\users\\public|\\programdata|\\perflogs|\\windows\\temp)\\[^\\" ]+\.(zip|7z|rar|dmp)\b'
  mega:
    Image|endswith: [\MEGAclient.exe, \MEGAcmdServer.exe]
  condition: rclone and rclone_sign or uploads and to_outside or mega
advice:
  means: Files were sent to a storage service or a bare address, as is done before an extortion.
  check: Ask the user which files went where, and why.
  do: If they don't know, disconnect the host, block the address, and find out whether you must report a data breach.
---
title: A program mines cryptocurrency
id: a200203d-4d44-463e-b3dd-013a98040794
name: windows_miner
level: high
tags: [attack.t1496]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  arguments:
    CommandLine|contains: [stratum+tcp, stratum+ssl, stratum2+tcp, --donate-level, --coin monero, --coin=monero, ' rx/0', supportxmr.com, .nanopool.org, moneroocean.stream]
  program:
    - Image|endswith: [\xmrig.exe, \xmr-stak.exe, \nbminer.exe, \lolMiner.exe, \PhoenixMiner.exe]
    - OriginalFileName: xmrig.exe
  condition: arguments or program
advice:
  means: Somebody uses this host's processor to earn money, and can run any other program here too.
  check: Look at the user and the parent program to learn how the miner got in.
  do: Disconnect the host, remove the miner and whatever starts it, and close the way in.
