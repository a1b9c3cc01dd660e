<!--
  Product: AWS CloudTrail
  Send: with an agent's module `aws-s3`, or the records as JSON, also from EventBridge
  Detects: failed and good logins to the console and Identity Center, denied calls, use of root, new
    administrators, keys and identity providers, a removed second factor, logging and detection turned off,
    public or shared data, opened ports, destroyed backups
-->
<!--
  Product: AWS GuardDuty
  Send: with an agent's module `aws-s3`
  Detects: findings, by severity
-->
<!--
  Product: Microsoft 365
  Send: with an agent's module `office365`, or the audit records as JSON lines
  Detects: failed and good logins, new administrators, keys and federations, far-reaching consent, a removed
    second factor, logging and mail filters turned off, forwarded, hidden and exported mail, wider sharing
-->
<!--
  Product: Microsoft Entra ID
  Send: sign-in, audit and activity logs with an agent's module `azure-logs` or `ms-graph`, or as JSON
    from a diagnostic setting, Log Analytics or Graph
  Detects: failed, blocked and good logins, high risks, new administrators, keys and federations, far-reaching
    consent, Azure's role assignments, a removed second factor or access policy, logging and detection turned
    off, public data, destroyed backups
-->
<!--
  Product: Google Cloud and Workspace
  Send: audit logs with an agent's module `gcp-pubsub`, or as JSON lines from Cloud Logging or the
    Reports API
  Detects: failed, suspicious and good logins, new administrators, keys and identity providers, a removed
    second factor, logging turned off, mail forwarding, public data, opened ports, destroyed backups
-->
<!--
  Product: GitHub
  Send: with an agent's module `github`, or the audit log as JSON lines
  Detects: new owners, keys and apps, weaker logins, public, transferred and deleted repositories, removed
    branch protection, secret scanning and log streams
-->
<!--
  Records of cloud services, raw or from the agents' modules, with the ids and groups that
  published rules expect. Routine events have a level below 3, so that rules can count them.

  A <regex> reads the details of a request from the log, because their fields have other names in each form.
-->

<!-- Every error code (AADSTS) of a sign-in is a failed login, except those of the next four lists.
     Prompts for an account, a second factor, a device, a new password or consent, and redirects: -->
<var name="ENTRA_PROMPT">1600[013]|5005[89]|5007[2469]|50097|5012[579]|5013[56]|50140|50158|50168|50199|50203\d?|5100[56]|6500[14]|70016|9009[45]|399218</var>

<!-- Expired or revoked sessions and tokens, logouts, and single sign-on that falls back to the password: -->
<var name="ENTRA_SESSION">5006[18]|5007[018]|5008[59]|5013[239]|500133|50143|50155|50173|54005|7000[08]|70019|7004[3-6]|70008[124]|810\d\d</var>

<!-- Faults of the application or of the service: -->
<var name="ENTRA_FAULT">5000[013]|5001[01]|500011|50033|50087|50196|6500[25]|65005\d|70011|700016|750\d+|8000[1257]|90006|9001[24]|9002[34]|90033|900144|900561</var>

<!-- A policy blocks a valid credential. Clients repeat such sign-ins by themselves: -->
<var name="ENTRA_BLOCKED">^(?:50005|50105|50131|530\d+)\z</var>

<!-- Older records of Microsoft 365 have only the error's name. These are parts of the lists' names. -->
<var name="ENTRA_NAMES">Interrupt|Required|Sso|Session|Signout|Token|Grant|Consent|Delegation|Device|BlockedBy|ConditionalAccess|NotProvided|StrongAuthExpired|ExternalSecurityChallenge|InvalidReplyTo|UserAccountSelection</var>

<!-- Operations in Entra ID's audit log. Microsoft 365 repeats them with a full stop. -->
<var name="ENTRA_ADMIN">^Add (?:eligible |scoped |role )?member to role(?: in PIM completed \((?:permanent|timebound)\))?\.?\z</var>
<var name="ENTRA_KEY">^(?:Add service principal credentials|Update application\W+Certificates and secrets management)</var>
<var name="ENTRA_MFA">^(?:Disable Strong Authentication|(?:User|Admin) deleted security info)</var>
<var name="ENTRA_FEDERATION">^(?:Set domain authentication|Set federation settings on domain|Add partner to company|Add Certificat\w+BasedAuthConfiguration)</var>
<var name="ENTRA_CONSENT">^(?:Consent to application|Add app role assignment to service principal)</var>
<var name="ENTRA_POLICY">(?i)^(?:Delete conditional access policy|Disable security defaults)</var>

<!-- Permissions for mail, all files, or the directory's accounts and roles. -->
<var name="ENTRA_WIDE_SCOPE">\b(?:Mail\.(?:Read(?:Write)?|Send)|MailboxSettings\.ReadWrite|full_access_as_app|EWS\.AccessAsUser|(?:Files|Sites)\.(?:Read(?:Write)?|FullControl)\.All|(?:Directory|Application|AppRoleAssignment|RoleManagement|Domain)\.ReadWrite)\b</var>

<!-- A user's list of second factors becomes empty. The name stands before or after the values. -->
<var name="ENTRA_NO_FACTOR">(?i)"StrongAuthentication(?:Method|Requirement)",\s*(?:"oldValue":\s*"(?:[^"\\]|\\.)*+",\s*)?"newValue":\s*"\[\]"|"newValue":\s*"\[\]",\s*(?:"oldValue":\s*"(?:[^"\\]|\\.)*+",\s*)?"(?:display)?Name":\s*"StrongAuthentication(?:Method|Requirement)"</var>

<!-- The new value of a policy, which is JSON text, has the state "disabled". -->
<var name="ENTRA_DISABLED">(?i)"newValue":\s*"(?:[^"\\]|\\.)*?\\"state\\":\s*\\"disabled</var>

<!-- Parts of an AWS policy, as an object or as JSON text: the start of a statement that allows; every
     action in it; and everybody as its principal, without a condition. -->
<var name="AWS_ALLOWS">\{(?=(?:[^{}]|\{[^{}]*+\})*?"Allow\\?")</var>
<var name="AWS_EVERYTHING">[^{}]*?"Action\\?":(?:\\n|[\s\[])*+\\?"(?:iam:)?\*</var>
<var name="AWS_EVERYBODY">(?!(?:[^{}]|\{[^{}]*+\})*?"Condition)[^{}]*?"Principal\\?":(?:\\n|[\s{\[]|\\?"AWS\\?":)*+\\?"\*</var>

<!-- A JSON string, or an object without inner objects. -->
<var name="JSON_VALUE">"(?:[^"\\]|\\.)*"|\{[^{}]*\}</var>

<group name="amazon,aws,">
  <rule id="80200" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>aws</decoded_as>
    <description>AWS: event.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="80202" level="2">
    <if_sid>80200</if_sid>
    <field name="aws.eventName">\.</field>
    <description>AWS: $(aws.eventName) at $(aws.eventSource).</description>
    <group>aws_cloudtrail,</group>
  </rule>

  <rule id="80203" level="2">
    <if_sid>80202</if_sid>
    <field name="aws.errorCode">\.</field>
    <description>AWS: $(aws.eventName) ended with $(aws.errorCode).</description>
    <group>aws_cloudtrail,amazon-error,</group>
  </rule>

  <rule id="80250" level="5">
    <if_sid>80203</if_sid>
    <field name="aws.errorCode">AccessDenied</field>
    <description>AWS: $(aws.eventName) was denied.</description>
    <group>aws_cloudtrail,access_denied,</group>
  </rule>

  <rule id="80253" level="3">
    <if_sid>80202</if_sid>
    <field name="aws.eventName">^ConsoleLogin$</field>
    <description>AWS: login to the console from $(aws.sourceIPAddress).</description>
    <group>aws_cloudtrail,authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="80254" level="5">
    <if_sid>80253</if_sid>
    <field name="aws.responseElements.ConsoleLogin">^Failure$</field>
    <description>AWS: failed login to the console from $(aws.sourceIPAddress).</description>
    <group>aws_cloudtrail,authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- Without this rule, a failure that lacks responseElements would pass for a login. -->
  <rule id="97408" level="5">
    <if_sid>80202</if_sid>
    <field name="aws.eventName">^ConsoleLogin$</field>
    <field name="aws.errorMessage" type="pcre2">^(?!null\z).</field>
    <regex type="pcre2" negate="yes">"ConsoleLogin":\s*"</regex>
    <description>AWS: failed login to the console: $(aws.errorMessage).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>aws_cloudtrail,authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97400" level="5">
    <if_sid>80202</if_sid>
    <field name="aws.serviceEventDetails.CredentialVerification" type="pcre2">^Failure$</field>
    <description>AWS: failed login to Identity Center from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>aws_cloudtrail,authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97401" level="3">
    <if_sid>80202</if_sid>
    <field name="aws.serviceEventDetails.UserAuthentication" type="pcre2">^Success$</field>
    <description>AWS: login to Identity Center from $(srcip).</description>
    <group>aws_cloudtrail,authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97402" level="5">
    <if_sid>80250</if_sid>
    <field name="aws.errorMessage" type="pcre2">^MultiFactorAuthentication failed</field>
    <description>AWS: wrong second factor of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>aws_cloudtrail,access_denied,authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,despite_trust,</group>
  </rule>

  <rule id="97403" level="10">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^Attach(?:User|Group|Role)Policy$</field>
    <field name="aws.requestParameters.policyArn" type="pcre2">:aws:policy/(?:AdministratorAccess|IAMFullAccess)$</field>
    <description>AWS: $(dstuser) attached the policy $(aws.requestParameters.policyArn).</description>
    <info>Means: A user, group or role can now do anything in the AWS account.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>aws_cloudtrail,admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- The record lacks the group's policies, so its name decides. -->
  <rule id="97404" level="10">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^AddUserToGroup$</field>
    <field name="aws.requestParameters.groupName" type="pcre2">(?i)admin</field>
    <description>AWS: $(dstuser) added a user to the group $(aws.requestParameters.groupName).</description>
    <info>Means: A user joined a group whose name suggests administrators' rights.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>aws_cloudtrail,admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97405" level="7">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:Create(?:AccessKey|LoginProfile|ServiceSpecificCredential)|UploadSSHPublicKey)$</field>
    <description>AWS: $(dstuser) added a credential with $(aws.eventName).</description>
    <mitre><id>T1098.001</id></mitre>
    <group>aws_cloudtrail,key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97406" level="8">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:DeactivateMFADevice|DeleteMfaDeviceForUser)$</field>
    <description>AWS: $(dstuser) removed a second factor.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>aws_cloudtrail,mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97407" level="10">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:Stop(?:Logging|ConfigurationRecorder|EventDataStoreIngestion)|Delete(?:Trail|EventDataStore|FlowLogs|ConfigurationRecorder|Detector))$</field>
    <field name="aws.eventSource" type="pcre2">^(?:cloudtrail|config|ec2|guardduty)\.</field>
    <description>AWS: $(dstuser) turned off logging with $(aws.eventName).</description>
    <info>Means: AWS no longer records or inspects a part of what happens in the account.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>aws_cloudtrail,logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="98445" level="10">
    <if_sid>80253</if_sid>
    <field name="aws.userIdentity.type" type="pcre2">^Root$</field>
    <field name="aws.responseElements.ConsoleLogin" type="pcre2">^Success$</field>
    <description>AWS: root logged in to the console from $(aws.sourceIPAddress).</description>
    <info>Means: Somebody used the account's owner, whose rights nothing can limit.</info>
    <info>Check: Ask the people who hold root's password whether they logged in.</info>
    <info>Do: If not, change root's password and second factor, delete its keys, and contact AWS's support.</info>
    <mitre><id>T1078.004</id></mitre>
    <group>aws_cloudtrail,authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <!-- Users change their own with ChangePassword. -->
  <rule id="98446" level="7">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^UpdateLoginProfile$</field>
    <description>AWS: $(dstuser) set a user's password.</description>
    <mitre><id>T1098</id></mitre>
    <group>aws_cloudtrail,account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98447" level="10">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:Put(?:User|Group|Role)Policy|CreatePolicy(?:Version)?)$</field>
    <regex type="pcre2">$AWS_ALLOWS$AWS_EVERYTHING</regex>
    <description>AWS: $(dstuser) wrote a policy that allows every action.</description>
    <info>Means: Whoever has this policy can do anything to its resources, or give out any right.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>aws_cloudtrail,admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98448" level="8">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:(?:Create|Update)SAMLProvider|CreateOpenIDConnectProvider)$</field>
    <field name="aws.eventSource" type="pcre2">^(?:iam)\.</field>
    <description>AWS: $(dstuser) added or changed an identity provider.</description>
    <mitre><id>T1484.002</id></mitre>
    <group>aws_cloudtrail,key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98449" level="8">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:LeaveOrganization|DeleteAccountPasswordPolicy)$</field>
    <description>AWS: $(dstuser) removed a safeguard of the account with $(aws.eventName).</description>
    <mitre><id>T1562.001</id></mitre>
    <group>aws_cloudtrail,policy_changed,</group>
  </rule>

  <rule id="98450" level="10">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:Disable(?:SecurityHub|Macie)|Delete(?:Analyzer|DeliveryChannel|PublishingDestination)|DisassociateFrom(?:Master|Administrator)Account|StopMonitoringMembers)$</field>
    <description>AWS: $(dstuser) turned off detection with $(aws.eventName).</description>
    <info>Means: A service that looks for attacks or mistakes in AWS no longer reports them.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.001</id></mitre>
    <group>aws_cloudtrail,logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="98451" level="10">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:UpdateDetector|UpdateTrail|PutEventSelectors)$</field>
    <regex type="pcre2">"requestParameters":\s*\{[^{}]*"(?:enable|includeGlobalServiceEvents|isMultiRegionTrail|enableLogFileValidation)":\s*"?false|^(?!.*"includeManagementEvents":\s*"?true).*"includeManagementEvents":\s*"?false</regex>
    <description>AWS: $(dstuser) weakened logging or detection with $(aws.eventName).</description>
    <info>Means: GuardDuty is suspended, or a trail leaves out regions, changes or the proof that it is intact.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>aws_cloudtrail,logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="98452" level="10">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:PutBucket(?:Acl|Policy)|UpdateAssumeRolePolicy|CreateRole|SetRepositoryPolicy|PutResourcePolicy)$</field>
    <regex type="pcre2">groups/global/(?:All|Authenticated)Users|"x-amz-acl":[\s\[]*"(?:public|authenticated)-read|$AWS_ALLOWS$AWS_EVERYBODY</regex>
    <description>AWS: $(dstuser) opened a resource to everybody with $(aws.eventName).</description>
    <info>Means: Anybody on the internet can now use this resource or read its data.</info>
    <info>Check: Ask the person who did it whether it is meant to be public.</info>
    <info>Do: If not, make it private again, lock that account, and find out from the access logs what was read.</info>
    <mitre><id>T1530</id></mitre>
    <group>aws_cloudtrail,data_exposed,</group>
  </rule>

  <rule id="98453" level="8">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:(?:Put|Delete)(?:Bucket|Account)PublicAccessBlock)$</field>
    <regex type="pcre2">"eventName":\s*"Delete|"(?:BlockPublicPolicy|RestrictPublicBuckets|IgnorePublicAcls)":\s*"?false</regex>
    <description>AWS: $(dstuser) lifted the block on public buckets.</description>
    <mitre><id>T1530</id></mitre>
    <group>aws_cloudtrail,data_exposed,</group>
  </rule>

  <rule id="98454" level="8">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:Modify(?:Snapshot|Image|DB(?:Cluster)?Snapshot)Attribute)$</field>
    <regex type="pcre2">"add":\s*\{\s*"items"|"valuesToAdd":[\s\[]*"</regex>
    <match type="pcre2" negate="yes">"invokedBy":\s*"(?!signin\.)</match>
    <description>AWS: $(dstuser) shared a snapshot or image with another account or with everybody.</description>
    <mitre><id>T1537</id></mitre>
    <group>aws_cloudtrail,data_exposed,</group>
  </rule>

  <rule id="98455" level="7">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^AuthorizeSecurityGroupIngress$</field>
    <regex type="pcre2">"(?:fromPort":\s*"?(?:0|22|445|1433|3306|3389|5432|598[56]|6379|27017)\b|ipProtocol":\s*"-1")(?:(?!"ipProtocol").)*?"cidrIp(?:v[46])?":\s*"(?:0\.0\.0\.0|::)/0"</regex>
    <description>AWS: $(dstuser) opened a port for administration or databases to the internet.</description>
    <mitre><id>T1562.007</id></mitre>
    <group>aws_cloudtrail,policy_changed,</group>
  </rule>

  <!-- Single snapshots are left out, because scripts delete old ones every day. -->
  <rule id="98456" level="8">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^(?:Delete(?:Backup(?:Vault(?:LockConfiguration)?|Plan)|RecoveryPoint)|ScheduleKeyDeletion|DisableKey)$</field>
    <match type="pcre2" negate="yes">"invokedBy":\s*"(?!signin\.)</match>
    <description>AWS: $(dstuser) destroyed a backup or the key to data with $(aws.eventName).</description>
    <mitre><id>T1490</id><id>T1485</id></mitre>
    <group>aws_cloudtrail,data_destroyed,</group>
  </rule>

  <rule id="98457" level="7">
    <if_sid>80202</if_sid>
    <field name="aws.completedCall" type="pcre2">^PutBucketVersioning$</field>
    <regex type="pcre2">"Status":\s*"Suspended"</regex>
    <description>AWS: $(dstuser) stopped a bucket from keeping old versions.</description>
    <mitre><id>T1490</id></mitre>
    <group>aws_cloudtrail,data_destroyed,</group>
  </rule>

  <!-- A change, or any call with a permanent key. The console reads all the time after a login.
       This rule comes after the others of its level, which say more. -->
  <rule id="98458" level="7">
    <if_sid>80202</if_sid>
    <field name="aws.userIdentity.type" type="pcre2">^Root$</field>
    <field name="aws.completedCall" type="pcre2">.</field>
    <regex type="pcre2">"eventName":\s*"(?!Get|List|Describe|Head|Lookup|Search|BatchGet|Check|ConsoleLogin)|"accessKeyId":\s*"AKIA</regex>
    <match type="pcre2" negate="yes">"invokedBy":\s*"(?!signin\.)|"AwsServiceEvent"|^(?!.*"AKIA).*"readOnly":\s*"?true</match>
    <description>AWS: root called $(aws.eventName).</description>
    <mitre><id>T1078.004</id></mitre>
    <group>aws_cloudtrail,</group>
  </rule>

  <rule id="80300" level="0" noalert="1">
    <if_sid>80200</if_sid>
    <field name="aws.source">^guardduty$</field>
    <description>GuardDuty: finding.</description>
    <group>aws_guardduty,</group>
  </rule>

  <rule id="80301" level="3">
    <if_sid>80300</if_sid>
    <field name="aws.severity" type="pcre2">^[0-3](?:\.|\z)</field>
    <description>GuardDuty: $(aws.title)</description>
    <group>aws_guardduty,</group>
  </rule>

  <rule id="80302" level="6">
    <if_sid>80300</if_sid>
    <field name="aws.severity" type="pcre2">^[4-6]</field>
    <description>GuardDuty: $(aws.title)</description>
    <group>aws_guardduty,</group>
  </rule>

  <rule id="80303" level="10">
    <if_sid>80300</if_sid>
    <field name="aws.severity" type="pcre2">^(?:[7-9]|10)</field>
    <description>GuardDuty: $(aws.title)</description>
    <info>Means: GuardDuty believes that a key, a machine or data in AWS is in the wrong hands.</info>
    <info>Check: Open the finding in GuardDuty, and ask the owner of the resource that it names.</info>
    <info>Do: If nobody can explain it, deactivate the key or cut the machine off the network.</info>
    <group>aws_guardduty,</group>
  </rule>
</group>

<group name="office365,">
  <rule id="91531" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>office365</decoded_as>
    <description>Microsoft 365: event.</description>
  </rule>

  <rule id="91532" level="2">
    <if_sid>91531</if_sid>
    <field name="office365.RecordType">\d</field>
    <description>Microsoft 365: $(office365.Operation) in $(office365.Workload).</description>
  </rule>

  <rule id="91533" level="3">
    <if_sid>91532</if_sid>
    <field name="office365.RecordType">^1$</field>
    <description>Microsoft 365: $(office365.Operation) in Exchange's administration.</description>
    <group>ExchangeAdmin,</group>
  </rule>

  <rule id="91539" level="3">
    <if_sid>91532</if_sid>
    <field name="office365.RecordType">^8$</field>
    <description>Microsoft 365: $(office365.Operation) in Entra ID.</description>
    <group>AzureActiveDirectory,</group>
  </rule>

  <rule id="91545" level="2">
    <if_sid>91532</if_sid>
    <field name="office365.RecordType">^15$</field>
    <description>Microsoft 365: $(office365.Operation) in a sign-in.</description>
    <group>AzureActiveDirectoryStsLogon,</group>
  </rule>

  <rule id="97420" level="5">
    <if_sid>91545</if_sid>
    <field name="office365.signInResult" type="pcre2" negate="yes">^(?:$ENTRA_PROMPT|$ENTRA_SESSION|$ENTRA_FAULT|$ENTRA_BLOCKED|UserLoggedIn)\z|$ENTRA_NAMES</field>
    <description>Microsoft 365: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>AzureActiveDirectoryStsLogon,authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97421" level="5">
    <if_sid>97420</if_sid>
    <field name="office365.signInResult" type="pcre2">^(?:50034|UserAccountNotFound)$</field>
    <description>Microsoft 365: login attempt of the unknown user $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>AzureActiveDirectoryStsLogon,authentication_failed,invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97431" level="4">
    <if_sid>91545</if_sid>
    <field name="office365.signInResult" type="pcre2">$ENTRA_BLOCKED|^BlockedBy</field>
    <description>Microsoft 365: a policy blocked $(dstuser).</description>
    <group>AzureActiveDirectoryStsLogon,access_denied,</group>
  </rule>

  <!-- 50140 is the question "Stay signed in?", which follows the last factor. -->
  <rule id="97422" level="2">
    <if_sid>91545</if_sid>
    <field name="office365.Operation" type="pcre2">^UserLoggedIn$</field>
    <field name="office365.signInResult" type="pcre2">^(?:UserLoggedIn|50140|KmsiInterrupt)$</field>
    <description>Microsoft 365: $(dstuser) logged in.</description>
    <group>AzureActiveDirectoryStsLogon,authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97423" level="10">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">$ENTRA_ADMIN</field>
    <description>Microsoft 365: $(dstuser) granted a directory role to $(office365.ObjectId).</description>
    <info>Means: An account got a role that administers your Microsoft tenant or a part of it.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>AzureActiveDirectory,admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97424" level="7">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">$ENTRA_KEY</field>
    <description>Microsoft 365: $(dstuser) added or changed an application's credentials.</description>
    <mitre><id>T1098.001</id></mitre>
    <group>AzureActiveDirectory,key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97425" level="8">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">$ENTRA_MFA</field>
    <description>Microsoft 365: $(dstuser) removed a second factor of $(office365.ObjectId).</description>
    <mitre><id>T1556.006</id></mitre>
    <group>AzureActiveDirectory,mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97426" level="10">
    <if_sid>91533</if_sid>
    <field name="office365.completedOperation" type="pcre2">^Add-RoleGroupMember$</field>
    <description>Microsoft 365: $(dstuser) added a member to Exchange's role group $(office365.ObjectId).</description>
    <info>Means: An account can now administer Exchange, and may be able to read others' mail.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>ExchangeAdmin,admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <!-- Parameters is a list of objects with Name and Value, in either order. -->
  <rule id="97427" level="10">
    <if_sid>91533</if_sid>
    <field name="office365.completedOperation" type="pcre2">^Set-(?:AdminAuditLogConfig|Mailbox)$</field>
    <field name="office365.Parameters" type="pcre2">"Name":\s*"(?:UnifiedAuditLogIngestion|AdminAuditLog|Audit)Enabled",\s*"Value":\s*"False"|"Value":\s*"False",\s*"Name":\s*"(?:UnifiedAuditLogIngestion|AdminAuditLog|Audit)Enabled"</field>
    <description>Microsoft 365: $(dstuser) turned off auditing with $(office365.Operation).</description>
    <info>Means: Microsoft 365 no longer records what happens in the tenant or in a mailbox.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>ExchangeAdmin,logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97428" level="10">
    <if_sid>91533</if_sid>
    <field name="office365.completedOperation" type="pcre2">^Set-(?:OrganizationConfig|MailboxAuditBypassAssociation)$</field>
    <field name="office365.Parameters" type="pcre2">"Name":\s*"Audit(?:Disabled|BypassEnabled)",\s*"Value":\s*"True"|"Value":\s*"True",\s*"Name":\s*"Audit(?:Disabled|BypassEnabled)"</field>
    <description>Microsoft 365: $(dstuser) exempted mailboxes from auditing with $(office365.Operation).</description>
    <info>Means: Access to mailboxes is no longer recorded, for one account or for all.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>ExchangeAdmin,logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97429" level="8">
    <if_sid>91533</if_sid>
    <field name="office365.completedOperation" type="pcre2">^(?:New|Set)-(?:InboxRule|TransportRule|Mailbox)$</field>
    <field name="office365.Parameters" type="pcre2">"Name":\s*"(?:(?:Forward|Redirect|BlindCopy|Copy)\w*To|AddToRecipients|Forwarding\w*Address)",\s*"Value":\s*"(?:[^"\\]|\\.)+"|"Value":\s*"(?:[^"\\]|\\.)+",\s*"Name":\s*"(?:(?:Forward|Redirect|BlindCopy|Copy)\w*To|AddToRecipients|Forwarding\w*Address)"</field>
    <description>Microsoft 365: $(dstuser) set up mail forwarding with $(office365.Operation).</description>
    <mitre><id>T1114.003</id></mitre>
    <group>ExchangeAdmin,mail_forwarding,</group>
  </rule>

  <rule id="97430" level="8">
    <if_sid>91532</if_sid>
    <field name="office365.completedOperation" type="pcre2">^UpdateInboxRules$</field>
    <field name="office365.OperationProperties" type="pcre2">ActionType\\":\s*\\"(?:Forward|Redirect)</field>
    <description>Microsoft 365: $(dstuser) set up mail forwarding in Outlook.</description>
    <mitre><id>T1114.003</id></mitre>
    <group>mail_forwarding,</group>
  </rule>

  <rule id="98459" level="10">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">$ENTRA_FEDERATION</field>
    <description>Microsoft 365: $(dstuser) changed who may vouch for the users of the tenant.</description>
    <info>Means: Another identity provider, authority or partner can now vouch for your users or administer them.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, undo it, lock that account, and end the sessions of all administrators.</info>
    <mitre><id>T1484.002</id></mitre>
    <group>AzureActiveDirectory,key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98460" level="8">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">$ENTRA_CONSENT</field>
    <regex type="pcre2">$ENTRA_WIDE_SCOPE</regex>
    <description>Microsoft 365: $(dstuser) gave an application access to mail, files or the directory.</description>
    <mitre><id>T1528</id><id>T1098.003</id></mitre>
    <group>AzureActiveDirectory,key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98461" level="8">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">^Update user\b</field>
    <regex type="pcre2">$ENTRA_NO_FACTOR</regex>
    <description>Microsoft 365: $(dstuser) removed all of a user's second factors, or the duty to use one.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>AzureActiveDirectory,mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98462" level="7">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">^Admin registered security info</field>
    <description>Microsoft 365: $(dstuser) added a second factor or an access pass to another user's account.</description>
    <mitre><id>T1098.005</id></mitre>
    <group>AzureActiveDirectory,key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98463" level="8">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">$ENTRA_POLICY</field>
    <description>Microsoft 365: $(dstuser) removed a policy that guards logins.</description>
    <mitre><id>T1556.009</id></mitre>
    <group>AzureActiveDirectory,mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98464" level="8">
    <if_sid>91539</if_sid>
    <field name="office365.completedOperation" type="pcre2">(?i)^Update conditional access policy</field>
    <regex type="pcre2">$ENTRA_DISABLED</regex>
    <description>Microsoft 365: $(dstuser) disabled a policy that guards logins.</description>
    <mitre><id>T1556.009</id></mitre>
    <group>AzureActiveDirectory,mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98465" level="10">
    <if_sid>91533</if_sid>
    <field name="office365.completedOperation" type="pcre2">^New-ManagementRoleAssignment$</field>
    <field name="office365.Parameters" type="pcre2">(?i)ApplicationImpersonation|Mailbox Import Export</field>
    <description>Microsoft 365: $(dstuser) granted a role that opens all mailboxes.</description>
    <info>Means: An account can now read or export anybody's mail.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.002</id></mitre>
    <group>ExchangeAdmin,admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98466" level="8">
    <if_sid>91533</if_sid>
    <field name="office365.completedOperation" type="pcre2">^(?:New|Set)-InboxRule$</field>
    <field name="office365.Parameters" type="pcre2">(?i)"DeleteMessage",\s*"Value":\s*"True"|"True",\s*"Name":\s*"DeleteMessage"|"Value":\s*"[^"]*(?:RSS (?:Feeds|Subscriptions)|Conversation History)"</field>
    <description>Microsoft 365: $(dstuser) made a rule that deletes or hides incoming mail.</description>
    <mitre><id>T1564.008</id></mitre>
    <group>ExchangeAdmin,</group>
  </rule>

  <rule id="98467" level="8">
    <if_sid>91532, 91533</if_sid>
    <field name="office365.completedOperation" type="pcre2">^(?:Remove|Disable)-(?:AntiPhish|MalwareFilter|SafeLinks|SafeAttachment|HostedContentFilter|Dlp\w*|UnifiedAuditLogRetention|RetentionCompliance)(?:Policy|Rule)$</field>
    <description>Microsoft 365: $(dstuser) removed a protection with $(office365.Operation).</description>
    <mitre><id>T1562.001</id></mitre>
    <group>policy_changed,</group>
  </rule>

  <rule id="98468" level="7">
    <if_sid>91532, 91533</if_sid>
    <field name="office365.completedOperation" type="pcre2">^(?:SearchExported|New-MailboxExportRequest)$</field>
    <description>Microsoft 365: $(dstuser) exported a mailbox or the results of a search through all data.</description>
    <mitre><id>T1114.002</id></mitre>
    <group>data_exposed,</group>
  </rule>

  <rule id="98469" level="7">
    <if_sid>91532</if_sid>
    <field name="office365.completedOperation" type="pcre2">^SharingPolicyChanged$</field>
    <regex type="pcre2">(?i)"NewValue":\s*"(?:ExternalUserAndGuestSharing|ExtranetWithShareByLink)"|"ShareUsingAnonymousLinks",\s*(?:"OldValue":\s*"\w*",\s*)?"NewValue":\s*"True"</regex>
    <description>Microsoft 365: $(dstuser) allowed links that open files without a login.</description>
    <mitre><id>T1567</id></mitre>
    <group>data_exposed,</group>
  </rule>

  <!-- Where the tenant allows such links, users make them every day. -->
  <rule id="98470" level="5">
    <if_sid>91532</if_sid>
    <field name="office365.completedOperation" type="pcre2">^AnonymousLinkCreated$</field>
    <description>Microsoft 365: $(dstuser) made a link that opens $(office365.ObjectId) without a login.</description>
    <mitre><id>T1567</id></mitre>
    <group>data_exposed,</group>
  </rule>
</group>

<group name="azure,">
  <rule id="87801" level="2">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="azure_tag">azure-log-analytics</field>
    <description>Azure: record of Log Analytics.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="87802" level="2">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="azure_tag">azure-ad-graph</field>
    <description>Azure: record of Entra ID.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="87803" level="2">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="azure_tag">azure-storage</field>
    <description>Azure: record from a storage account.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="87810" level="2">
    <if_sid>87801</if_sid>
    <field name="Type">^AzureActivity$</field>
    <description>Azure: entry of the activity log.</description>
  </rule>
</group>

<group name="ms-graph,">
  <rule id="99500" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="integration">^ms-graph$</field>
    <description>Microsoft Graph: event.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="99501" level="3">
    <if_sid>99500</if_sid>
    <field name="ms-graph.relationship">^alerts</field>
    <description>Microsoft Graph: security alert.</description>
  </rule>
</group>

<group name="azure,entra,">
  <!-- With level 1, this rule is tried after your own rules below the modules' parents. -->
  <rule id="97440" level="1" noalert="1">
    <if_sid>87801, 87802, 87803, 87810, 99500, 98800</if_sid>
    <decoded_as>azure</decoded_as>
    <description>Entra ID: record.</description>
  </rule>

  <rule id="97441" level="5">
    <if_sid>97440</if_sid>
    <field name="azure.signInCode" type="pcre2" negate="yes">^(?:$ENTRA_PROMPT|$ENTRA_SESSION|$ENTRA_FAULT|$ENTRA_BLOCKED|0|\D.*)\z</field>
    <description>Entra ID: failed login of $(dstuser), with code $(azure.signInCode).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97442" level="5">
    <if_sid>97441</if_sid>
    <field name="azure.signInCode" type="pcre2">^50034$</field>
    <description>Entra ID: login attempt of the unknown user $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97443" level="2">
    <if_sid>97440</if_sid>
    <field name="azure.signInCode" type="pcre2">^0$</field>
    <description>Entra ID: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97444" level="4">
    <if_sid>97440</if_sid>
    <field name="azure.signInCode" type="pcre2">$ENTRA_BLOCKED</field>
    <description>Entra ID: a policy blocked $(dstuser).</description>
    <group>access_denied,</group>
  </rule>

  <rule id="97445" level="10">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">$ENTRA_ADMIN</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Entra ID: $(dstuser) granted a directory role.</description>
    <info>Means: An account got a role that administers your Microsoft tenant or a part of it.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97446" level="7">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">$ENTRA_KEY</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Entra ID: $(dstuser) added or changed an application's credentials.</description>
    <mitre><id>T1098.001</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97447" level="8">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">$ENTRA_MFA</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Entra ID: $(dstuser) removed a second factor.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97448" level="10">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.(?:insights|aadiam)/(?:diagnosticSettings|logProfiles)/delete$</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Azure: $(dstuser) deleted a setting that exports logs.</description>
    <info>Means: The logs of an Azure resource or of Entra ID no longer reach their store.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97449" level="4">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.authorization/roleAssignments/write$</field>
    <field name="azure.result" type="pcre2">(?i)^succe</field>
    <description>Azure: $(dstuser) assigned a role.</description>
    <group>account_changed,</group>
  </rule>

  <!-- The role is in the record of the request's start, which has no outcome. -->
  <rule id="97450" level="10">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.authorization/roleAssignments/write$</field>
    <field name="azure.result" type="pcre2">(?i)^(?:start|succe)</field>
    <field name="azure.assignedRole" type="pcre2">(?i)^(?:8e3af657|b24988ac|18d7d88d)</field>
    <description>Azure: $(dstuser) asked to assign the role Owner, Contributor or User Access Administrator.</description>
    <info>Means: An account is getting full control of resources in Azure.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97451" level="10">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.authorization/elevateAccess/action$</field>
    <field name="azure.result" type="pcre2">(?i)^succe</field>
    <description>Azure: $(dstuser) became User Access Administrator of all subscriptions.</description>
    <info>Means: A global administrator can now give anybody any right in all Azure subscriptions.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, remove the role at the root scope, lock the account, and review the role assignments since.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98471" level="10">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">$ENTRA_FEDERATION</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Entra ID: $(dstuser) changed who may vouch for the users of the tenant.</description>
    <info>Means: Another identity provider, authority or partner can now vouch for your users or administer them.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, undo it, lock that account, and end the sessions of all administrators.</info>
    <mitre><id>T1484.002</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98472" level="8">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">$ENTRA_CONSENT</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <regex type="pcre2">$ENTRA_WIDE_SCOPE</regex>
    <description>Entra ID: $(dstuser) gave an application access to mail, files or the directory.</description>
    <mitre><id>T1528</id><id>T1098.003</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98473" level="8">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">^Update user\b</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <regex type="pcre2">$ENTRA_NO_FACTOR</regex>
    <description>Entra ID: $(dstuser) removed all of a user's second factors, or the duty to use one.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98474" level="7">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">^Admin registered security info</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Entra ID: $(dstuser) added a second factor or an access pass to another user's account.</description>
    <mitre><id>T1098.005</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98475" level="8">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">$ENTRA_POLICY</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Entra ID: $(dstuser) removed a policy that guards logins.</description>
    <mitre><id>T1556.009</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98476" level="8">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^Update conditional access policy</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <regex type="pcre2">$ENTRA_DISABLED</regex>
    <description>Entra ID: $(dstuser) disabled a policy that guards logins.</description>
    <mitre><id>T1556.009</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98477" level="8">
    <if_sid>97440</if_sid>
    <regex type="pcre2">^(?=.*"riskEventType")(?=.*"riskLevel":\s*"high").*"riskState":\s*"(?:atRisk|confirmedCompromised)"</regex>
    <description>Entra ID: the account $(dstuser) is at high risk.</description>
    <mitre><id>T1078.004</id></mitre>
  </rule>

  <rule id="98478" level="10">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.security/pricings/write$</field>
    <field name="azure.result" type="pcre2">(?i)^(?:start|succe)</field>
    <regex type="pcre2">(?i)"pricingTier\\*":\s*\\*"Free</regex>
    <description>Azure: $(dstuser) asked to turn off a plan of Defender for Cloud.</description>
    <info>Means: Defender for Cloud no longer looks for attacks on one kind of resource.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.001</id></mitre>
    <group>logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="98479" level="8">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.(?:(?:recoveryServices/vaults(?:/[\w/]+/protectedItems)?|dataProtection/backupVaults(?:/backupInstances)?|operationalInsights/workspaces|authorization/locks)/delete|keyVault/[\w/]+/purge/action)$</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Azure: $(dstuser) deleted backups, logs, keys or a lock that guards them.</description>
    <mitre><id>T1490</id><id>T1485</id></mitre>
    <group>data_destroyed,</group>
  </rule>

  <rule id="98480" level="10">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.storage/storageAccounts/blobServices/containers/write$</field>
    <field name="azure.result" type="pcre2">(?i)^(?:start|succe)</field>
    <regex type="pcre2">(?i)"publicAccess\\*":\s*\\*"(?:Blob|Container)</regex>
    <description>Azure: $(dstuser) asked to open a storage container to everybody.</description>
    <info>Means: Anybody on the internet can now use this resource or read its data.</info>
    <info>Check: Ask the person who did it whether it is meant to be public.</info>
    <info>Do: If not, make it private again, lock that account, and find out from the access logs what was read.</info>
    <mitre><id>T1530</id></mitre>
    <group>data_exposed,</group>
  </rule>

  <rule id="98481" level="7">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.compute/(?:disks|snapshots)/beginGetAccess/action$</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Azure: $(dstuser) made a link that downloads a disk.</description>
    <mitre><id>T1537</id></mitre>
    <group>data_exposed,</group>
  </rule>

  <rule id="98482" level="7">
    <if_sid>97440</if_sid>
    <field name="azure.operation" type="pcre2">(?i)^microsoft\.compute/virtualMachines/runCommand/action$</field>
    <field name="azure.result" type="pcre2">(?i)^(?:succe|0\z)</field>
    <description>Azure: $(dstuser) ran a command in a virtual machine without logging in to it.</description>
    <mitre><id>T1651</id></mitre>
  </rule>
</group>

<group name="github,git,">
  <rule id="91100" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>github</decoded_as>
    <description>GitHub: entry of the audit log.</description>
  </rule>

  <rule id="98483" level="10">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^(?:org|business)\.disable_(?:two_factor_requirement|saml|oidc)$</field>
    <description>GitHub: $(dstuser) turned off the duty to use a second factor or single sign-on.</description>
    <info>Means: A stolen password is now enough to reach your organisation's code.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, remove that owner, and review the members who have joined since.</info>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98484" level="8">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^(?:ip_allow_list\.disable|org\.disable_oauth_app_restrictions|(?:org|business)\.update_saml_provider_settings)$</field>
    <description>GitHub: $(dstuser) changed who can get in, with $(github.action).</description>
    <mitre><id>T1556</id></mitre>
    <group>policy_changed,</group>
  </rule>

  <rule id="98485" level="10">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^org\.(?:add|update)_member$</field>
    <field name="github.permission" type="pcre2">^(?:admin|owner)$</field>
    <description>GitHub: $(dstuser) made $(github.user) an owner of the organisation.</description>
    <info>Means: An account now controls all repositories, members and settings of the organisation or enterprise.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, remove both accounts, and revoke the tokens and keys that they have added.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98486" level="10">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^business\.add_admin$</field>
    <description>GitHub: $(dstuser) made $(github.user) an owner of the enterprise.</description>
    <info>Means: An account now controls all repositories, members and settings of the organisation or enterprise.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, remove both accounts, and revoke the tokens and keys that they have added.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98487" level="7">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^(?:public_key|integration_installation)\.create$</field>
    <description>GitHub: $(dstuser) added a key or installed an app.</description>
    <mitre><id>T1098.001</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98488" level="10">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^repo\.access$</field>
    <field name="github.visibility" type="pcre2">(?i)^public$</field>
    <description>GitHub: $(dstuser) made the repository $(github.repo) public.</description>
    <info>Means: Anybody can now read this repository with its whole history.</info>
    <info>Check: Ask the person who did it whether it is meant to be public.</info>
    <info>Do: If not, make it private again, and replace every password and key that it has ever held.</info>
    <mitre><id>T1567.001</id></mitre>
    <group>data_exposed,</group>
  </rule>

  <rule id="98489" level="8">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^repo\.transfer_outgoing$</field>
    <description>GitHub: $(dstuser) gave the repository $(github.repo) to another owner.</description>
    <mitre><id>T1537</id></mitre>
    <group>data_exposed,</group>
  </rule>

  <rule id="98490" level="7">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^repo\.destroy$</field>
    <description>GitHub: $(dstuser) deleted the repository $(github.repo).</description>
    <mitre><id>T1485</id></mitre>
    <group>data_destroyed,</group>
  </rule>

  <rule id="98491" level="8">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^(?:(?:protected_branch|repository_ruleset)\.destroy|environment\.remove_protection_rule)$</field>
    <description>GitHub: $(dstuser) removed the protection of a branch or environment.</description>
    <mitre><id>T1562.001</id></mitre>
    <group>policy_changed,</group>
  </rule>

  <rule id="98492" level="8">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">secret_scanning(?:_push_protection)?(?:_new_repos)?[._]disabled?(?:_for_new_repos)?$|\.advanced_security_disabled</field>
    <description>GitHub: $(dstuser) turned off the search for secrets or flaws, with $(github.action).</description>
    <mitre><id>T1562.001</id></mitre>
    <group>policy_changed,</group>
  </rule>

  <rule id="98493" level="10">
    <if_sid>91100</if_sid>
    <field name="github.action" type="pcre2">^audit_log_streaming\.destroy$</field>
    <description>GitHub: $(dstuser) deleted a stream of the audit log.</description>
    <info>Means: GitHub's audit log no longer reaches its store.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>
</group>

<group name="gcp,">
  <rule id="65000" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>gcp</decoded_as>
    <description>Google Cloud: event.</description>
    <group>catch_all,</group>
  </rule>

  <!-- Cloud Logging writes google.login.LoginService.loginFailure, and the Reports API login_failure. -->
  <rule id="97460" level="5">
    <if_sid>65000</if_sid>
    <field name="gcp.call" type="pcre2">\.(?:loginFailure|samlLoginFailed)$|^login_failure$</field>
    <description>Google: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97461" level="3">
    <if_sid>65000</if_sid>
    <field name="gcp.call" type="pcre2">\.(?:loginSuccess|samlLoginSucceeded)$|^login_success$</field>
    <description>Google: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97462" level="5">
    <if_sid>65000</if_sid>
    <field name="gcp.call" type="pcre2">\.login(?:Challenge|Verification)$|^login_(?:challenge|verification)$</field>
    <regex type="pcre2">"value": ?"(?:incorrect_answer_entered|Challenge Failed)</regex>
    <description>Google: $(dstuser) failed a login challenge.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,despite_trust,</group>
  </rule>

  <rule id="97463" level="7">
    <if_sid>65000</if_sid>
    <field name="gcp.call" type="pcre2">LoginService\.(?:suspicious|govAttack|accountDisabled(?:PasswordLeak|Hijacked))|^(?:suspicious_\w*login|gov_attack|account_disabled_(?:password_leak|hijacked))</field>
    <description>Google: an account is at risk: $(gcp.call).</description>
    <mitre><id>T1078.004</id></mitre>
  </rule>

  <rule id="97464" level="10">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">AdminService\.(?:grantAdminPrivilege|assignRole)$|^(?:GRANT_ADMIN_PRIVILEGE|ASSIGN_ROLE)$</field>
    <description>Google: $(dstuser) granted an administrator's role in Workspace.</description>
    <info>Means: An account can now administer your Google Workspace or a part of it.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97465" level="10">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">(?i)SetIamPolicy$</field>
    <field name="gcp.protoPayload.serviceData.policyDelta.bindingDeltas" type="pcre2">\{(?=(?:$JSON_VALUE|[^{}"])*"action":\s*"ADD")(?:$JSON_VALUE|[^{}"])*"role":\s*"roles/(?:owner|editor|iam\.securityAdmin|resourcemanager\.\w+Admin)"</field>
    <description>Google: $(dstuser) granted a role that controls a project, folder or organisation.</description>
    <info>Means: An account can now change everything in a part of your Google Cloud.</info>
    <info>Check: Ask the person who granted it whether it was planned.</info>
    <info>Do: If not, take it back, and lock both accounts and end their sessions.</info>
    <mitre><id>T1098.003</id></mitre>
    <group>admin_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97466" level="7">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">\.(?:Create|Upload)ServiceAccountKey$|^storage\.hmacKeys\.create$</field>
    <description>Google: $(dstuser) added a key to a service account.</description>
    <mitre><id>T1098.001</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97467" level="8">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">\.(?:2svDisable|turnOff2StepVerification|unenrollUserFromStrongAuth)$|^(?:2sv_disable|TURN_OFF_2_STEP_VERIFICATION|UNENROLL_USER_FROM_STRONG_AUTH)$</field>
    <description>Google: $(dstuser) turned off two-step verification.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="97468" level="10">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">^google\.logging\..*\.Delete(?:Sink|Bucket|Log)$</field>
    <description>Google: $(dstuser) deleted a log, its sink or its bucket.</description>
    <info>Means: Logs of Google Cloud were destroyed, or no longer reach their store.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, restore the sink or bucket, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97469" level="10">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">\.UpdateSink$</field>
    <field name="gcp.protoPayload.request.sink.disabled" type="pcre2">^true$</field>
    <description>Google: $(dstuser) disabled a log sink.</description>
    <info>Means: Logs of Google Cloud no longer reach their store.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97470" level="10">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">(?i)SetIamPolicy$</field>
    <field name="gcp.protoPayload.serviceData.policyDelta.auditConfigDeltas" type="pcre2">"action":\s*"REMOVE"</field>
    <description>Google: $(dstuser) removed a setting of the audit logs.</description>
    <info>Means: Google Cloud may no longer record who reads or changes data in a service.</info>
    <info>Check: Ask the person who did it whether it was planned.</info>
    <info>Do: If not, turn it on again, lock that account, and review all that it did before.</info>
    <mitre><id>T1562.008</id></mitre>
    <group>logging_disabled,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97471" level="8">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">\.emailForwardingOutOfDomain$|^email_forwarding_out_of_domain$</field>
    <description>Google: $(dstuser) set up mail forwarding to another domain.</description>
    <mitre><id>T1114.003</id></mitre>
    <group>mail_forwarding,</group>
  </rule>

  <!-- Public web services need the role of an invoker. -->
  <rule id="98494" level="10">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">(?i)SetIam(?:Policy|Permissions)$</field>
    <field name="gcp.protoPayload.serviceData.policyDelta.bindingDeltas" type="pcre2">\{(?=(?:$JSON_VALUE|[^{}"])*"action":\s*"ADD")(?![^{}]*\.invoker")(?:$JSON_VALUE|[^{}"])*"member":\s*"all(?:Authenticated)?Users"</field>
    <description>Google: $(dstuser) opened a resource to everybody.</description>
    <info>Means: Anybody on the internet can now use this resource or read its data.</info>
    <info>Check: Ask the person who did it whether it is meant to be public.</info>
    <info>Do: If not, make it private again, lock that account, and find out from the access logs what was read.</info>
    <mitre><id>T1530</id></mitre>
    <group>data_exposed,</group>
  </rule>

  <rule id="98495" level="8">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">(?i)SetIamPolicy$</field>
    <field name="gcp.protoPayload.serviceData.policyDelta.bindingDeltas" type="pcre2">\{(?=(?:$JSON_VALUE|[^{}"])*"action":\s*"ADD")(?:$JSON_VALUE|[^{}"])*"role":\s*"roles/iam\.serviceAccount(?:TokenCreator|KeyAdmin)"</field>
    <description>Google: $(dstuser) let an account act as a service account.</description>
    <mitre><id>T1098.003</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98496" level="8">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">\.(?:CreateWork(?:loadIdentity|force)PoolProvider|authorizeApiClientAccess|changeSsoSettings|toggleSsoEnabled)$|^(?:AUTHORIZE_API_CLIENT_ACCESS|CHANGE_SSO_SETTINGS|TOGGLE_SSO_ENABLED)$</field>
    <description>Google: $(dstuser) let an identity provider or an application act for the organisation's users.</description>
    <mitre><id>T1484.002</id></mitre>
    <group>key_added,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98497" level="8">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">\.(?:enforce|allow)StrongAuthentication$|^(?:ENFORCE|ALLOW)_STRONG_AUTHENTICATION$</field>
    <regex type="pcre2">"NEW_VALUE",[^{}]*"value":\s*"false"|"value":\s*"false",[^{}]*"NEW_VALUE"</regex>
    <description>Google: $(dstuser) turned off the duty to use two-step verification.</description>
    <mitre><id>T1556.006</id></mitre>
    <group>mfa_removed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98498" level="8">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">\.(?:createEmailMonitor|customerTakeoutInitiated)$|^(?:CREATE_EMAIL_MONITOR|CUSTOMER_TAKEOUT_INITIATED)$</field>
    <description>Google: $(dstuser) began to copy a user's mail or all of the organisation's data.</description>
    <mitre><id>T1114.002</id></mitre>
    <group>data_exposed,</group>
  </rule>

  <rule id="98499" level="7">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">compute\.firewalls\.(?:insert|patch|update)$</field>
    <regex type="pcre2">^(?=.*"sourceRanges":[^\]]*"(?:0\.0\.0\.0|::)/0").*"allowed?s?":.*?(?:"ports":[^\]]*"(?:22|445|1433|3306|3389|5432|598[56]|6379|27017|[01]-65535)"|"IPProtocol":\s*"all")</regex>
    <description>Google: $(dstuser) opened a port for administration or databases to the internet.</description>
    <mitre><id>T1562.007</id></mitre>
    <group>policy_changed,</group>
  </rule>

  <rule id="98427" level="8">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">^cloudsql\.backupRuns\.delete$|\.(?:DeleteBackup(?:Vault|Plan)|DestroyCryptoKeyVersion)$|^DestroyCryptoKeyVersion$</field>
    <description>Google: $(dstuser) destroyed a backup or the key to data.</description>
    <mitre><id>T1490</id><id>T1485</id></mitre>
    <group>data_destroyed,</group>
  </rule>

  <rule id="98275" level="0" accuracy="0" noalert="1">
    <if_sid>65000</if_sid>
    <field name="gcp.completedCall" type="pcre2">.</field>
    <description>Google Cloud: audit record of a completed call.</description>
    <group>routine,</group>
  </rule>
</group>
