# shellcheck shell=bash
# What wheels.sh and jar.sh share. Its argument is their WORKDIR.

here=$(dirname -- "$(realpath -- "${BASH_SOURCE[0]}")")
work=$(realpath -m -- "$1")
tools=$work/wheel-tools

install_tools() {
  [[ ! -f $tools/complete ]] || return 0
  micromamba create --yes --quiet --prefix "$tools" --override-channels -c conda-forge python=3.15 patchelf
  touch "$tools/complete"
}

build_binding() {  # build_binding TARGET SOURCE BUILD TARGET_OF_CMAKE CMAKE_ARGUMENT...
  local flags=-ffile-prefix-map=$work/= linker_flags=-Wl,--gc-sections
  case $1 in
    manylinux-*) linker_flags+=" -static-libstdc++" ;;  # zig always links its libc++ statically.
    # zig's float.h defines nothing if math.h came first.
    macos-*) flags+=" -include float.h" linker_flags=-Wl,-dead_strip ;;
  esac
  "$here/prepare.sh" "$1" "$work"
  cmake -S "$2" -B "$3" -G Ninja --log-level=WARNING --toolchain "$work/$1/toolchain.cmake" \
    -DCMAKE_BUILD_TYPE=Release -DCMAKE_CXX_FLAGS="$flags" \
    ${LISSOM_CROSS_FLAGS:+"-DCMAKE_CXX_FLAGS_RELEASE=$LISSOM_CROSS_FLAGS -DNDEBUG"} \
    -DCMAKE_{MODULE,SHARED}_LINKER_FLAGS="$linker_flags" \
    -DLISSOM_BUILD_{TESTS,BENCHMARKS,TOOLS,EXAMPLES}=OFF -DPython3_EXECUTABLE="$tools/bin/python" "${@:5}"
  cmake --build "$3" --parallel "${LISSOM_JOBS:-$(nproc)}" --target "$4"
}

# A library for macOS stays as it is, because the linker has signed it.
finish_library() {  # finish_library TARGET FILE [FLAG_OF_STRIP...]
  case $1 in
    manylinux-*)
      "$work/$1/bin/strip" "${@:3}" "$2"
      "$tools/bin/patchelf" --remove-rpath "$2"  # conda-forge's g++ adds its own folder.
      ;;
    musl-*)
      strip "${@:3}" "$2"
      # This is the name that Alpine and auditwheel use. musl's loader accepts both.
      "$tools/bin/patchelf" --replace-needed libc.so libc.musl-x86_64.so.1 "$2"
      ;;
  esac
}
