# Run as a test: the program that README.md shows is quickstart.cc without its first line.
file(READ ${SOURCE}/examples/quickstart.cc program)
file(READ ${SOURCE}/README.md readme)
string(FIND "${program}" "\n" begin)
string(SUBSTRING "${program}" ${begin} -1 lines)
string(FIND "${readme}" "```cpp${lines}```" found)
if(found EQUAL -1)
  message(FATAL_ERROR "README.md does not show examples/quickstart.cc. Its block should be:${lines}")
endif()
