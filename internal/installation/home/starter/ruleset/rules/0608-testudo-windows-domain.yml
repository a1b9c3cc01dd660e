# Windows: commands that are aimed at Active Directory. The file 0600 explains the patterns.

title: A command copies the domain's database or master keys
id: 0feffb60-3c12-4358-a9bb-3a9741ee6e48
name: windows_directory_copied
level: high
tags: [attack.t1003.003, attack.t1003.006, attack.t1649]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  copies:
    CommandLine|re|i:
      - '(ntdsutil|dsdbutil)[^;|&]*(\bifm\b|\bcr\w* +(sysvol +)?fu)'
      - '(copy|\bcp |esentutl[^;|&]* [-/]y\b|\b7za?\b|\brar\b|compress-archive)[^;|&]*\bntds\.dit'
      - 'shadowcopy\d+\\windows\\ntds'
  tool:
    CommandLine|contains: [Invoke-NinjaCopy, Invoke-DCSync, Get-ADReplAccount, Get-ADDBAccount, Get-ADReplBackupKey, Get-LsaBackupKey, NTDSDumpEx]
  condition: copies or tool
advice:
  means: Somebody copied the password hashes of all accounts in the domain.
  check: Find out whether an administrator was preparing a new domain controller or auditing passwords.
  do: If not, treat the domain as taken over, get outside help, and change all passwords, that of krbtgt twice.
---
title: A tool for forging or cracking domain logins runs
id: ece21f76-7fee-41c8-a26a-95308d06dea1
name: windows_ticket_tool
level: high
tags: [attack.t1558, attack.t1550.003, attack.t1649, attack.t1110.003]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  # These arguments give Rubeus, Certify and Whisker away under any name.
  arguments:
    CommandLine|re|i:
      - '[ -](kerberoast|asreproast|tgtdeleg)( |"|$)'
      - '\b(asktgt|asktgs|s4u|ptt|golden|silver|diamond) +/(user|ticket|rc4|aes256|service|krbkey):'
      - '\bfind +[-/]vulnerable'
      - '\brequest +/ca:[^;|&]*/altname:'
      - '\badd +/target:\S+\$'
  program:
    - CommandLine|re|i: '\b(rubeus|kekeo|kerbrute|certipy|krbrelay(up)?|getuserspns|getnpusers|ntlmrelayx|petitpotam|sharpgpoabuse)\w*(\.exe|\.py|\.ps1|"? +[-\w])'
    - OriginalFileName: [Rubeus.exe, kekeo.exe, Whisker.exe, KrbRelayUp.exe]
  script:
    CommandLine|contains: [KerberosRequestorSecurityToken, Get-DomainSPNTicket, Invoke-DomainPasswordSpray, New-MachineAccount, Add-DomainObjectAcl]
  condition: arguments or program or script
advice:
  means: A program ran that steals, cracks or forges the tickets and certificates with which accounts log in to the domain.
  check: Find out whether you have ordered a penetration test that covers the domain.
  do: If not, disconnect the host, disable the user, and give all service accounts and administrators new, long passwords.
---
title: A tool maps the ways to take over the domain
id: 2525c107-6c63-478d-a241-9bef8b2a59bc
name: windows_domain_mapped
level: high
tags: [attack.t1087.002, attack.t1069.002, attack.t1482]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  program:
    - CommandLine|re|i: '\b(sharphound|azurehound|rusthound|soaphound|sharpview|adfind|ldapdomaindump|crackmapexec|netexec)(\.exe|\.ps1|"? +[-\w])'
    - OriginalFileName: [SharpHound.exe, SharpView.exe, AdFind.exe]
  arguments:
    CommandLine|re|i:
      - '-collectionmethods? +\W?(all|dconly|session|default)'
      - ' -sc +(trustdmp|dclist|admincountdmp|computers_pwdnotreqd)'
      - ' -f +\W{0,2}objectcategory='
  script:
    CommandLine|re|i:
      - '\b(invoke-(bloodhound|userhunter|aclscanner)|powerview\.ps1|find-(localadminaccess|domainuserlocation|interestingdomainacl))\b'
      - '\b(get-domain(user|computer|groupmember|trust|gpo|objectacl)|get-net(user|computer|groupmember|session|loggedon|domaintrust))\b'
  condition: program or arguments or script
advice:
  means: Somebody collected the domain's accounts, computers and rights with a tool that intruders use to plan their next steps.
  check: Find out whether an administrator or a penetration test is auditing the domain.
  do: If not, disconnect the host, disable the user, and watch the logins of your administrators.
---
title: A command looks for the domain's administrators, trusts or weak accounts
id: 4baa6411-64ea-4a1a-a532-ea0264243f5f
name: windows_domain_explored
level: medium
tags: [attack.t1069.002, attack.t1087.002, attack.t1482]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  asks:
    CommandLine|re|i:
      - '\bnet1?[.exe"]* +groups? +(/do\w* +)?\W{0,2}(domain|enterprise|schema) (admins|computers|controllers)(?![^;|&]*/(add|del))'
      - 'nltest[^;|&]*/(domain_trusts|all_trusts|trusted_domains)'
      - '(getalltrustrelationships|dsquery[^;|&]*trusteddomain)'
      - 'setspn[^;|&]*[-/]q +\W?\*/\*'
      - '(adsisearcher|directorysearcher|dsquery|-ldapfilter).{0,120}(serviceprincipalname=\*|admincount=1|803:=4194304)'
      - 'get-aduser [^;|&]{0,60}(serviceprincipalname +-(ne|like) +\W*(null|\*\W)|doesnotrequirepreauth +-eq)'
      - 'get-adcomputer [^;|&]{0,30}-filter +\W?\*[^;|&]{0,60}ms-mcs-admpwd\b'
  condition: asks
advice:
  means: Somebody asked which accounts and domains are worth attacking, as intruders do soon after they arrive.
  check: Ask the user whether they ran the command, and why.
  do: If not, disable the account, disconnect the host, and find out from where the account logged in.
---
title: A command opens a back door in the domain
id: 2b2b5cf4-e5ad-48a7-9e2c-b3a6543593ca
name: windows_domain_back_door
level: high
tags: [attack.t1098, attack.t1484, attack.t1134.005, attack.t1649]
logsource: {product: windows, category: process_creation, service: commands}
detection:
  opens:
    CommandLine|re|i:
      - 'dnscmd[^;|&]*/serverlevelplugindll +\S'
      - 'dsacls[^;|&]*adminsdholder[^;|&]* /g '
      - 'dsacls[^|&]* /g [^|&]*replicating directory changes all'
      - '-doesnotrequirepreauth[ :]+(\$true|1)'
      - '-allowreversiblepasswordencryption[ :]+(\$true|1)'
      - 'add-addbsidhistory'
      - 'certutil[^;|&]*\+editf_attributesubjectaltname2'
  condition: opens
advice:
  means: The domain was changed so that somebody can get an administrator's rights or other people's passwords at any time.
  check: Find out whether an administrator made the change for a program of yours.
  do: If not, undo it, disable the user, and get outside help, because the user already had high rights.
