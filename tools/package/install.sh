#!/bin/sh
# Installs Troupe from a tarball, and sets up its systemd or OpenRC service without starting it.
# It must also run under busybox.
set -eu

usage() {
  cat <<END
Usage: install.sh [--sha256 HEX] [--prefix DIR] [--no-service] PATH-OR-URL

  --sha256 HEX   Checksum of the tarball (default: read it from PATH-OR-URL.sha256)
  --prefix DIR   Install to DIR/lib/troupe, with a link in DIR/bin (default: /usr/local)
  --no-service   Do not write or enable the systemd or OpenRC service
END
}
fail() { echo "install.sh: $*" >&2; exit 1; }

fetch() {
  case $1 in
    http://* | https://*)
      command -v curl >/dev/null || fail "a URL needs curl; download the tarball, and give its path"
      curl --fail --silent --show-error --location --proto-redir =https --output "$2" "$1"
      ;;
    *) cp -- "$1" "$2" ;;
  esac
}

is_running() {
  for program in /proc/[0-9]*/exe; do
    # shellcheck disable=SC3013
    ! [ "$program" -ef "$1" ] || return 0
  done
  return 1
}

# New files inherit the SELinux label of their directory. With that of a library, systemd may not start them.
restore_labels() {
  [ ! -e /sys/fs/selinux/enforce ] || restorecon -R "$@" || fail "cannot set the SELinux labels of $*; install policycoreutils"
}

print_next_steps() {
  echo "Start a cluster with: $1"
  echo "Or join a cluster with: troupe join TOKEN"
  echo "Or restart this host's node with this version: troupe restart"
}

sha256="" prefix=/usr/local service=yes source=""
while [ $# -gt 0 ]; do
  case $1 in
    --sha256) sha256=${2:?--sha256 needs a value}; shift ;;
    --prefix) prefix=${2:?--prefix needs a value}; shift ;;
    --no-service) service="" ;;
    -h | --help) usage; exit ;;
    -*) fail "unknown option $1; see --help" ;;
    *) [ -z "$source" ] || fail "give only one tarball"; source=$1 ;;
  esac
  shift
done
[ -n "$source" ] || { usage >&2; exit 2; }
case $prefix in
  [!/]* | *[!A-Za-z0-9/._+-]*) fail "--prefix must be an absolute path without spaces or special characters" ;;
esac
prefix=$(echo "$prefix" | sed 's|//*|/|g; s|/$||')
case $sha256,$source in
  ,http://*) fail "a checksum that comes over plain HTTP proves nothing; pass --sha256" ;;
esac

home=$prefix/lib/troupe link=$prefix/bin/troupe unit=$prefix/lib/systemd/system/troupe.service
for directory in "$home" "$home.previous"; do
  [ ! -e "$directory" ] || [ -f "$directory/tarball.sha256" ] || fail "$directory is not from a tarball; move it away"
done
[ ! -e "$link" ] || [ "$link" -ef "$home/bin/troupe" ] || fail "$link is not from a tarball; move it away"

umask 022
mkdir -p "$prefix/lib" "$prefix/bin"
work=$(mktemp -d "$home.install-XXXXXX") # On the target's file system, so that the files can be renamed into place.
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

if [ -z "$sha256" ]; then
  fetch "$source.sha256" "$work/checksum" || fail "cannot read $source.sha256; pass --sha256"
  sha256=$(cut -d' ' -f1 "$work/checksum")
fi
fetch "$source" "$work/tarball" || fail "cannot read $source"
actual=$(sha256sum <"$work/tarball" | cut -d' ' -f1)
[ "$actual" = "$(echo "$sha256" | tr A-F a-f)" ] || fail "the SHA-256 of $source is $actual, not $sha256"

mkdir "$work/new"
tar -xpzf "$work/tarball" -C "$work/new" --strip-components=1 --no-same-owner
version=$("$work/new/bin/troupe" version) || fail "the binary does not run on this host; nothing was installed"
echo "$actual" >"$work/new/tarball.sha256"
if ! [ "$(cat "$home/tarball.sha256" 2>/dev/null)" = "$actual" ]; then
  if is_running "$home.previous/bin/troupe"; then
    # The node has not restarted since the last installation. It still needs its files, and so does a rollback.
    [ ! -e "$home" ] || mv -T "$home" "$work/discarded"
  else
    [ ! -e "$home.previous" ] || mv -T "$home.previous" "$work/discarded"
    [ ! -e "$home" ] || mv -T "$home" "$home.previous"
  fi
  mv -T "$work/new" "$home"
fi
ln -sfT "$home/bin/troupe" "$link"
for file in man/man1/troupe.1 bash-completion/completions/troupe; do
  mkdir -p "$prefix/share/${file%/*}"
  ln -sfT "$home/share/$file" "$prefix/share/$file"
done
restore_labels "$home" "$link"
echo "Installed $version in $home"

[ -n "$service" ] || exit 0
if [ -f /run/openrc/softlevel ] && [ ! -d /run/systemd/system ] && [ -f "$home/share/troupe.openrc.in" ]; then
  script=$prefix/etc/init.d/troupe
  [ "$prefix" != /usr/local ] || script=/etc/init.d/troupe
  mkdir -p "${script%/*}"
  sed "s|@TROUPE_PROGRAM@|$link|" "$home/share/troupe.openrc.in" >"$script"
  chmod 755 "$script"
  if [ "$prefix" = /usr/local ]; then
    mkdir -p /etc/default
    rc-update add troupe default
    print_next_steps "rc-service troupe start"
  else
    echo "Enable and start the service: ln -s $script /etc/init.d && rc-update add troupe default && rc-service troupe start"
  fi
  exit
fi
mkdir -p "${unit%/*}"
sed "s|@TROUPE_PROGRAM@|$link|" "$home/share/troupe.service.in" >"$unit"
restore_labels "${unit%/*}"
if [ "$prefix" = /usr/local ] && [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl enable troupe.service
  print_next_steps "systemctl start troupe"
elif ! command -v systemctl >/dev/null; then
  echo "This host has neither systemd nor OpenRC. Start a cluster with: $link up --detach"
  echo "Or join a cluster with: $link join TOKEN"
else
  echo "Enable and start the service: systemctl enable --now $unit"
fi
