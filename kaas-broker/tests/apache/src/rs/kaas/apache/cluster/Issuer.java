package rs.kaas.apache.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import org.jose4j.jwk.EcJwkGenerator;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwk.PublicJsonWebKey;
import org.jose4j.jws.AlgorithmIdentifiers;
import org.jose4j.jws.JsonWebSignature;
import org.jose4j.jwt.JwtClaims;
import org.jose4j.keys.EllipticCurves;
import org.jose4j.lang.JoseException;

/** Signs OAuth tokens, because kaas refuses the unsigned ones of Kafka's tests. */
public final class Issuer {
    private static final String NAME = "adapter";
    private static final int LIFETIME_MINUTES = 60;
    private static final PublicJsonWebKey KEY = generateKey();

    private Issuer() {}

    private static PublicJsonWebKey generateKey() {
        try {
            PublicJsonWebKey key = EcJwkGenerator.generateJwk(EllipticCurves.P256);
            key.setKeyId(NAME);
            return key;
        } catch (JoseException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Writes the public key to a file, and returns the settings with which a broker trusts it. */
    static Map<String, String> brokerSettings() {
        try {
            Path keys = Files.writeString(Files.createTempFile("jwks", ".json"), new JsonWebKeySet(KEY).toJson());
            return Map.of("sasl.oauthbearer.jwks.endpoint.url", keys.toUri().toString(), "sasl.oauthbearer.expected.issuer", NAME);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static String token(String user, Collection<String> groups) {
        JwtClaims claims = new JwtClaims();
        claims.setIssuer(NAME);
        claims.setSubject(user);
        claims.setClaim("scope", String.join(" ", groups));
        claims.setExpirationTimeMinutesInTheFuture(LIFETIME_MINUTES);
        JsonWebSignature signature = new JsonWebSignature();
        signature.setPayload(claims.toJson());
        signature.setAlgorithmHeaderValue(AlgorithmIdentifiers.ECDSA_USING_P256_CURVE_AND_SHA256);
        signature.setKeyIdHeaderValue(NAME);
        signature.setKey(KEY.getPrivateKey());
        try {
            return signature.getCompactSerialization();
        } catch (JoseException e) {
            throw new IllegalStateException(e);
        }
    }
}
