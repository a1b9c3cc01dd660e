# Linux: destroying data and backups, and mining.

title: A program that mines cryptocurrency ran
id: 93bb911b-36d1-4839-a5f9-028321e2e56b
name: linux_miner_run
level: high
tags: [attack.t1496.001]
logsource: {product: linux, category: process_creation}
detection:
  name:
    Program|startswith: [xmrig, xmr-stak, minerd, cpuminer, ethminer, nbminer, lolminer, kdevtmpfsi, kinsing]
  arguments:
    CommandLine|contains: [stratum+tcp://, stratum+ssl://, stratum+tls://, ' --donate-level', ' --coin monero', ' --coin=monero', ' rx/0', supportxmr.com, moneroocean.stream, 'nanopool.org:', 'c3pool.com:']
  mention:
    Program: [sh, bash, dash, ash, ksh, zsh, grep, egrep, rg, echo, git, pgrep, pkill]
  condition: name or (arguments and not mention)
advice:
  means: Somebody uses this host's processors to earn money, and so can run any program on it.
  check: Find out which account runs it, and which job or service starts it.
  do: End it, remove that job, and close the way in, which is often a weak password or an outdated service.
---
title: A disk was overwritten
id: 90ae783e-add4-40ee-a03f-ac65e8b36954
name: linux_disk_overwritten
level: medium
tags: [attack.t1561.001, attack.t1561.002]
logsource: {product: linux, category: process_creation}
detection:
  dd:
    Program: dd
    CommandLine|contains: [if=/dev/zero, if=/dev/urandom, if=/dev/random]
    CommandLine|re: 'of=/dev/(?:[shv]d[a-z]|xvd[a-z]|nvme\d|md\d|mapper/)'
  shredder:
    Program: [shred, wipe]
    CommandLine|re: ' /dev/(?:[shv]d[a-z]|xvd[a-z]|nvme\d|md\d|mapper/)'
  redirected:
    Redirection|re: '^>/dev/(?:[shv]d[a-z]|xvd[a-z]|nvme\d|md\d|mapper/)'
  first_disk: # further disks are formatted whenever one is added
    Program|startswith: [mkfs, wipefs, blkdiscard]
    CommandLine|re: '^(?!\S*wipefs /).* /dev/(?:(?:s|x?v)da\d*|nvme0n1(?:p\d)?)$'
  condition: dd or shredder or redirected or first_disk
advice:
  means: The data on a disk is being destroyed.
  check: Ask the administrators whether they are retiring the disk.
  do: If not, turn the host off at once, and make sure that your backups are offline and intact.
---
title: A directory of the system or of a database was deleted
id: 03de5743-81ea-41d0-93fb-abba307031d7
name: linux_data_destroyed
level: high
tags: [attack.t1485]
logsource: {product: linux, category: process_creation}
detection:
  rm:
    Program: [rm, shred]
    CommandLine|re: ' --no-preserve-root| -\w*[rR]\w* (?:.* )?/(?:home|etc|boot|usr|var|srv|root|data|var/www|var/lib/(?:mysql|postgresql|pgsql|mongodb))?/?\*?(?: |$)'
  find:
    Program: find
    CommandLine|re: '^\S+ /(?:home|srv|data|var/www)?/? (?:-type f )?(?:-delete|-exec (?:rm|shred))'
  condition: rm or find
advice:
  means: Somebody deleted data that the host or its users can't do without.
  check: Ask the administrators whether they are retiring the host or its database.
  do: If not, turn the host off at once, and make sure that your backups are offline and intact.
---
title: Backups or snapshots were deleted all at once
id: 861268bc-7bda-4bf1-9a7c-2966b34942f4
name: linux_backups_destroyed
level: medium
tags: [attack.t1490]
logsource: {product: linux, category: process_creation}
detection:
  directory:
    Program: [rm, shred]
    CommandLine|re: ' (?:/(?:var|srv|mnt|opt|data))?/backups?(?:/\*?)?(?: |$)|/\.snapshots(?:/\*?)?$|/backups?/\*\S*$'
  search:
    Program: find
    CommandLine|re: '^\S+ \S*/backups?/? (?:-type f )?(?:-delete|-exec (?:rm|shred))'
  tool:
    - {Program: restic, CommandLine|contains: [--unsafe-allow-remove-all, --keep-last 0]}
    - {Program: borg, CommandLine|re: ' (?:repo-)?delete (?!.*(?:::|--glob|-a |--cache-only))'}
    - {Program: zfs, CommandLine|re: ' destroy (?:-\w*[rR]\w* [^@ ]+$|.*@%$)'}
    - {Program: timeshift, CommandLine|contains: --delete-all}
    - {Program: aws, CommandLine|re: ' s3 (?:rm|rb) (?=.*backup).*(?:--recursive|--force)'}
  condition: directory or search or tool
advice:
  means: The copies from which you would restore were deleted, as ransomware does before it encrypts.
  check: Ask the administrators whether they were clearing old backups.
  do: If not, disconnect the host, and take the remaining backups offline.
---
title: Files were encrypted in bulk
id: f08fb469-7128-4ab7-b839-9844d131891e
name: linux_files_encrypted
level: medium
tags: [attack.t1486]
logsource: {product: linux, category: process_creation}
detection:
  each_file:
    Program: [find, xargs]
    CommandLine|re: 'openssl (?:enc|aes\S*) (?!.*-d\b)|gpg (?:.* )?(?:-c|--symmetric) |ccencrypt'
  ransom_name:
    Program: [openssl, gpg, mv]
    CommandLine|re: '\.(?:locked|crypted|ransom)(?: |$)'
  condition: each_file or ransom_name
advice:
  means: A command encrypts file after file, as ransomware does.
  check: Find out whether a backup job runs this command.
  do: If not, turn the host off at once, and make sure that your backups are offline and intact.
