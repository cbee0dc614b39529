<!-- The parts of Doxygen's pages. A description comes before the list of members. -->
<doxygenlayout version="1.0">
  <navindex>
    <tab type="mainpage" title=""/>
  </navindex>
  <namespace>
    <detaileddescription title="Description"/>
    <memberdecl>
      <classes title=""/>
      <typedefs title=""/>
      <enums title=""/>
      <functions title=""/>
      <variables title=""/>
    </memberdecl>
    <memberdef>
      <typedefs title=""/>
      <enums title=""/>
      <functions title=""/>
      <variables title=""/>
    </memberdef>
  </namespace>
  <class>
    <includes/>
    <detaileddescription title="Description"/>
    <inheritancegraph/>
    <memberdecl>
      <nestedclasses title=""/>
      <publictypes title=""/>
      <publicstaticattributes title="Constants"/>
      <publicstaticmethods title="Static functions"/>
      <publicmethods title="Functions"/>
      <membergroups/>
      <publicattributes title="Fields"/>
      <protectedmethods title="Protected functions"/>
      <friends title=""/>
    </memberdecl>
    <memberdef>
      <typedefs title=""/>
      <enums title=""/>
      <constructors title=""/>
      <variables title=""/>
      <functions title=""/>
      <related title=""/>
    </memberdef>
  </class>
  <file>
    <detaileddescription title="Description"/>
    <memberdecl>
      <classes title=""/>
      <defines title=""/>
      <typedefs title=""/>
      <enums title=""/>
      <functions title=""/>
      <variables title=""/>
    </memberdecl>
    <memberdef>
      <defines title=""/>
    </memberdef>
  </file>
</doxygenlayout>
