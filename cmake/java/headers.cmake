# Finds the headers of a JDK, in JAVA_HOME or beside javac. Those of this machine serve other
# targets too, because JNI's types have the same sizes on all of them.
find_program(LISSOM_JAVAC javac HINTS ENV JAVA_HOME PATH_SUFFIXES bin)
if(LISSOM_JAVAC)
  file(REAL_PATH "${LISSOM_JAVAC}" lissom_jdk)
  cmake_path(SET lissom_jdk NORMALIZE "${lissom_jdk}/../..")
endif()
find_path(JAVA_INCLUDE_PATH jni.h HINTS ${lissom_jdk}/include NO_CMAKE_FIND_ROOT_PATH)
find_path(JAVA_INCLUDE_PATH2 jni_md.h HINTS ${JAVA_INCLUDE_PATH} PATH_SUFFIXES linux darwin
  NO_CMAKE_FIND_ROOT_PATH)
if(LISSOM_BUILD_JAVA AND NOT JAVA_INCLUDE_PATH2)
  message(FATAL_ERROR "This build needs the headers of a JDK (Debian: default-jdk-headless). "
    "If one is installed, name it in the environment variable JAVA_HOME.")
endif()
