package harness

import (
	"path/filepath"
	"strings"
	"testing"
)

// The versions of Apache Kafka's clients that the Java programs run with. They are compiled with
// Java37.
const (
	Java37 = "3.7.2"
	Java43 = "4.3.1"
	Java44 = "4.4.0"
)

// Java returns the command that runs a class of ../java with that version of Kafka's clients.
func Java(t testing.TB, version, class string, arguments ...string) Command {
	t.Helper()
	return JavaSource(t, version, "rs.kaas.tests."+class, arguments...)
}

// JavaSource is Java for a source file, which is compiled with that version, or a full class name.
func JavaSource(t testing.TB, version, program string, arguments ...string) Command {
	t.Helper()
	folder := Suite(t, "java")
	libraries := filepath.Join(folder, "libraries", "*")
	if version != Java37 {
		libraries = filepath.Join(filepath.Dir(ShellTools(t, version)), "libs", "*")
	}
	return Command{
		Program: JavaFor(t, version),
		Arguments: append([]string{
			// These programs run for seconds, so the JVM's start is most of their cost.
			"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
			"-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
			"-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
			"-cp", filepath.Join(folder, "classes") + ":" + libraries, program,
		}, arguments...),
	}
}

// JavaFor returns a java program that runs that version of Kafka's libraries.
func JavaFor(t testing.TB, version string) string {
	t.Helper()
	Find(t, "java")
	folder := Command{Program: RigFile(t, "kafka/java.sh"), Arguments: []string{version}}.Run(t)
	return filepath.Join(strings.TrimSpace(folder), "java")
}
