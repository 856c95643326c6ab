package rs.kaas.apache.patch;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import kafka.api.SaslPlainSslEndToEndAuthorizationTest;
import net.bytebuddy.implementation.bind.annotation.Argument;
import net.bytebuddy.implementation.bind.annotation.RuntimeType;
import net.bytebuddy.implementation.bind.annotation.This;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerToken;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.security.JaasModule;
import org.apache.kafka.security.JaasTestUtils;
import rs.kaas.apache.cluster.Broker;
import rs.kaas.apache.cluster.Invocation;
import rs.kaas.apache.cluster.Issuer;
import rs.kaas.apache.cluster.Settings;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Substitutes what kaas has for Kerberos and for Java plugins, in tests that use them only to give
 * a client its principal.
 */
public final class SecurityPatches {
    private static final String PASSWORD = "secret";
    private static final String PLAIN_TEST = "kafka.api.SaslPlainSslEndToEndAuthorizationTest";
    private static final int SCRAM_ITERATIONS = 4096;

    /** The mapping rules that give the same principals as these principal builders. */
    private static final Map<String, String> MAPPING_RULES = Map.of(
        "kafka.api.SslEndToEndAuthorizationTest$TestPrincipalBuilder", "RULE:^.*CN=super-user$/server/,DEFAULT",
        "kafka.api.SslAdminIntegrationTest$TestPrincipalBuilder",
        "RULE:^.*CN=super-user$/server/,RULE:^.*CN=client$/client/,RULE:^.+$/ANONYMOUS/");

    private SecurityPatches() {}

    @Replaces("org.apache.kafka.security.JaasModule#krb5LoginModule")
    public static JaasModule plainForKerberos(@Argument(3) String principal) {
        Map<String, String> users = Map.of("kafka", PASSWORD, "client", PASSWORD, "client2", PASSWORD);
        return JaasModule.plainLoginModule(principal.split("[/@]")[0], PASSWORD, false, users);
    }

    /** Chooses PLAIN where Kerberos is the only mechanism, which is Kafka's default. */
    @Replaces("org.apache.kafka.security.JaasTestUtils#saslConfigs")
    public static Properties mechanisms(Optional<Properties> given) {
        Properties settings = new Properties();
        given.ifPresent(settings::putAll);
        for (String key : List.of("sasl.mechanism", "sasl.enabled.mechanisms", "sasl.mechanism.inter.broker.protocol")) {
            if (settings.getProperty(key, "GSSAPI").equals("GSSAPI")) {
                settings.put(key, "PLAIN");
            }
        }
        return settings;
    }

    /** Tests of Kerberos itself must not pass with PLAIN. */
    @Replaces({"kafka.server.GssapiAuthenticationTest#setUp", "kafka.api.SaslGssapiSslEndToEndAuthorizationTest#kafkaServerSaslMechanisms"})
    @RuntimeType
    public static Object requireKerberos() {
        throw Invocation.missing("Kerberos");
    }

    /** Each TLS test generates about ten keys. With 2048 bits, that takes longer than the test. */
    @Replaces("org.apache.kafka.test.TestSslUtils#generateKeyPair")
    public static KeyPair shortKey(String algorithm) throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
        generator.initialize(algorithm.equals("EC") ? 256 : 1024);
        return generator.generateKeyPair();
    }

    /** Saves starting a cluster for each of these tests, whose setup creates a token. */
    @Replaces("kafka.api.DelegationTokenEndToEndAuthorizationTest#setUp")
    public static void requireDelegationTokens() {
        throw Invocation.missing("delegation tokens");
    }

    @Replaces("org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredJws#value")
    public static String signedToken(@This OAuthBearerToken unsigned) {
        return Issuer.token(unsigned.principalName(), unsigned.scope());
    }

    /** The test's principal builder only renames its users. */
    @Replaces(PLAIN_TEST + "#clientPrincipal")
    public static KafkaPrincipal plainUser() {
        return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, JaasTestUtils.KAFKA_PLAIN_USER);
    }

    @Replaces(PLAIN_TEST + "#kafkaPrincipal")
    public static KafkaPrincipal plainAdmin() {
        return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, JaasTestUtils.KAFKA_PLAIN_ADMIN);
    }

    /** The test uses the controller listener only to be a super user. */
    @Replaces("org.apache.kafka.tools.consumer.group.ConsumerGroupCommandAuthorizationTest#addAndVerifyAcls")
    public static void addAcls(Set<AccessControlEntry> acls, ResourcePattern resource, ClusterInstance cluster) throws InterruptedException {
        cluster.authorizers().get(0).createAcls(null, acls.stream().map(acl -> new AclBinding(resource, acl)).toList());
        cluster.waitAcls(new AclBindingFilter(resource.toFilter(), AccessControlEntryFilter.ANY), acls);
    }

    public static void substitutePlugins(Map<Object, Object> settings) {
        if (settings.remove("principal.builder.class", PLAIN_TEST + "$TestPrincipalBuilder")) {
            String prefix = "listener.name.sasl_ssl.plain.";
            var users = SaslPlainSslEndToEndAuthorizationTest.Credentials$.MODULE$.allUsers();
            settings.remove(prefix + "sasl.server.callback.handler.class");
            settings.put(prefix + "sasl.jaas.config", Settings.plainUsers(CollectionConverters.asJava(users)));
        }
        settings.remove("sasl.mechanism"); // a client setting, which mechanisms adds for brokers too
        settings.replace("authorizer.class.name",
            "kafka.api.SslAdminIntegrationTest$TestableStandardAuthorizer", StandardAuthorizer.class.getName());
        if (settings.replace("authorizer.class.name",
                "kafka.server.AlterCredentialsTest$TestStandardAuthorizer", StandardAuthorizer.class.getName())) {
            settings.put("super.users", "User:ANONYMOUS");
        }
        MAPPING_RULES.forEach((builder, rules) -> {
            if (settings.remove("principal.builder.class", builder)) {
                settings.put("ssl.principal.mapping.rules", rules);
            }
        });
    }

    /** Adds a user that is given as for kafka-storage.sh: {@code MECHANISM=[name=NAME,password=PASSWORD]}. */
    static void addScramUser(Broker broker, String argument) {
        String[] parts = argument.split("=\\[name=|,password=|]");
        ScramMechanism mechanism = ScramMechanism.forMechanismName(parts[0]);
        var user = new ScramCredentialUpsertion().setName(parts[1]).setMechanism(mechanism.type()).setIterations(SCRAM_ITERATIONS);
        try {
            ScramFormatter formatter = new ScramFormatter(mechanism);
            user.setSalt(formatter.secureRandomBytes()).setSaltedPassword(formatter.saltedPassword(parts[2], user.salt(), SCRAM_ITERATIONS));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
        var request = new AlterUserScramCredentialsRequest.Builder(new AlterUserScramCredentialsRequestData().setUpsertions(List.of(user)));
        broker.send(request, AbstractResponse.class).errorCounts().keySet().forEach(Errors::maybeThrow);
    }
}
