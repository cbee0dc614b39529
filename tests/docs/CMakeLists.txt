# The tests of the manual.

# Each block of a page in docs that begins with ```cpp NAME becomes the file guide/NAME.inc,
# which guide_test.cc includes. Compilers report errors at the lines of the page. A block
# that begins with ```ini NAME becomes a string literal.
file(GLOB pages CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR} ${PROJECT_SOURCE_DIR}/docs/*.md)
foreach(page ${pages})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${page})
  file(READ ${PROJECT_SOURCE_DIR}/${page} text)
  string(REGEX MATCHALL "```(cpp|ini) [a-z_]+\n" fences "${text}")
  foreach(fence ${fences})
    string(REGEX REPLACE "```[a-z]+ |\n" "" name "${fence}")
    string(FIND "${text}" "${fence}" begin)
    string(LENGTH "${fence}" length)
    math(EXPR begin "${begin} + ${length}")
    string(SUBSTRING "${text}" 0 ${begin} before)
    string(REGEX REPLACE "[^\n]" "" newlines "${before}")
    string(LENGTH "${newlines}." line)
    string(SUBSTRING "${text}" ${begin} -1 code)
    string(FIND "${code}" "```" length)
    string(SUBSTRING "${code}" 0 ${length} code)
    if(fence MATCHES "^```ini")
      set(code "R\"ini(${code})ini\"\n")
    endif()
    file(CONFIGURE OUTPUT guide/${name}.inc CONTENT "#line @line@ \"@page@\"\n@code@" @ONLY)
  endforeach()
endforeach()

lissom_test(guide_test THREADS DEPS lissom::db)
target_include_directories(docs_guide_test PRIVATE ${CMAKE_CURRENT_BINARY_DIR})

if(LISSOM_BUILD_TOOLS AND NOT LISSOM_SANITIZE)
  add_test(NAME docs/commands_test
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/commands_test.py $<TARGET_FILE:lissom_cli>)
endif()

lissom_test(pages_test)
target_compile_definitions(docs_pages_test PRIVATE LISSOM_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

# The filter for Doxygen. It is no C++, so a sanitizer has nothing to look at.
# site_test.py needs the finished site, so `./dev docs --check` runs it.
if(NOT LISSOM_SANITIZE)
  add_test(NAME docs/filters_test
    COMMAND python3 ${CMAKE_CURRENT_SOURCE_DIR}/filters_test.py)
endif()
