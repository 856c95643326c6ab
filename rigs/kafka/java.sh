#!/usr/bin/env bash
# java.sh VERSION: prints the bin folder of a Java that runs that version of Apache Kafka.
# The SASL code of Kafka 3.7 calls Subject.getSubject, which fails since Java 23.
set -euo pipefail
# This script also runs in bash 3.2, which macOS has.
version=${1:?usage: java.sh VERSION}
program=$(command -v java) || { echo "java.sh: Java is not installed" >&2 && exit 1; }
folder=$(dirname "$program")
if [[ $version != 3.* ]]; then
  echo "$folder"
  exit
fi

has_get_subject() { grep -qsE '^JAVA_VERSION="(1[1-9]|2[0-2])[."]' "$1/release"; }
print_older_java() {
  local home
  for home in "${JAVA_HOME:-}" "$(dirname "$(readlink -f "$program")")/.." /usr/lib/jvm/* /Library/Java/JavaVirtualMachines/*/Contents/Home; do
    if has_get_subject "$home" && [[ -x $home/bin/javac ]]; then
      (cd "$home/bin" && pwd -P) || exit
      return 0
    fi
  done
  return 1
}

print_older_java && exit
"$(dirname "$0")/../../scripts/dependencies.sh" no-such-command=openjdk-17-jdk-headless >&2
print_older_java
