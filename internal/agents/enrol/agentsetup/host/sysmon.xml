<!--
  What Testudo's rules need from Sysmon, and little else.
  An event is logged if a line of its type's "include" matches, and none of its "exclude".
-->
<Sysmon schemaversion="4.81">
  <HashAlgorithms>SHA256</HashAlgorithms>
  <DnsLookup>false</DnsLookup>
  <EventFiltering>
    <!-- 2 and 5: off. Sysmon can log them unasked; the other types that are missing here are off. -->
    <RuleGroup groupRelation="or">
      <FileCreateTime onmatch="include"/>
    </RuleGroup>
    <RuleGroup groupRelation="or">
      <ProcessTerminate onmatch="include"/>
    </RuleGroup>

    <!-- 1: processes, except the window of each console program -->
    <RuleGroup groupRelation="or">
      <ProcessCreate onmatch="exclude">
        <CommandLine condition="is">\??\C:\Windows\system32\conhost.exe 0xffffffff -ForceV1</CommandLine>
      </ProcessCreate>
    </RuleGroup>

    <!-- 3: connections of programs that should make none, and to the default ports of attack tools -->
    <RuleGroup groupRelation="or">
      <NetworkConnect onmatch="include">
        <Image condition="image">cmstp.exe</Image>
        <Image condition="image">installutil.exe</Image>
        <Image condition="image">mshta.exe</Image>
        <Image condition="image">regasm.exe</Image>
        <Image condition="image">regsvcs.exe</Image>
        <Image condition="image">regsvr32.exe</Image>
        <Image condition="end with">\System32\notepad.exe</Image>
        <Image condition="begin with">C:\Users\Public\</Image>
        <DestinationPort condition="is">1337</DestinationPort>
        <DestinationPort condition="is">4444</DestinationPort>
        <DestinationPort condition="is">31337</DestinationPort>
      </NetworkConnect>
    </RuleGroup>

    <!-- 6: drivers, except those of Windows itself -->
    <RuleGroup groupRelation="or">
      <DriverLoad onmatch="exclude">
        <Signature condition="is">Microsoft Windows</Signature>
      </DriverLoad>
    </RuleGroup>

    <!-- 8: threads that one process starts in another -->
    <RuleGroup groupRelation="or">
      <CreateRemoteThread onmatch="exclude">
        <SourceImage condition="is">C:\Windows\System32\csrss.exe</SourceImage>
      </CreateRemoteThread>
    </RuleGroup>

    <!-- 10: access to the process that holds the passwords, except mere queries and Windows' own -->
    <RuleGroup groupRelation="or">
      <ProcessAccess onmatch="include">
        <TargetImage condition="image">lsass.exe</TargetImage>
      </ProcessAccess>
    </RuleGroup>
    <RuleGroup groupRelation="or">
      <ProcessAccess onmatch="exclude">
        <GrantedAccess condition="is any">0x400;0x1000;0x1400;0x2000;0x3000;0x100000;0x101000;0x101400</GrantedAccess>
        <SourceImage condition="is">C:\Windows\System32\csrss.exe</SourceImage>
        <SourceImage condition="is">C:\Windows\System32\svchost.exe</SourceImage>
        <SourceImage condition="is">C:\Windows\System32\wbem\WmiPrvSE.exe</SourceImage>
        <SourceImage condition="begin with">C:\ProgramData\Microsoft\Windows Defender\Platform\</SourceImage>
      </ProcessAccess>
    </RuleGroup>

    <!-- 11: new files -->
    <RuleGroup groupRelation="or">
      <FileCreate onmatch="include">
        <!-- Files that start by themselves -->
        <TargetFilename condition="contains any">\Programs\Startup\;\Word\STARTUP\;\Excel\XLSTART\</TargetFilename>
        <TargetFilename condition="end with">\v1.0\profile.ps1</TargetFilename>
        <TargetFilename condition="contains any">\sethc.exe;\utilman.exe;\osk.exe;\Magnify.exe;\Narrator.exe</TargetFilename>
        <!-- Pages that a web server runs -->
        <TargetFilename condition="end with">.asp</TargetFilename>
        <TargetFilename condition="end with">.aspx</TargetFilename>
        <TargetFilename condition="end with">.ashx</TargetFilename>
        <TargetFilename condition="end with">.asmx</TargetFilename>
        <TargetFilename condition="end with">.jsp</TargetFilename>
        <TargetFilename condition="end with">.php</TargetFilename>
        <!-- Copies of credentials -->
        <TargetFilename condition="contains any">\lsass;\ntds.dit;.kirbi;\mimilsa.log;\kiwissp.log;\sam.hiv;\sam.save;_BloodHound.zip</TargetFilename>
        <!-- Ransom notes -->
        <Rule groupRelation="and">
          <TargetFilename condition="contains any">decrypt;restore;recover</TargetFilename>
          <TargetFilename condition="contains any">.txt;.htm;.hta</TargetFilename>
        </Rule>
      </FileCreate>
    </RuleGroup>
    <RuleGroup groupRelation="or">
      <FileCreate onmatch="exclude">
        <TargetFilename condition="begin with">C:\Windows\WinSxS\</TargetFilename>
      </FileCreate>
    </RuleGroup>

    <!-- 13: the registry -->
    <RuleGroup groupRelation="or">
      <RegistryEvent onmatch="include">
        <!-- Values that start programs -->
        <TargetObject condition="contains any">\CurrentVersion\Run\;\CurrentVersion\RunOnce\;\CurrentVersion\RunOnceEx\;\Explorer\Run\</TargetObject>
        <TargetObject condition="contains any">\Winlogon\Shell;\Winlogon\Userinit;\UserInitMprLogonScript;\CurrentVersion\Windows\Load</TargetObject>
        <TargetObject condition="contains any">\AppInit_DLLs;\AppCertDlls\;\Office test\Special\Perf;\SCRNSAVE.EXE</TargetObject>
        <TargetObject condition="contains any">\Lsa\Security Packages;\Lsa\Authentication Packages;\Lsa\Notification Packages</TargetObject>
        <TargetObject condition="contains all">\Image File Execution Options\;\Debugger</TargetObject>
        <TargetObject condition="contains all">\SilentProcessExit\;\MonitorProcess</TargetObject>
        <TargetObject condition="contains all">HKU\;\CLSID\;\InprocServer32\(Default)</TargetObject>
        <TargetObject condition="end with">\ImagePath</TargetObject>
        <TargetObject condition="end with">\ServiceDll</TargetObject>
        <!-- Ways around User Account Control -->
        <TargetObject condition="contains any">\ms-settings\shell\;\mscfile\shell\;\exefile\shell\;Classes\Folder\shell\open\;\Environment\windir</TargetObject>
        <!-- Defences -->
        <TargetObject condition="contains all">\Windows Defender\;\Disable</TargetObject>
        <TargetObject condition="contains any">\Windows Defender\Exclusions\;\Features\TamperProtection</TargetObject>
        <TargetObject condition="contains any">\UseLogonCredential;\Lsa\RunAsPPL;\DisableRestrictedAdmin;\DsrmAdminLogonBehavior;\Lsa\NoLMHash</TargetObject>
        <TargetObject condition="contains any">\EnableLUA;\ConsentPromptBehaviorAdmin;\EnableFirewall;\VBAWarnings;\AmsiEnable</TargetObject>
        <TargetObject condition="contains any">\fDenyTSConnections;\SpecialAccounts\UserList\</TargetObject>
        <!-- Logs and their services -->
        <TargetObject condition="contains any">\EnableScriptBlockLogging;\ProcessCreationIncludeCmdLine_Enabled;\ETWEnabled</TargetObject>
        <TargetObject condition="contains any">\EventLog\Start;\Sysmon\Start;\Sysmon64\Start;\SysmonDrv\Start;\WazuhSvc\Start;\WinDefend\Start;\Sense\Start;\mpssvc\Start</TargetObject>
      </RegistryEvent>
    </RuleGroup>
    <RuleGroup groupRelation="or">
      <RegistryEvent onmatch="exclude">
        <!-- The rules read only values that are set. Programs "create" a key each time they open it. -->
        <EventType condition="is">CreateKey</EventType>
        <EventType condition="is">DeleteKey</EventType>
        <EventType condition="is">DeleteValue</EventType>
        <EventType condition="is">RenameKey</EventType>
      </RegistryEvent>
    </RuleGroup>

    <!-- 17 and 18: the named pipes of attack tools and remote shells -->
    <RuleGroup groupRelation="or">
      <PipeEvent onmatch="include">
        <PipeName condition="contains any">\msagent_;\MSSE-;\postex_;\status_;\gruntsvc;\lsadump;\cachedump;\wceservicepipe</PipeName>
        <PipeName condition="contains any">\pipe\spoolss;\pipe\epmapper;\pipe\srvsvc</PipeName>
        <PipeName condition="contains any">\RemCom_;\csexecsvc;\PSEXESVC;\PAExec</PipeName>
      </PipeEvent>
    </RuleGroup>

    <!-- 19 to 21: all WMI subscriptions -->
    <RuleGroup groupRelation="or">
      <WmiEvent onmatch="exclude"/>
    </RuleGroup>

    <!-- 25: processes whose program was exchanged. Browsers and other installed programs cause it daily. -->
    <RuleGroup groupRelation="or">
      <ProcessTampering onmatch="exclude">
        <Image condition="begin with">C:\Program Files</Image>
      </ProcessTampering>
    </RuleGroup>
  </EventFiltering>
</Sysmon>
