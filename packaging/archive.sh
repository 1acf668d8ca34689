# shellcheck shell=bash
# Shared by the packaging scripts: archives that depend only on their contents and on the commit.

: "${SOURCE_DATE_EPOCH:=$(git -C "$(dirname "${BASH_SOURCE[0]}")" log -1 --format=%ct 2>/dev/null || date +%s)}"
export SOURCE_DATE_EPOCH

# reproducible_tar TAR_ARGUMENT...: writes an archive to standard output.
reproducible_tar() {
  tar --create --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner "$@"
}

# publish FILE DESTINATION: moves a finished file into place, so that no reader sees half of it, and reports its size.
publish() {
  mkdir -p "$(dirname "$2")"
  cp "$1" "$2.partial"
  mv "$2.partial" "$2"
  echo "wrote $2 ($(numfmt --to=si --suffix=B "$(stat --format=%s "$2")"))"
}
