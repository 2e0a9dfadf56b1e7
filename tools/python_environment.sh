#!/usr/bin/env bash
# Installs a requirements file into a virtual environment of its own, which is made where it is not there yet.
#
# usage: [PYTHON=python3.14] tools/python_environment.sh DIRECTORY REQUIREMENTS LOG DESCRIPTION
#
# pip's own settings (index, find-links, proxy, certificates: PIP_* and pip.conf) decide where packages come from.
# A package whose line ends in "# optional" may be missing, as where it has no wheel for this Python.
# With "# optional, or build PACKAGE with TOOL...", PACKAGE is then built from source in its place.
# Exit status 1, the log's end and one line where it failed; run again, it goes on where it stopped.
set -euo pipefail
# shellcheck source=tools/versions.sh
source "${BASH_SOURCE[0]%/*}/versions.sh"

directory=${1:?usage: tools/python_environment.sh DIRECTORY REQUIREMENTS LOG DESCRIPTION}
requirements=${2:?a requirements file}
log=${3:?a log file}
description=${4:?what is installed, in words}

fail() { # MESSAGE
  local reason
  reason=$(tail -c "+$((log_start_bytes + 1))" "$log" | grep -E '^ *(ERROR|Error): ' | tail -n 1 | sed -E 's/^ *[A-Za-z]+: //' || true)
  tail -c "+$((log_start_bytes + 1))" "$log" | tail -n 20 >&2
  echo "setup: $1: ${reason:-no reason given}; the whole output is in $log" >&2
  exit 1
}

mkdir -p "$(dirname "$log")"
: >>"$log"
log_start_bytes=$(stat -c %s "$log")
if ! "$directory/bin/python" -m pip --version >/dev/null 2>&1; then # not there, or left half made
  python=$(find_python) || refuse "$(python_wanted)"
  "$python" -m venv --clear "$directory" >>"$log" 2>&1 || fail "could not make a virtual environment in $directory"
fi

# pip takes a package whose installation was broken off for installed; its mark of a finished one is INSTALLER.
for metadata in "$directory"/lib/python3*/site-packages/*.dist-info; do
  [[ -e $metadata/INSTALLER ]] || rm -rf "$metadata"
done

started=$SECONDS
echo "setup: installing $description..."
echo "== $(date '+%F %T') $requirements into $directory" >>"$log"
install() { "$directory/bin/python" -m pip install --progress-bar off "$@" >>"$log" 2>&1; }

build_substitute() { # COMMENT of an optional package
  local tools
  [[ $1 =~ or\ build\ ([^ ]+)\ with\ (.+) ]] || return 1
  read -ra tools <<<"${BASH_REMATCH[2]}"
  install "${tools[@]}" || return 1
  # An isolated build would not find the tools, since the package does not declare them.
  PATH=$(realpath "$directory")/bin:$PATH install --no-build-isolation "${BASH_REMATCH[1]}"
}

if ! install --requirement "$requirements"; then
  grep -q '# optional' "$requirements" || fail "pip could not install $requirements"
  grep -v '# optional' "$requirements" >"$directory/required.txt" || true
  install --requirement "$directory/required.txt" || fail "pip could not install $requirements"
  while read -r package comment; do
    install "$package" || build_substitute "$comment" ||
      echo "setup: going on without $package (see $log); what needs it will read 'not run', and its tests skip" >&2
  done < <(grep '# optional' "$requirements")
fi
echo "setup: done in $((SECONDS - started)) s"
