# Of the copies of an inline function or a template, the linker keeps the first. In the
# builds for tests that would be the copy of a test or a program that was compiled with
# -O0, and the engine would run on unoptimised strings and containers, at half its speed.
# So such programs name their optimised libraries first. mold takes from a library what
# is needed wherever it stands; other linkers would ignore this.

# lissom_libraries_of(target result): our static libraries that it links, directly or
# not, the lowest layer first.
function(lissom_libraries_of target result)
  get_property(known TARGET ${target} PROPERTY LISSOM_LIBRARIES SET)
  if(NOT known)
    set_property(TARGET ${target} PROPERTY LISSOM_LIBRARIES "")  # In case of a cycle.
    get_property(links TARGET ${target} PROPERTY LINK_LIBRARIES)
    list(FILTER links INCLUDE REGEX "^lissom")
    set(found)
    foreach(link ${links})
      get_target_property(library ${link} ALIASED_TARGET)
      if(NOT library)
        set(library ${link})
      endif()
      get_target_property(type ${library} TYPE)
      if(type STREQUAL "STATIC_LIBRARY")
        lissom_libraries_of(${library} below)
        list(APPEND found ${below} ${library})
      endif()
    endforeach()
    list(REMOVE_DUPLICATES found)
    set_property(TARGET ${target} PROPERTY LISSOM_LIBRARIES "${found}")
  endif()
  get_property(found TARGET ${target} PROPERTY LISSOM_LIBRARIES)
  set(${result} ${found} PARENT_SCOPE)
endfunction()

# Call it when all targets have their property LISSOM_OPTIMIZATION.
function(lissom_link_optimized_first program)
  lissom_libraries_of(${program} libraries)
  set(optimized)
  set(mixed OFF)
  foreach(target ${libraries} ${program})
    get_target_property(level ${target} LISSOM_OPTIMIZATION)
    if(level STREQUAL "-O0")
      set(mixed ON)
    elseif(NOT target STREQUAL program)
      list(APPEND optimized $<TARGET_LINKER_FILE:${target}>)
    endif()
  endforeach()
  if(mixed)
    target_link_options(${program} PRIVATE ${optimized})
  endif()
endfunction()
