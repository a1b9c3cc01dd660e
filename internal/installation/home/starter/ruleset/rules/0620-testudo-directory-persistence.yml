# Changes with which an intruder gains or keeps rights in Active Directory. The events of accounts
# and groups are in 0420-testudo-windows-changes.xml.
#
# Events 5136 and 5137 need the audit subcategory "Directory Service Changes", and an audit entry
# (SACL) on the object. A change writes 5136 twice: for the old value, and for the new one.

title: The domain trusts another domain in a new way
id: 2176e024-18f4-449f-9aa2-f2f4c3876374
name: windows_trust_added
level: medium
tags: [attack.t1484.002]
logsource: {product: windows, service: security}
detection:
  trust:
    EventID: [4706, 4716]
  # Windows renews a trust's password anonymously.
  renewal:
    EventID: 4716
    SubjectUserSid: [S-1-5-7, S-1-5-18]
  condition: trust and not renewal
advice:
  means: Accounts of another domain may now get rights in yours.
  check: Find out whether your administrators are connecting the two domains.
  do: If not, remove the trust, and disable the account that made it.
---
title: A domain controller's password for restoring the directory was set
id: f2aaeadd-d13c-4a65-b39c-1ef4f83b2deb
name: windows_restore_password_set
level: medium
tags: [attack.t1098]
logsource: {product: windows, service: security}
detection:
  set:
    EventID: 4794
  # Rule 97962 reports a failure.
  failed:
    Status|startswith: '0xc'
  condition: set and not failed
advice:
  means: This password opens the domain controller even after all passwords of the domain have changed.
  check: Ask the person who made the change whether it was planned.
  do: If not, set it anew with ntdsutil, and treat the whole domain as broken into.
---
title: An account got the rights of another through its SID history
id: 29c03053-2049-4b00-b9ef-17b5e69d2969
name: windows_sid_history_added
level: high
tags: [attack.t1134.005]
logsource: {product: windows, service: security}
detection:
  added:
    EventID: 4765
  condition: added
advice:
  means: The account now has the rights of another account or group, and no list of members shows that.
  check: Find out whether accounts are being moved from another domain.
  do: If not, disable the account that did it, and treat the whole domain as broken into.
---
title: A computer account lost the dollar sign of its name
id: 0ed6cb05-306a-4551-884f-9816ba5cd437
name: windows_computer_renamed_as_user
level: high
tags: [attack.t1036.010, attack.t1068]
logsource: {product: windows, service: security}
detection:
  renamed:
    EventID: 4781
    OldTargetUserName|endswith: $
  still_a_computer:
    NewTargetUserName|endswith: $
  condition: renamed and not still_a_computer
advice:
  means: With such a name, a computer can pass for a domain controller that lacks the updates of November 2021.
  check: See whether the new name is that of a domain controller.
  do: If so, disable the account that renamed it, update the controllers, and treat the domain as broken into.
---
title: An account got a key or certificate that logs on without its password
id: 325d36bf-21a2-4592-94c5-46cb2cc8b22e
name: windows_account_key_added
level: medium
tags: [attack.t1098, attack.t1556]
logsource: {product: windows, service: security}
detection:
  key:
    EventID: 5136
    AttributeLDAPDisplayName: [msDS-KeyCredentialLink, altSecurityIdentities]
  old_value:
    OperationType: '%%14675'
  # Computers register their own keys. Entra Connect and AD FS write those of Windows Hello.
  registration:
    AttributeLDAPDisplayName: msDS-KeyCredentialLink
    SubjectUserName: ['*$', 'MSOL_????????????']
  condition: key and not (old_value or registration)
advice:
  means: Whoever has the key can log on as this account, even after its password has changed.
  check: Find out whether a smart card or Windows Hello was set up for the account's owner.
  do: If not, remove the value from the attribute, and disable the account that added it.
---
title: An account may now act in the name of others
id: 3b0929ea-6a1e-40f3-a56e-28f6f3157a7e
name: windows_impersonation_allowed
level: medium
tags: [attack.t1098, attack.t1134]
logsource: {product: windows, service: security}
detection:
  link:
    EventID: 5136
    AttributeLDAPDisplayName:
      - msDS-AllowedToActOnBehalfOfOtherIdentity # delegation that the target grants
      - msDS-ManagedAccountPrecededByLink # a service account inherits another's rights
  old_value:
    OperationType: '%%14675'
  condition: link and not old_value
advice:
  means: Another account can now use the rights of administrators on this computer, or those of the linked account.
  check: Find out whether a cluster, a management gateway or a service account was being set up.
  do: If not, clear the attribute, and disable the account that set it.
---
title: The permissions of the domain or of its administrators changed
id: 3897ec66-248b-4959-9bbb-6f1357ef628c
name: windows_domain_permissions_changed
level: high
tags: [attack.t1222.001, attack.t1098]
logsource: {product: windows, service: security}
detection:
  permissions:
    EventID: 5136
    AttributeLDAPDisplayName: nTSecurityDescriptor
  domain:
    - ObjectClass: domainDNS
    - ObjectDN|startswith: CN=AdminSDHolder,CN=System,
  old_value:
    OperationType: '%%14675'
  condition: permissions and domain and not old_value
advice:
  means: An account may have gained the right to copy all password hashes, or to control all administrators.
  check: Find out whether an administrator delegated rights, set up auditing, or installed Exchange or Entra Connect.
  do: If not, remove the new entry, and treat the whole domain as broken into.
---
title: A group policy now runs tasks or scripts on its computers
id: 0ac9dbdb-b696-4d5e-a212-51fd33f6b73f
name: windows_group_policy_runs_code
level: medium
tags: [attack.t1484.001, attack.t1053.005]
logsource: {product: windows, service: security}
detection:
  extension:
    EventID: 5136
    AttributeLDAPDisplayName: [gPCMachineExtensionNames, gPCUserExtensionNames]
    AttributeValue|contains:
      - AADCED64-746C-4633-A97C-D61349046527 # scheduled tasks
      - 42B5FAAE-6536-11D2-AE5A-0000F87571E3 # scripts
  files:
    EventID: 5136
    AttributeLDAPDisplayName: gPCFileSysPath
  in_sysvol:
    AttributeValue|contains: \SysVol\
  old_value:
    OperationType: '%%14675'
  condition: (extension or files and not in_sysvol) and not old_value
advice:
  means: A policy runs a command on every computer that it applies to, which is also how ransomware is spread.
  check: Open the policy, read its tasks and scripts, and ask the person who changed it.
  do: If nobody knows them, unlink the policy at once, and disable the account that changed it.
---
title: A new domain controller was registered
id: a60285db-de91-440d-83c6-acc8fb9312e1
name: windows_domain_controller_registered
level: medium
tags: [attack.t1207]
logsource: {product: windows, service: security}
detection:
  controller:
    EventID: 5137
    ObjectClass: nTDSDSA
  condition: controller
advice:
  means: Another computer can now read and change everything in the directory.
  check: Find out whether your administrators are setting up a controller.
  do: If not, disable the account that did it, and treat the whole domain as broken into.
---
title: An account got a right that amounts to full control
id: fc0c9c9a-2dd7-47bf-86a2-22dac3c30aa6
name: windows_dangerous_right_granted
level: medium
tags: [attack.t1098, attack.t1134]
logsource: {product: windows, service: security}
detection:
  right:
    EventID: 4704
    PrivilegeList|contains: [SeEnableDelegationPrivilege, SeDebugPrivilege, SeTcbPrivilege, SeCreateTokenPrivilege]
  # Administrators have such rights anyway, and installers give them to their services.
  usual:
    TargetSid: [S-1-5-32-544, S-1-5-80-*]
  condition: right and not usual
advice:
  means: The account can now read other programs' memory or act as any user.
  check: Find out whether an installer or a group policy granted the right.
  do: If not, take it away in the security policy's user rights, and disable the account.
