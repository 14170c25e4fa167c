#!/bin/sh
# Installs or upgrades the folders bin and share that lie beside this file.
# Usage: ./install.sh [PREFIX]   (/usr/local without a name)
# Each file takes the place of the old one in one step: a program that runs cannot be overwritten, and one that starts
# must not find half a file. Folders that exist keep their owner and mode.
set -eu
prefix=${1-/usr/local}
if [ $# -gt 1 ] || [ -z "${prefix%%-*}" ]; then
  echo 'usage: ./install.sh [PREFIX]' >&2
  exit 2
fi
case $prefix in /*) ;; *) prefix=$PWD/$prefix ;; esac
umask 022
cd "$(dirname "$0")"

# Links come last, so that none leads to a program that is not there yet.
{ find bin share -type f && find bin share -type l; } | while IFS= read -r file; do
  new=$prefix/$file.new.$$
  mkdir -p "${new%/*}"
  if [ -z "${file%%bin/*}" ] || [ -x "$file" ]; then mode=755; else mode=644; fi
  if [ -h "$file" ]; then cp -P "$file" "$new"; else install -m $mode "$file" "$new"; fi || { rm -f "$new" && exit 7; }
  mv -f "$new" "$prefix/$file"
done
echo "install: tools in $prefix/bin, man pages in $prefix/share/man" >&2
