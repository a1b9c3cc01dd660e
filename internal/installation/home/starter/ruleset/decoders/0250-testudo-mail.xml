<!--
  Postfix and Dovecot.
-->
<decoder name="postfix">
  <program_name>^postfix</program_name>
</decoder>

<!-- The field "id" is the SMTP status. -->
<decoder name="postfix-reject">
  <parent>postfix</parent>
  <use_own_name>true</use_own_name>
  <prematch type="pcre2">^\w+: (?:milter-)?reject: [A-Z-]+ from </prematch>
  <regex type="pcre2" offset="after_prematch">^[\w.-]*\[([\da-f.:]+)\](?::\d+)?: ([\d.]+)</regex>
  <order>srcip, id</order>
</decoder>

<decoder name="postfix-sasl">
  <parent>postfix</parent>
  <prematch type="pcre2">^warning: \S+\](?::\d+)?: SASL .*authentication failed</prematch>
  <regex type="pcre2">^warning: [\w.-]*\[([\da-f.:]+)\]</regex>
  <order>srcip</order>
</decoder>

<decoder name="postfix-sasl">
  <parent>postfix</parent>
  <regex type="pcre2">, sasl_username=(.+)</regex>
  <order>dstuser</order>
</decoder>

<decoder name="postfix-warning">
  <parent>postfix</parent>
  <use_own_name>true</use_own_name>
  <prematch>^warning: </prematch>
  <regex type="pcre2" offset="after_prematch">^(?:hostname \S+ does not resolve to address |[\w -]+ from [\w.-]+\[)([\da-f.:]*[\da-f])</regex>
  <order>srcip</order>
</decoder>

<decoder name="postfix-login">
  <parent>postfix</parent>
  <prematch type="pcre2">^\w+: client=\S+ sasl_method=</prematch>
  <regex type="pcre2">^\w+: client=[\w.-]*\[([\da-f.:]+)\]\S+ \S+ sasl_username=([^,]+)</regex>
  <order>srcip, dstuser</order>
</decoder>

<decoder name="postfix-client">
  <parent>postfix</parent>
  <prematch type="pcre2">^(?:(?:dis)?connect|(?:too many errors|lost connection|timeout) after \S+) from </prematch>
  <regex type="pcre2" offset="after_prematch">^[\w.-]*\[([\da-f.:]+)\]</regex>
  <order>srcip</order>
</decoder>

<decoder name="dovecot">
  <program_name>^dovecot$</program_name>
</decoder>

<!--
  In Dovecot's own log file, the service stands in the place of the program.
-->
<decoder name="dovecot">
  <program_name>^imap-login$|^pop3-login$|^submission-login$|^managesieve-login$|^auth$|^master$</program_name>
  <program_name>|^auth-worker</program_name>
  <prematch>^Info: |^Warning: |^Error: |^Fatal: |^Panic: </prematch>
</decoder>

<!-- The last "rip=" counts, because a user name can contain one. -->
<decoder name="dovecot-success">
  <parent>dovecot</parent>
  <prematch type="pcre2">^(?:\w+-login|Info): (?:Login|Logged in): </prematch>
  <regex type="pcre2">: user=\<(.*)>, (?:method=\S+ )?rip=(?:::ffff:)?([\da-f.:]+), lip=(?:::ffff:)?([\da-f.:]+)</regex>
  <order>dstuser, srcip, dstip</order>
</decoder>

<decoder name="dovecot-disconnect">
  <parent>dovecot</parent>
  <prematch type="pcre2">^(?:\w+-login|Info): [^\<]*: user=\<</prematch>
  <regex type="pcre2">: user=\<(.*)>, (?:method=\S+ )?rip=(?:::ffff:)?([\da-f.:]+), lip=(?:::ffff:)?([\da-f.:]+)</regex>
  <order>srcuser, srcip, dstip</order>
</decoder>

<decoder name="dovecot-auth">
  <parent>dovecot</parent>
  <prematch>^auth|^Info: </prematch>
  <regex type="pcre2">^(?:auth|Info: )(?:[^,]|,uid=)*?\(([^,()]*),([\da-f.:]+)[,)]</regex>
  <order>dstuser, srcip</order>
</decoder>
