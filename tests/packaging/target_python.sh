#!/usr/bin/env bash
# Makes WORKDIR/TARGET/python/bin/target-python, unless it is there: a Python that runs on
# this machine, with the processor and the C library that a wheel is for.
#
#   target_python.sh TARGET WORKDIR      (what dist.sh calls, after cmake/cross/wheels.sh)
set -euo pipefail
root=$(realpath -- "$(dirname -- "$0")/../..")
target=$1
work=$(realpath -- "$2")
prefix=$work/$target/python
python=$prefix/bin/target-python
sysroot=$work/$target/gcc/${target#*-}-conda-linux-gnu/sysroot

from_conda() {  # from_conda PLATFORM
  CONDA_OVERRIDE_GLIBC=2.28 micromamba create --yes --quiet --no-pyc --prefix "$prefix" \
    --override-channels -c conda-forge --platform "$1" 'python=3.15=*_cp315'
}

# Unlike a RUNPATH, the RPATH of a program also applies to the modules that it loads.
on_old_glibc() {
  from_conda linux-64
  "$work/wheel-tools/bin/patchelf" --set-interpreter "$sysroot/lib64/ld-linux-x86-64.so.2" \
    --force-rpath --set-rpath "$sysroot/lib64:$prefix/lib" --output "$python" "$prefix/bin/python3"
}

# Python takes this script for sys.executable, so the programs that it starts are emulated, too.
under_qemu() {
  from_conda linux-aarch64
  cat >"$python" <<END
#!/bin/sh
exec qemu-aarch64 -L "$sysroot" -0 "\$0" "$prefix/bin/python3" "\$@"
END
}

compile() {  # compile SOURCE_PACKAGE ARGUMENT_OF_CONFIGURE...
  "$root/cmake/cross/debian_source.sh" "$work/sources" "$1"
  cp -a "$work/sources/$1" "$prefix/$1"
  cd "$prefix/$1"
  # Debian's patches tie Python to the folders and packages of Debian.
  [[ $1 != python* ]] || dpkg-source --unapply-patches --after-build . >/dev/null
  { ./configure --prefix="$prefix" "${@:2}" && make -j "${LISSOM_JOBS:-$(nproc)}" && make install; } >log 2>&1 ||
    { tail -n 40 log >&2 && exit 1; }
}

# Neither Debian nor conda-forge has a Python for musl. pip needs zlib, and the tests libffi.
on_musl() {
  mkdir -p "$prefix/include"
  ln -s /usr/include/{linux,asm-generic,x86_64-linux-gnu/asm} "$prefix/include"
  cat >"$prefix/gcc" <<END
#!/bin/sh
case \$1 in
  *-print-multiarch) echo x86_64-linux-musl ;;
  *) exec musl-gcc -I"$prefix/include" -L"$prefix/lib" "\$@" ;;
esac
END
  chmod +x "$prefix/gcc"
  export CC=$prefix/gcc CFLAGS="-O0 -g0 -fPIC" PKG_CONFIG_LIBDIR=$prefix/lib/pkgconfig
  compile zlib --static
  compile libffi --disable-shared --disable-docs
  LISSOM_DEBIAN_RELEASE=sid compile python3.15
  ln -s python3.15 "$python"
}

[[ ! -f $prefix/complete ]] || exit 0
rm -rf "$prefix"
case $target in
  manylinux-x86_64) on_old_glibc ;;
  manylinux-aarch64) under_qemu ;;
  musl-x86_64) on_musl ;;
esac
chmod +x "$python"
touch "$prefix/complete"
