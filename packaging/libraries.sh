# shellcheck shell=bash
# Shared by the packaging scripts: which shared libraries a program loads.

# shared_libraries PROGRAM: prints the path of each, including the C library and the dynamic loader.
shared_libraries() {
  local listing
  listing=$(env -u LD_LIBRARY_PATH -u LD_PRELOAD ldd "$1") || return
  if grep 'not found' <<<"$listing" >&2; then
    echo "$1 needs the libraries above, which are not installed: run tools/bootstrap release" >&2
    return 1
  fi
  grep -o '/[^ ]*' <<<"$listing"
}

# debian_package FILE: prints the name of the installed package that owns the file.
debian_package() {
  local path owner
  path=$(realpath "$1")
  # Debian 12 registers some files under /lib, which is a link to /usr/lib.
  owner=$(dpkg-query --search "$path" 2>/dev/null || dpkg-query --search "${path#/usr}" 2>/dev/null) || {
    echo "no Debian package owns $1, so its licence is unknown: build packages on Debian, from Debian's libraries" >&2
    return 1
  }
  grep -v '^diversion' <<<"$owner" | cut -d: -f1
}
