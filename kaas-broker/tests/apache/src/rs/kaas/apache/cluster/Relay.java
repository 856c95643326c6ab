package rs.kaas.apache.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.function.Supplier;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.KafkaThread;
import org.apache.kafka.common.utils.Utils;

/**
 * Gives a principal to the clients of a plaintext listener. Kafka's authorizer tests do that with a
 * Java class in the broker. The relay authenticates each connection to kaas, and then copies bytes.
 */
final class Relay {
    record Route(int clientPort, int brokerPort, Supplier<KafkaPrincipal> principal) {}

    private final Route route;
    private final ServerSocket listener;

    private Relay(Route route) throws IOException {
        this.route = route;
        this.listener = new ServerSocket(route.clientPort(), 0, InetAddress.getLoopbackAddress());
    }

    static Relay open(Route route) throws IOException {
        Relay relay = new Relay(route);
        untilClosed(relay::accept);
        return relay;
    }

    private void accept() throws IOException {
        while (true) {
            Socket client = listener.accept();
            untilClosed(() -> serve(client));
        }
    }

    private void serve(Socket client) throws IOException {
        try (client; Socket broker = Wire.connect(route.brokerPort(), route.principal().get())) {
            client.setTcpNoDelay(true);
            untilClosed(() -> {
                client.getInputStream().transferTo(broker.getOutputStream());
                broker.shutdownOutput();
            });
            broker.getInputStream().transferTo(client.getOutputStream());
        }
    }

    /** Stops accepting connections. The open ones end with the broker. */
    void close() {
        Utils.closeQuietly(listener, "relay");
    }

    private interface SocketTask {
        void run() throws IOException;
    }

    private static void untilClosed(SocketTask task) {
        KafkaThread.daemon("relay", () -> {
            try {
                task.run();
            } catch (IOException closed) {
                // The peer sees the closed socket.
            }
        }).start();
    }
}
