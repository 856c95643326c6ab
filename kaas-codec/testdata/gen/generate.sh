#!/usr/bin/env bash
# generate.sh: writes the golden messages and batches anew with the classes of Apache Kafka. `make golden` calls it.
# INTO  the folder for what Maven builds (default target beside this script)
set -euo pipefail
source "$(dirname "$0")/../../../scripts/require-bash.sh" 4.4
here=$(cd "$(dirname "$0")" && pwd)
into=${INTO:-$here/target}
golden=$here/../golden

build() { # RELEASE SOURCES
  mvn -q -B -f "$here/pom.xml" -Dkafka.version="$1" -Dsources="$2" -Dinto="$into/$1" compile dependency:copy-dependencies
}

run() { # RELEASE CLASS ARGUMENT...
  local release=$1
  shift
  java -cp "$into/$release/classes:$into/$release/libraries/*" "$@"
}

write() { # FILE RELEASE ARGUMENT...
  local file=$1 release=$2
  shift 2
  run "$release" GoldenMessages "$@" >"$into/written"
  mv "$into/written" "$golden/$file-$release.txt"
}

build 3.7.2 '*.java'
build 4.3.1 GoldenMessages.java
build 4.4.0 GoldenMessages.java
write core 3.7.2 write 0 1 2 3 18 19 20 21 22 23 32 37 44 60
write groups 3.7.2 write 8 9 10 11 12 13 14 15 16 42 47
write transactions 3.7.2 write 24 25 26 27 28 61 65 66
write volumes 3.7.2 write 34 35
write admin 3.7.2 write 17 29 30 31 33 36 43 45 46 48 49 50 51 55 57 64 74
write versions 3.7.2 versions
write core 4.3.1 write 60 75 0:11 1:17 2:9 3:13 18:4 22:5
write groups 4.3.1 write 8:10 9:10 10:5 15:6 16:5 68 69
write transactions 4.3.1 write 24:5 25:4 26:4 27:2 28:4 66:1
write admin 4.3.1 write 35:5 45:1 55:2 57:2 74:1
write share 4.3.1 write 76:1 77:1 78:1 79:1 90 91 92
write core 4.4.0 write 18:5 28:6 42:3
write streams 4.4.0 write 88 89
write versions 4.4.0 versions
run 3.7.2 GoldenBatches "$here/../../batch/testdata/golden"
