<!--
  Attacks that show in the logins of any product. A scenario counts the logins of one
  client over all products, agents and nodes, also those that your own rules find.
  Its $(client) is the address, or for a log without one the host name or the account.
-->
<var name="GUESSING">pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</var>

<group name="syslog,attacks,">

  <rule id="97900" level="10" frequency="8" timeframe="120">
    <scenario>failures</scenario>
    <description>Fast password guessing by $(client).</description>
    <info>Means: One client has failed to log in many times within minutes, as programs do that guess passwords.</info>
    <info>Check: Search the alerts of this client, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, and block the client unless it is yours and has an outdated password.</info>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failures,fast_guessing,$GUESSING</group>
  </rule>

  <rule id="97902" level="10" frequency="8" timeframe="21600">
    <scenario>accounts</scenario>
    <description>Password spraying: $(client) tries many accounts.</description>
    <info>Means: One client has failed to log in to many different accounts, as attackers do who try a common password on each.</info>
    <info>Check: Search the alerts of this client, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the client, and require a second factor.</info>
    <mitre><id>T1110.003</id></mitre>
    <group>authentication_failures,password_spraying,$GUESSING</group>
  </rule>

  <rule id="97901" level="10" frequency="15" timeframe="21600">
    <scenario>failures</scenario>
    <description>Slow password guessing by $(client).</description>
    <info>Means: One client has kept failing to log in for a long time, through slow guessing or an outdated saved password.</info>
    <info>Check: See whether the client is a device or job of your own, and whether it has logged in since.</info>
    <info>Do: Correct your own device, or else block the client and change the password of any account that it got into.</info>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failures,slow_guessing,$GUESSING</group>
  </rule>

  <rule id="40112" level="12" timeframe="240">
    <scenario>break-in</scenario>
    <description>$(client) logged in after a brute-force attack.</description>
    <info>Means: A client logged in after many failed attempts, so it may have guessed the password.</info>
    <info>Check: Ask the account's owner at once whether this login was theirs.</info>
    <info>Do: If not, lock the account, end its sessions, block the client, and treat what the account can reach as broken into.</info>
    <mitre><id>T1110</id><id>T1078</id></mitre>
    <group>pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="40101" level="12">
    <if_sid>5715</if_sid>
    <user type="pcre2">^(?:bin|daemon|sys|lp|mail|news|games|nobody|sshd|www-data|apache|nginx|mysql|redis)$</user>
    <description>The system account $(dstuser) logged in.</description>
    <info>Means: Somebody logged in over SSH with an account that is meant for a service, as intruders do to keep a way in.</info>
    <info>Check: Find out whether a deployment or backup job of yours uses this account from this address.</info>
    <info>Do: If not, disconnect the host, remove the account's password and SSH keys, and find out who added them.</info>
    <mitre><id>T1078.003</id></mitre>
    <group>invalid_login,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

</group>
