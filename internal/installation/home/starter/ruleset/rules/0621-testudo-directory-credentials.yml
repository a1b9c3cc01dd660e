# Theft of keys, tickets and certificates in Active Directory. Kerberoasting is in
# 0410-testudo-windows-logon.xml, and the replication of password hashes in 0420.
#
# Events 4882 to 4887 need the audit subcategory "Certification Services", and the authority's own
# audit filter. For 5136 and 5137, see 0620-testudo-directory-persistence.yml.

title: The domain's backup key for saved passwords was read
id: 1255a9a6-da2b-4f13-ab4a-2ffe15e6a821
name: windows_backup_key_read
level: high
tags: [attack.t1003.004, attack.t1555]
logsource: {product: windows, service: security}
detection:
  key:
    EventID: 4662
    ObjectName|contains: BCKUPKEY
    AccessMask: '0x2'
  controller:
    SubjectUserSid: S-1-5-18
  condition: key and not controller
advice:
  means: This key opens the passwords and private keys that any user of the domain has saved.
  check: Ask the account's owner whether a user's data was being recovered.
  do: If not, disable the account that did it, and treat the whole domain as broken into.
---
title: A logon used the old kind of password hash although the account has better keys
id: 1a2c56b5-a80a-4f19-8f7e-51b4c033837d
name: windows_password_hash_overpassed
level: medium
tags: [attack.t1550.002]
logsource: {product: windows, service: security}
detection:
  # Controllers write these fields since the updates of January 2025.
  weak_proof:
    EventID: 4768
    Status: '0x0'
    PreAuthEncryptionType: '0x17'
    AccountAvailableKeys|contains: AES-SHA1
  condition: weak_proof
advice:
  means: Somebody may have logged on with a stolen hash in place of the password.
  check: Find out whether the client's address belongs to an old device that knows only the cipher RC4.
  do: If not, disconnect that computer, and change the account's password.
---
title: A user's account got a service name, which lets others crack its password
id: 2588a1a3-c20f-4c45-b981-76e5b841e2ef
name: windows_user_made_a_service
level: medium
tags: [attack.t1558.003]
logsource: {product: windows, service: security}
detection:
  name:
    EventID: 5136
    ObjectClass: user
    AttributeLDAPDisplayName: servicePrincipalName
  old_value:
    OperationType: '%%14675'
  # Services such as SQL Server register their names at each start.
  own_name:
    AttributeValue|startswith: MSSQLSvc/
    ObjectDN|fieldref|contains: SubjectUserName
  condition: name and not (old_value or own_name)
advice:
  means: Any user can now fetch a ticket for this account, and guess its password offline.
  check: Find out whether a service was set up to run under the account.
  do: If not, remove the name, and change the passwords of this account and of the one that added it.
---
title: A certificate was requested in a freely chosen user's name
id: de981025-15b6-4401-a7bb-7317cb15efa9
name: windows_certificate_for_another_user
level: high
tags: [attack.t1649]
logsource: {product: windows, service: security}
detection:
  request:
    EventID: [4886, 4887]
    Attributes|contains|all: ['SAN:', upn=]
  condition: request
advice:
  means: With this certificate, the requester can log on as the user whom it names.
  check: Compare the requester with the name after upn=, and find out whether a service enrols for that user.
  do: If not, revoke the certificate, disable the requester, and stop the template from accepting names.
---
title: The rules for who gets which certificate changed
id: c5da981d-4e98-464b-8e96-e68fb95c85d6
name: windows_certificate_rules_changed
level: medium
tags: [attack.t1649]
logsource: {product: windows, service: security}
detection:
  template:
    EventID: 5136
    ObjectClass: pKICertificateTemplate
    AttributeLDAPDisplayName: [msPKI-Certificate-Name-Flag, msPKI-RA-Signature, pKIExtendedKeyUsage, nTSecurityDescriptor]
  trusted_authorities:
    EventID: 5136
    ObjectDN|startswith: CN=NTAuthCertificates,
    AttributeLDAPDisplayName: cACertificate
  permissions_of_authority:
    EventID: 4882
  old_value:
    OperationType: '%%14675'
  condition: (template or trusted_authorities or permissions_of_authority) and not old_value
advice:
  means: A careless or hostile change here lets any user get a certificate that logs on as an administrator.
  check: Ask the person who made the change whether it was planned.
  do: If not, undo it, and revoke the certificates that were issued since.
---
title: The built-in Administrator logged on with a certificate
id: 062a3624-8e76-45f7-a071-0e28e3401a99
name: windows_administrator_used_certificate
level: medium
tags: [attack.t1649, attack.t1078.002]
logsource: {product: windows, service: security}
detection:
  logon:
    EventID: 4768
    PreAuthType: [15, 16]
    TargetSid|endswith: '-500'
  condition: logon
advice:
  means: Intruders who have forged or obtained a certificate mostly use it for this account.
  check: Find out whether your administrators have a smart card for it.
  do: If not, revoke the certificate with this serial number, and treat the whole domain as broken into.
---
title: A DNS record was added that draws logons to one computer
id: 2326b4a0-3a93-4a5a-957e-c945d6fdf0e1
name: windows_dns_catches_logons
level: medium
tags: [attack.t1557]
logsource: {product: windows, service: security}
detection:
  record:
    EventID: 5137
    ObjectClass: dnsNode
    ObjectDN|startswith: ['DC=\*,', 'DC=wpad,']
  condition: record
advice:
  means: Computers that look for a proxy or mistype a name now send their logons to this address.
  check: Ask the person who made the change whether it was planned.
  do: If not, delete the record, and disable the account that added it.
