<!-- sudo: who ran what, as whom. -->
<decoder name="sudo">
  <program_name>^sudo</program_name>
</decoder>

<decoder name="sudo-command">
  <parent>sudo</parent>
  <regex>^\s*(\S+)\s+:\s+\.*TTY=(\S+) ; PWD=(\S+) ; USER=(\S+) ; COMMAND=(\.+)</regex>
  <order>srcuser, tty, pwd, dstuser, command</order>
</decoder>
