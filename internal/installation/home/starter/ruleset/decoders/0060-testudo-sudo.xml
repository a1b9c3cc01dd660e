<!-- USER : [REASON ; ][TTY=... ; ]PWD=... ; USER=... ; COMMAND=... -->
<decoder name="sudo">
  <program_name>^sudo$|^sudo-rs$|/sudo$</program_name>
</decoder>

<decoder name="sudo-command">
  <parent>sudo</parent>
  <prematch type="pcre2">^ *\S+ : </prematch>
  <regex type="pcre2">^ *(\S+) : (?:.*?PWD=(.*?) ; USER=(\S+) ; (?:.*? ; )??COMMAND=(.*))?</regex>
  <order>srcuser, pwd, dstuser, command</order>
  <fts>name, srcuser, location, testudo.host</fts>
</decoder>

<decoder name="sudo-command">
  <parent>sudo</parent>
  <regex type="pcre2">^[^/]* TTY=(\S+) ; </regex>
  <order>tty</order>
</decoder>

<!-- Only refusals have a reason. -->
<decoder name="sudo-command">
  <parent>sudo</parent>
  <regex type="pcre2">^ *+\S++ : (?! *[A-Z]+=|\(command continued\))(.+?) ; </regex>
  <order>reason</order>
</decoder>

<decoder name="su">
  <program_name>^su$</program_name>
</decoder>

<decoder name="su-util-linux">
  <parent>su</parent>
  <prematch type="pcre2">^(?:FAILED SU )?\(to </prematch>
  <regex type="pcre2">\(to (\S+)\) (\S+) on (\S+)</regex>
  <order>dstuser, srcuser, tty</order>
  <fts>name, srcuser, location, testudo.host</fts>
</decoder>

<!-- su of shadow and BusyBox: "+" is success, "-" failure. -->
<decoder name="su-shadow">
  <parent>su</parent>
  <prematch type="pcre2">^[+-] </prematch>
  <regex type="pcre2">^. (\S+) (?|([^\s:]+):|(\S+)-)(\S+)</regex>
  <order>tty, srcuser, dstuser</order>
  <fts>name, srcuser, location, testudo.host</fts>
</decoder>

<decoder name="su-bsd">
  <parent>su</parent>
  <prematch type="pcre2">^(?:BAD SU )?\S+ to \S+ on </prematch>
  <regex type="pcre2">(\S+) to (\S+) on (\S+)</regex>
  <order>srcuser, dstuser, tty</order>
  <fts>name, srcuser, location, testudo.host</fts>
</decoder>

<decoder name="su-summary">
  <parent>su</parent>
  <prematch type="pcre2">^(?:Successful|FAILED) su for </prematch>
  <regex type="pcre2" offset="after_prematch">^(\S+) by (\S+)</regex>
  <order>dstuser, srcuser</order>
</decoder>
