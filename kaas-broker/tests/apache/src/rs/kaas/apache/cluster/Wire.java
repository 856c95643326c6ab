package rs.kaas.apache.cluster;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Utils;

/** Requests on a bare socket. An admin client would add threads and metrics that tests notice. */
final class Wire {
    /** The password of every user that the adapter defines. */
    static final String PASSWORD = "secret";

    private Wire() {}

    /** Connects to a local port, and authenticates a user with PLAIN, or a group with a token. */
    static Socket connect(int port, KafkaPrincipal principal) throws IOException {
        String mechanism = mechanism(principal), name = principal.getName();
        String credentials = mechanism.equals("PLAIN") ? "\0" + name + "\0" + PASSWORD
            : "n,,\1auth=Bearer " + Issuer.token("member", List.of(name)) + "\1\1";
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        try {
            socket.setTcpNoDelay(true);
            exchange(socket, new SaslHandshakeRequest.Builder(new SaslHandshakeRequestData().setMechanism(mechanism)).build());
            var token = new SaslAuthenticateRequestData().setAuthBytes(Utils.utf8(credentials));
            ((SaslAuthenticateResponse) exchange(socket, new SaslAuthenticateRequest.Builder(token).build())).error().maybeThrow();
            return socket;
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    static String mechanism(KafkaPrincipal principal) {
        return principal.getPrincipalType().equals(KafkaPrincipal.USER_TYPE) ? "PLAIN" : "OAUTHBEARER";
    }

    static AbstractResponse exchange(Socket socket, AbstractRequest request) throws IOException {
        RequestHeader header = new RequestHeader(request.apiKey(), request.version(), "adapter", 0);
        ByteBuffer body = request.serializeWithHeader(header);
        socket.getOutputStream().write(ByteBuffer.allocate(Integer.BYTES + body.remaining()).putInt(body.remaining()).put(body).array());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
    }
}
