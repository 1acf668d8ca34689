# shellcheck shell=bash
# Shared by the packaging scripts: which shared libraries a program loads.
# For a cross-compiled program, DYNAMOD_SYSROOT names the output of packaging/sysroot, and all paths are those inside it.

sysroot=${DYNAMOD_SYSROOT:+$(realpath "$DYNAMOD_SYSROOT")}
[[ -z $sysroot ]] || export DPKG_ADMINDIR=$sysroot/var/lib/dpkg

# shared_libraries PROGRAM: prints the path of each, including the C library and the dynamic loader.
shared_libraries() {
  local listing
  [[ -z $sysroot ]] || { foreign_libraries "$1"; return; }
  listing=$(env -u LD_LIBRARY_PATH -u LD_PRELOAD ldd "$1") || return
  if grep 'not found' <<<"$listing" >&2; then
    echo "$1 needs the libraries above, which are not installed: run tools/bootstrap release" >&2
    return 1
  fi
  grep -o '/[^ ]*' <<<"$listing"
}

# foreign_libraries PROGRAM: the same from the ELF headers, because ldd cannot load a program for another processor.
foreign_libraries() {
  local -A seen=()
  local files=("$1") index name path
  readelf --program-headers "$1" | grep -oP 'program interpreter: \K[^]]+' || return
  for ((index = 0; index < ${#files[@]}; index++)); do
    for name in $(readelf --dynamic "${files[index]}" | grep -oP '\(NEEDED\).*\[\K[^]]+'); do
      [[ -z ${seen[$name]:-} && $name != ld-linux* ]] || continue
      seen[$name]=1
      path=$(compgen -G "$sysroot/lib/*-linux-gnu/$name") || { echo "${files[index]} needs $name, which is not in $sysroot" >&2; return 1; }
      files+=("$path")
      echo "${path#"$sysroot"}"
    done
  done
}

# is_gcc_runtime FILE: whether it is a library of a GCC that does not come from Debian.
is_gcc_runtime() {
  [[ ${1##*/} == @(libstdc++|libgcc_s).so.* ]] && ! debian_package "$1" &>/dev/null
}

# bundle_gcc_runtime DIRECTORY LIBRARY...: copies those of the libraries that are such, and prints the paths of the copies.
bundle_gcc_runtime() {
  local library
  for library in "${@:2}"; do
    is_gcc_runtime "$library" || continue
    install -D -m 644 --strip "$library" "$1/${library##*/}" || return
    echo "$1/${library##*/}"
  done
}

# debian_package FILE: prints the name of the installed package that owns the file.
debian_package() {
  local path owner
  path=$(realpath "$sysroot$1")
  path=${path#"$sysroot"}
  # Debian 12 registers some files under /lib, which is a link to /usr/lib.
  owner=$(dpkg-query --search "$path" 2>/dev/null || dpkg-query --search "${path#/usr}" 2>/dev/null) || {
    echo "no Debian package owns $1, so its licence is unknown: build packages on Debian, from Debian's libraries" >&2
    return 1
  }
  grep -v '^diversion' <<<"$owner" | cut -d: -f1
}
