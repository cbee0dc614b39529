/* Joins the code of all objects into one section, and so each kind of their data.
   The linker would otherwise keep sections for each function and class, whose names
   and headers take more than some of the functions. Hot and cold code stay apart. */
SECTIONS
{
  .text : { *(.text.unlikely .text.unlikely.* .text.startup .text.startup.*
              .text.hot .text.hot.* .text .text.*) }
  .gcc_except_table : { *(.gcc_except_table .gcc_except_table.*) }
  .data.rel.ro : { *(.data.rel.ro .data.rel.ro.*) }
  .rodata.str1.1 : { *(.rodata.str1.1 .rodata.*.str1.1) }
  .rodata.str1.8 : { *(.rodata.str1.8 .rodata.*.str1.8) }
  .rodata : { *(.rodata .rodata._Z*) }
}
