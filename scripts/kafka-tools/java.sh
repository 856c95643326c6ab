# shellcheck shell=bash disable=SC2034 # the scripts that source it use what it sets
# How the tools of KAFKA_VERSION, whose jars are in KAFKA_HOME/libs, are started.
here=$(cd "${BASH_SOURCE[0]%/*}" && pwd)
major=${KAFKA_VERSION%%.*}

# A tool runs for about a second, so the JVM's start is most of its cost.
java_options=(-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote
  -Xlog:disable "-XX:SharedArchiveFile=$KAFKA_HOME/tools.jsa" -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$KAFKA_HOME/libs/*")
((major >= 4)) || java_options+=("-Dlog4j.configuration=file:$here/log4j.properties")

# column TOOL NUMBER: prints that column of the tool's row in classes.txt, or nothing if this version has no such tool.
# The last row that names the major or the minor version applies.
column() {
  awk -v tool="$1" -v version="(^|,)($major|${KAFKA_VERSION%.*})(,|$)" -v number="$2" \
    '$1 == tool && $2 ~ version { found = $number } END { print found }' "$here/classes.txt"
}
