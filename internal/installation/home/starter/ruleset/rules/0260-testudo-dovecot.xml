<!--
  Product: Dovecot
  Send: the journal, syslog or Dovecot's own log file
  Detects: failed and good logins, many passwords in one connection, fatal errors
  Basis: the real program
-->
<!-- Dovecot 1.x to 2.4. Mail programs log in every few minutes, so a login raises no alert.
     LOGIN is the start of a line of a login service, AUTH that of the authentication service,
     which needs auth_verbose = yes. -->
<var name="LOGIN">^(?:[\w@ :-]+-login: )?(?:Info: )?</var>
<var name="AUTH">^(?:(?:[\w@ :-]+ )?auth(?:-worker)?[:(]|Info: (?:conn unix:|[\w -]*\w\())</var>

<group name="dovecot,">
  <rule id="9700" level="0">
    <decoded_as>dovecot</decoded_as>
    <description>Dovecot: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="9701" level="2">
    <if_sid>9700</if_sid>
    <regex type="pcre2">$LOGIN</regex>
    <regex type="pcre2">(?:(?:Login|Logged in): |proxy\([^\s()]+\): [Ss]tarted proxying to )</regex>
    <description>Dovecot: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="9702" level="5">
    <if_sid>9700</if_sid>
    <regex type="pcre2">$AUTH.*: (?i:Password mismatch|invalid credentials|pam_authenticate\(\) failed: (?:Auth|Permission denied))</regex>
    <description>Dovecot: wrong password from $(srcip).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="9705" level="5">
    <if_sid>9700</if_sid>
    <regex type="pcre2">$LOGIN</regex>
    <regex type="pcre2">(?:(?:Disconnected|Aborted login)(?:: Inactivity)?: user=\<.+>, method=</regex>
    <regex type="pcre2">|(?!Info: )[A-Z][a-z]+[ :][^\<]*\((?:auth failed|authorization failed|proxy dest auth failed|user disabled|password expired|[1-9]\d* authentication attempts))</regex>
    <description>Dovecot: login from $(srcip) failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>invalid_login,authentication_failed,dovecot_refused,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- With several databases, a good login can write this line too. -->
  <rule id="97030" level="5">
    <if_sid>9700</if_sid>
    <regex type="pcre2">$AUTH.*: (?i:unknown user|User not known)</regex>
    <description>Dovecot: a password database doesn't know the user.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98520" level="10">
    <if_sid>9705</if_sid>
    <regex type="pcre2">^[^\<]*\(auth failed, (?:[89]|\d\d+) attempts</regex>
    <description>Dovecot: $(srcip) tried many passwords in one connection.</description>
    <info>Means: One connection tried many passwords for mailboxes, as in password guessing.</info>
    <info>Check: See whether the address is a user's device with an outdated password, and whether it has logged in since.</info>
    <info>Do: Correct the device, or else block the address and change the password of any mailbox that it got into.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="9750" level="10" frequency="7" timeframe="240">
    <if_matched_sid>9702</if_matched_sid>
    <same_srcip />
    <description>Dovecot: many wrong passwords from $(srcip).</description>
    <info>Means: One address keeps sending wrong passwords for mailboxes.</info>
    <info>Check: See whether the address is a user's device with an outdated password, and whether it has logged in since.</info>
    <info>Do: Correct the device, or else block the address and change the password of any mailbox that it got into.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,dovecot_guessing,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- Rule 9750 needs one attempt less, and its alert starts this count again. So an attack
       raises only one of the two. -->
  <rule id="9751" level="10" frequency="8" timeframe="240">
    <if_sid>9705</if_sid>
    <if_matched_group>dovecot_refused|dovecot_guessing</if_matched_group>
    <same_srcip />
    <description>Dovecot: many failed logins from $(srcip).</description>
    <info>Means: One address keeps failing to log in to mailboxes.</info>
    <info>Check: See whether the address is a user's device with an outdated password, and whether it has logged in since.</info>
    <info>Do: Correct the device, or else block the address and change the password of any mailbox that it got into.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="9707" level="2">
    <if_sid>9700</if_sid>
    <regex type="pcre2">$LOGIN</regex>
    <regex type="pcre2">(?:Disconnected: )?(?:Aborted login|Login aborted)</regex>
    <description>Dovecot: $(srcip) left without logging in.</description>
  </rule>

  <rule id="9706" level="1">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^\S+ (?:Disconnected|Logged out|Connection closed)</regex>
    <description>Dovecot: a session ended.</description>
  </rule>

  <rule id="9703" level="3">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^(?:\w+: )?Dovecot v.* starting up</regex>
    <description>Dovecot: the server started.</description>
  </rule>

  <rule id="97031" level="7">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^(?!auth)(?:\S+ )?Error: .* failed: No space left on device</regex>
    <description>Dovecot: the disk is full.</description>
    <group>low_diskspace,</group>
  </rule>

  <rule id="9704" level="7">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^(?:\S+ )?(?:Fatal|Panic): </regex>
    <description>Dovecot: a process ended with a fatal error.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98267" level="0" accuracy="0" noalert="1">
    <if_sid>9700</if_sid>
    <regex type="pcre2">^(?:(?:lmtp|lda|imap|indexer-worker)\(\S+ )?(?:Info: )?(?:Connect from |Disconnect from |(?:sieve: )?msgid=|Indexed \d+ messages|(?:expunge|delete|save|flag_change): box=|copy from )</regex>
    <description>Dovecot: delivery or change of a mail.</description>
    <group>routine,</group>
  </rule>
</group>
