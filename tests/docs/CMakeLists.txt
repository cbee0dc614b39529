# The tests of the manual.

# Each block of docs/guide.md that begins with ```cpp NAME becomes the file guide/NAME.inc,
# which guide_test.cc includes. Compilers report errors at the lines of the page.
set(page ${PROJECT_SOURCE_DIR}/docs/guide.md)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page})
file(READ ${page} guide)
string(REGEX MATCHALL "```cpp [a-z_]+\n" fences "${guide}")
foreach(fence ${fences})
  string(REGEX REPLACE "```cpp |\n" "" name "${fence}")
  string(FIND "${guide}" "${fence}" begin)
  string(LENGTH "${fence}" length)
  math(EXPR begin "${begin} + ${length}")
  string(SUBSTRING "${guide}" 0 ${begin} before)
  string(REGEX REPLACE "[^\n]" "" newlines "${before}")
  string(LENGTH "${newlines}." line)
  string(SUBSTRING "${guide}" ${begin} -1 code)
  string(FIND "${code}" "```" length)
  string(SUBSTRING "${code}" 0 ${length} code)
  file(CONFIGURE OUTPUT guide/${name}.inc CONTENT "#line @line@ \"docs/guide.md\"\n@code@" @ONLY)
endforeach()

lissom_test(guide_test THREADS DEPS lissom::db)
target_include_directories(docs_guide_test PRIVATE ${CMAKE_CURRENT_BINARY_DIR})

lissom_test(pages_test)
target_compile_definitions(docs_pages_test PRIVATE LISSOM_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# The filter for Doxygen. It is no C++, so a sanitizer has nothing to look at.
# site_test.py needs the finished site, so `./dev docs --check` runs it.
if(NOT LISSOM_SANITIZE)
  add_test(NAME docs/filters_test
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/filters_test.py)
endif()
