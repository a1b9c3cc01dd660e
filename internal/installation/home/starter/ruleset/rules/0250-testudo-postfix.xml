<!--
  Product: Postfix
  Send: the journal, syslog or `maillog_file`
  Detects: failed and good logins, relay attempts, rejected mail, accounts that send very many
    mails, fatal errors
  Basis: the real program
-->
<!--
  Postfix. The field "id" is the SMTP status with which a mail was rejected.
-->
<group name="syslog,postfix,">
  <rule id="3300" level="0">
    <decoded_as>postfix-reject</decoded_as>
    <description>Postfix: mail rejected.</description>
  </rule>

  <rule id="3301" level="6">
    <if_sid>3300</if_sid>
    <id>^554$|^454$</id>
    <description>Postfix: $(srcip) may not relay or deliver mail.</description>
    <group>spam,</group>
  </rule>

  <rule id="3302" level="6">
    <if_sid>3300</if_sid>
    <id>^550$</id>
    <description>Postfix: mail from $(srcip) rejected for its recipient or by an access list.</description>
    <group>spam,</group>
  </rule>

  <rule id="3303" level="5">
    <if_sid>3300</if_sid>
    <id>^450$</id>
    <match>Sender address rejected: Domain not found</match>
    <description>Postfix: $(srcip) sends from a domain that doesn't exist.</description>
    <group>spam,</group>
  </rule>

  <rule id="3304" level="5">
    <if_sid>3300</if_sid>
    <id>^503$</id>
    <description>Postfix: $(srcip) sends commands out of turn.</description>
    <group>spam,</group>
  </rule>

  <rule id="3305" level="5">
    <if_sid>3300</if_sid>
    <id>^504$</id>
    <description>Postfix: $(srcip) uses a name without a domain.</description>
    <group>spam,</group>
  </rule>

  <rule id="3306" level="6">
    <if_sid>3301, 3302</if_sid>
    <regex type="pcre2">^[^\<]+ blocked using </regex>
    <description>Postfix: $(srcip) is on a block list.</description>
    <group>spam,</group>
  </rule>

  <rule id="3331" level="10">
    <if_sid>3300</if_sid>
    <id>^452$</id>
    <regex type="pcre2">^[^\<]+ Insufficient system storage</regex>
    <description>Postfix: no disk space for the queue.</description>
    <info>Means: The mail server refuses mail because its disk is nearly full.</info>
    <info>Check: See what fills the disk, and whether 'postqueue -p' lists a flood of spam.</info>
    <info>Do: Free some space, and if the queue holds spam, change the password of the account that sent it.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="3351" level="6" frequency="8" timeframe="90">
    <if_matched_sid>3301</if_matched_sid>
    <same_srcip />
    <description>Postfix: $(srcip) keeps trying to relay mail.</description>
    <group>multiple_spam,</group>
  </rule>

  <rule id="3352" level="6" frequency="8" timeframe="120">
    <if_matched_sid>3302</if_matched_sid>
    <same_srcip />
    <description>Postfix: many mails from $(srcip) rejected.</description>
    <group>multiple_spam,</group>
  </rule>

  <rule id="3353" level="10" frequency="8" timeframe="120">
    <if_matched_sid>3303</if_matched_sid>
    <same_srcip />
    <description>Postfix: $(srcip) keeps sending from domains that don't exist.</description>
    <info>Means: One machine keeps sending mail from domains that can't be found, as spammers do, and Postfix refuses it.</info>
    <info>Check: See whether the machine is yours or a partner's, and whether name lookups work on the mail server.</info>
    <info>Do: If it is yours, correct its sender address; a stranger's needs no action, or can be blocked.</info>
    <group>multiple_spam,</group>
  </rule>

  <rule id="3355" level="10" frequency="8" timeframe="120">
    <if_matched_sid>3305</if_matched_sid>
    <same_srcip />
    <description>Postfix: $(srcip) keeps using names without a domain.</description>
    <info>Means: One machine keeps using incomplete host names or mail addresses, as spammers do, and Postfix refuses its mail.</info>
    <info>Check: See whether the machine is yours, such as a printer or a server that sends reports.</info>
    <info>Do: If it is yours, give it a full name with a domain; a stranger's needs no action, or can be blocked.</info>
    <group>multiple_spam,</group>
  </rule>

  <rule id="3356" level="10" frequency="8" timeframe="120">
    <if_matched_sid>3306</if_matched_sid>
    <same_srcip />
    <description>Postfix: $(srcip) is on a block list and keeps trying.</description>
    <info>Means: A machine on a list of spammers keeps trying to deliver mail, and Postfix refuses it.</info>
    <info>Check: See whether the address belongs to you or to somebody whose mail you expect.</info>
    <info>Do: If so, have that machine checked for malware and taken off the list; otherwise nothing is needed.</info>
    <group>multiple_spam,</group>
  </rule>

  <rule id="3320" level="0">
    <decoded_as>postfix</decoded_as>
    <description>Postfix: message.</description>
  </rule>

  <rule id="3330" level="10">
    <if_sid>3320</if_sid>
    <match>^fatal: |^panic: </match>
    <description>Postfix: a process ended with a fatal error.</description>
    <info>Means: A part of the mail server stopped with an error, so mail may not be delivered.</info>
    <info>Check: Read the error in the log, and run 'postfix check' on the host.</info>
    <info>Do: Correct the setting or file that the error names, restart Postfix, and send a test mail.</info>
    <group>service_availability,</group>
  </rule>

  <!-- Such as "postfix status" while the server is stopped. -->
  <rule id="97020" level="4">
    <if_sid>3330</if_sid>
    <program_name>/postfix-script$|/sendmail$|/postqueue$|/postmap$|/postalias$|/postconf$</program_name>
    <description>Postfix: a command failed.</description>
  </rule>

  <rule id="3332" level="5">
    <if_sid>3320</if_sid>
    <regex type="pcre2">^warning: \S+ SASL .*authentication failed</regex>
    <description>Postfix: login from $(srcip) failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- No rule counts these failures, since clients with the right password have them too. -->
  <rule id="97021" level="5">
    <if_sid>3332</if_sid>
    <regex type="pcre2">^warning: \S+ SASL \S+ authentication failed: Connection lost to authentication server</regex>
    <description>Postfix: login from $(srcip) failed because the authentication server doesn't answer.</description>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="3357" level="10" frequency="8" timeframe="120">
    <if_matched_sid>3332</if_matched_sid>
    <same_srcip />
    <description>Postfix: $(srcip) guesses passwords.</description>
    <info>Means: One address keeps sending wrong passwords to the mail server, as spammers do to send mail in your name.</info>
    <info>Check: Look in the mail log for lines of this address with sasl_username and a queued message.</info>
    <info>Do: Change the password of any account that it got into, block the address, and look for spam in the mail queue.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="98500" level="2">
    <if_sid>3320</if_sid>
    <regex type="pcre2">^\w+: client=\S+ sasl_method=</regex>
    <description>Postfix: $(dstuser) submitted a mail.</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98501" level="8" frequency="200" timeframe="300">
    <if_matched_sid>98500</if_matched_sid>
    <same_user />
    <description>Postfix: $(dstuser) submits very many mails. The account may be abused.</description>
    <group>multiple_spam,</group>
  </rule>

  <rule id="3333" level="3">
    <if_sid>3320</if_sid>
    <match>^terminating on signal</match>
    <description>Postfix: the server stopped.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="3334" level="3">
    <if_sid>3320</if_sid>
    <match>^daemon started</match>
    <description>Postfix: the server started.</description>
  </rule>

  <rule id="3335" level="6">
    <if_sid>3320</if_sid>
    <match>^too many errors after </match>
    <description>Postfix: $(srcip) was disconnected after too many errors.</description>
    <group>spam,</group>
  </rule>

  <rule id="3395" level="0">
    <decoded_as>postfix-warning</decoded_as>
    <description>Postfix: warning.</description>
    <group>catch_all,</group>
  </rule>

  <!-- A client's text follows its "[ADDRESS]", so that text can't raise this rule. -->
  <rule id="97022" level="7">
    <if_sid>3320, 3395</if_sid>
    <regex type="pcre2">^(?:warning: |\w+: to=\S+ (?:orig_to=\S+ )?relay=(?:local|virtual), )[^\[]*: No space left on device</regex>
    <description>Postfix: the disk is full.</description>
    <group>low_diskspace,</group>
  </rule>

  <rule id="3396" level="2">
    <if_sid>3395</if_sid>
    <regex>^warning: hostname \S+ does not resolve</regex>
    <description>Postfix: the host name of $(srcip) doesn't resolve to this address.</description>
    <group>spam,</group>
  </rule>

  <rule id="3397" level="6">
    <if_sid>3395</if_sid>
    <regex>^warning: \S+ RBL lookup error</regex>
    <description>Postfix: a block list doesn't answer.</description>
    <group>spam,</group>
  </rule>

  <rule id="3398" level="6">
    <if_sid>3395</if_sid>
    <match>^warning: Illegal address syntax</match>
    <description>Postfix: malformed mail address from $(srcip).</description>
    <group>spam,</group>
  </rule>

  <rule id="98266" level="0" accuracy="0" noalert="1">
    <if_sid>3320</if_sid>
    <regex type="pcre2">^\w+: (?:message-id=|from=\S+ size=\d|uid=\d+ from=|removed\z|to=\S+ (?:orig_to=\S+ )?relay=)</regex>
    <regex type="pcre2">|^statistics: </regex>
    <description>Postfix: a mail passes the queue.</description>
    <group>routine,</group>
  </rule>
</group>
