<!-- PAM modules log under the name of the calling program, so this file loads
     before the decoders of sshd, sudo and su. -->
<decoder name="pam">
  <program_name />
  <prematch>^pam_\w+\(</prematch>
</decoder>

<!-- The same messages without a program name. -->
<decoder name="pam">
  <prematch>^pam_\w+\(</prematch>
</decoder>

<decoder name="pam-session">
  <parent>pam</parent>
  <prematch>^\S+ session </prematch>
  <regex type="pcre2">^\w+\(([^:]+):session\): session \w+ for user ([^\s(]+)</regex>
  <order>service, dstuser</order>
</decoder>

<decoder name="pam-session">
  <parent>pam</parent>
  <regex type="pcre2"> by ([^\s(]+)\(</regex>
  <order>srcuser</order>
</decoder>

<decoder name="pam-session">
  <parent>pam</parent>
  <regex type="pcre2">\(uid=(\d+)\)$</regex>
  <order>uid</order>
</decoder>

<decoder name="pam-failure">
  <parent>pam</parent>
  <prematch>^\S+ authentication failure;</prematch>
  <regex type="pcre2">^\w+\(([^:]+):\w+\): authentication failure; logname=(\S*) uid=(\d+) euid=(\d+) tty=(\S*)</regex>
  <order>service, logname, uid, euid, tty</order>
</decoder>

<decoder name="pam-failure">
  <parent>pam</parent>
  <regex type="pcre2"> ruser=(\S+) rhost=</regex>
  <order>srcuser</order>
</decoder>

<!-- An SSH client chooses the text after rhost (user). A mail or FTP client
     chooses the text before it (ruser). -->
<decoder name="pam-failure">
  <parent>pam</parent>
  <regex type="pcre2">^(?:\S+ ){6}tty=(?>ssh ruser= rhost=|.* rhost=)(\S+)</regex>
  <order>srcip</order>
</decoder>

<decoder name="pam-failure">
  <parent>pam</parent>
  <regex type="pcre2"> user=(\S+) *$</regex>
  <order>dstuser</order>
</decoder>

<decoder name="pam-account">
  <parent>pam</parent>
  <regex type="pcre2">^\S+ (?:password changed for|Consecutive login failures for user|expired password for user|account|access denied for user) `?([^\s']+)</regex>
  <order>dstuser</order>
</decoder>

<decoder name="unix_chkpwd">
  <program_name>^unix_chkpwd$</program_name>
  <regex type="pcre2"> for user \((.+)\)$</regex>
  <order>srcuser</order>
</decoder>
