package org.apache.kafka.security.minikdc;

import java.io.File;
import java.util.List;
import java.util.Properties;

/** Shadows Kafka's Kerberos server, which is not needed: SecurityPatches substitutes PLAIN. */
public final class MiniKdc {
    public MiniKdc(Properties config, File directory) {}

    public static Properties createConfig() {
        return new Properties();
    }

    public void start() {}

    public void createPrincipal(File keytab, List<String> principals) {}

    public void stop() {}
}
